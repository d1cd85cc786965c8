//! The messages between a server and its clients, and between servers.
//!
//! They say what ZooKeeper's frames say; the bytes are made elsewhere.

use crate::lock::{
    message::{Answer, Change, Operations, Password, Query, SessionId, Zxid},
    native::{LockRequest, WaitOutcome},
    service::ServiceOutput,
    watches::Interest,
};
use quorate_machine::Connection;
use serde::{Deserialize, Serialize};

/// One message. `M` is a message of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum FrontendMessage<M> {
    /// Between servers.
    Log(M),
    /// From a client: the first on a connection.
    Hello(Connection, ConnectRequest),
    /// To a client: the answer to [`FrontendMessage::Hello`].
    Welcome(Connection, ConnectResponse),
    /// From a client.
    Call(Connection, Call),
    /// To a client: the answer to a [`FrontendMessage::Call`]. Answers come in the order of the calls.
    Reply(Connection, Reply),
    /// To a client: something that it waits for has happened. It comes before any reply that shows it.
    Event(Connection, Event),
    /// The connection is gone.
    Closed(Connection),
    /// From a server to itself: the number of its life is on disk.
    Born,
}

impl<M> FrontendMessage<M> {
    /// Does a server say this to a client?
    pub(super) fn is_for_clients(&self) -> bool {
        matches!(
            self,
            FrontendMessage::Welcome(..)
                | FrontendMessage::Reply(..)
                | FrontendMessage::Event(..)
                | FrontendMessage::Closed(_)
        )
    }

    /// The connection over which the message travels.
    pub fn connection(&self) -> Option<Connection> {
        match self {
            FrontendMessage::Log(_) | FrontendMessage::Born => None,
            FrontendMessage::Hello(on, _)
            | FrontendMessage::Welcome(on, _)
            | FrontendMessage::Call(on, _)
            | FrontendMessage::Reply(on, _)
            | FrontendMessage::Event(on, _)
            | FrontendMessage::Closed(on) => Some(*on),
        }
    }
}

/// A client wants a session.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct ConnectRequest {
    /// Its session; `None` for a new one.
    pub session: Option<SessionId>,
    /// The secret of the session. For a new one it is drawn at random by whoever reads the client's frames.
    pub password: Password,
    /// The timeout of a new session, in milliseconds.
    pub timeout_ms: u32,
}

/// The answer to [`ConnectRequest`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ConnectResponse {
    /// The client has this session.
    Open {
        /// The session.
        session: SessionId,
        /// Its timeout in milliseconds. The client should be heard every third of it.
        timeout_ms: u32,
    },
    /// The session has ended, or the password is wrong. The connection is closed.
    Over,
}

/// A request of a client, with the client's number for it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Call {
    /// The number.
    pub xid: i32,
    /// The request.
    pub wish: ClientRequest,
}

/// A request of a client.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ClientRequest {
    /// To write to the tree.
    Write(Operations),
    /// To read, from the state that this server has. With `watch` the client is told when the answer is no longer true.
    Read {
        /// The question.
        query: Query,
        /// Arm a watch.
        watch: bool,
    },
    /// To use a lock of one round trip.
    Lock {
        /// The name of the lock.
        name: String,
        /// The request to it.
        ask: LockRequest,
    },
    /// To write to the tree, if the client holds a lock with this token.
    Guarded {
        /// The name of the lock.
        name: String,
        /// The token.
        token: Zxid,
        /// The operations.
        operations: Operations,
    },
    /// To see, from here on, everything that was answered to anybody before.
    Sync,
    /// To show that the client lives.
    Ping,
    /// To be known as this `user:digest` too, on this connection.
    Identify(String),
    /// To watch a path from now on, whether or not there is a node.
    Arm {
        /// The path.
        path: String,
        /// The kind of watch.
        interest: Interest,
    },
    /// To watch again after a reconnection. The client is told at once what it has missed.
    Rearm {
        /// The newest state that it has seen.
        seen: Zxid,
        /// Its watches.
        watches: Vec<(String, Interest)>,
    },
    /// To remove a watch.
    Disarm {
        /// The path.
        path: String,
        /// Its kind.
        interest: Interest,
    },
    /// To end the session.
    Close,
}

/// The answer to a [`Call`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Reply {
    /// The client's number.
    pub xid: i32,
    /// The newest entry whose effects the answer can show.
    pub zxid: Zxid,
    /// The answer.
    pub body: Body,
}

/// The contents of an answer.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Body {
    /// The output of the log.
    Said(ServiceOutput),
    /// The answer to a question.
    Answer(Answer),
    /// It is done.
    Done,
    /// There was no such watch.
    NoWatch,
}

/// Something that a client waits for.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Event {
    /// A watched node has changed.
    Changed(Change),
    /// A lock that was waited for is granted, or the client's time for it is over.
    Settled(WaitOutcome),
}
