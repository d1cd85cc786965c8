//! The messages between servers and clients.

use super::{model::Write, register::Register};
use quorate::world::sequencer::MessageOf;
use quorate_machine::Connection;
use serde::{Deserialize, Serialize};

/// One message.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Message {
    /// A message of the log, between servers.
    Log(MessageOf<Register>),
    /// A client's request.
    Ask(ClientRequest),
    /// The reply to a read. The client may cache the value until it receives `Changed`.
    Value(Connection, Option<Write>),
    /// Invalidates the client's cached value.
    Changed(Connection),
    /// The reply to a write: this write has taken effect.
    Written(Connection, Write),
    /// The connection has closed.
    Closed(Connection),
}

/// An operation of a client. A client waits for the answer before it begins the next.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct ClientRequest {
    /// The connection on which the client expects the reply.
    pub on: Connection,
    /// The value to write; `None` to read.
    pub write: Option<Write>,
    /// How many operations the client has completed. This distinguishes the requests on one connection.
    pub done: u32,
}

impl Message {
    /// The connection over which the message travels.
    pub fn connection(&self) -> Option<Connection> {
        match self {
            Message::Log(_) => None,
            Message::Ask(ClientRequest { on, .. })
            | Message::Value(on, _)
            | Message::Changed(on)
            | Message::Written(on, _)
            | Message::Closed(on) => Some(*on),
        }
    }
}
