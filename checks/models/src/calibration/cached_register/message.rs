//! The messages between servers and clients.

use super::{model::Write, register::Register};
use quorate::world::sequencer::MessageOf;
use quorate_machine::Connection;
use serde::{Deserialize, Serialize};

/// One message.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Message {
    /// Between servers.
    Log(MessageOf<Register>),
    /// From a client.
    Ask(ClientRequest),
    /// To a client that reads: the value. It is told when the value changes, and may keep it until then.
    Value(Connection, Option<Write>),
    /// To a client that keeps the value: it has changed.
    Changed(Connection),
    /// To a client that writes: this is written.
    Written(Connection, Write),
    /// The connection is gone.
    Closed(Connection),
}

/// An operation of a client. A client waits for the answer before it begins the next.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct ClientRequest {
    /// Where it wants the answer.
    pub on: Connection,
    /// The value to write; `None` to read.
    pub write: Option<Write>,
    /// How much the client has done before. It tells apart what is asked on one connection.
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

#[doc(hidden)]
pub use crate::renamed::calibration_cached_register_message::*;
