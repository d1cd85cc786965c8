//! The messages between a [`Client`](super::client::Client) and its server.
//!
//! They correspond to ZooKeeper's frames. [`LockClient`](crate::node::LockClient) translates them for `quorated`. A
//! server of your own for native locks turns each into an [`Entry`](super::Entry) or a query of the
//! [`Service`](super::Service). It must open and resume a session through the log, and answer a connection's
//! requests in order.

use crate::lock::{
    message::{Answer, Change, Operations, Password, Query, SessionId, Zxid},
    native::{LockRequest, WaitOutcome},
    service::ServiceOutput,
    watches::Interest,
};
use quorate_machine::Connection;
use serde::{Deserialize, Serialize};

/// A message to or from a server's session front end. `M` is the message type of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum FrontendMessage<M> {
    /// Between servers: a message of the replicated log.
    Log(M),
    /// From a client: the handshake, which is the first message on a connection.
    Hello(Connection, ConnectRequest),
    /// To a client: the answer to [`FrontendMessage::Hello`].
    Welcome(Connection, ConnectResponse),
    /// From a client: a request.
    Call(Connection, Call),
    /// To a client: the answer to a [`FrontendMessage::Call`]. Answers come in the order of the calls.
    Reply(Connection, Reply),
    /// To a client: a watch or lock event. It is sent before any reply that reflects the same change.
    Event(Connection, Event),
    /// The connection is gone.
    Closed(Connection),
}

impl<M> FrontendMessage<M> {
    /// The connection over which the message travels.
    pub fn connection(&self) -> Option<Connection> {
        match self {
            FrontendMessage::Log(_) => None,
            FrontendMessage::Hello(on, _)
            | FrontendMessage::Welcome(on, _)
            | FrontendMessage::Call(on, _)
            | FrontendMessage::Reply(on, _)
            | FrontendMessage::Event(on, _)
            | FrontendMessage::Closed(on) => Some(*on),
        }
    }
}

/// A client's handshake, which opens a session or resumes one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct ConnectRequest {
    /// The session to resume; `None` opens a new one.
    pub session: Option<SessionId>,
    /// The session password. For a new session, the server's I/O layer chooses it at random when it decodes
    /// the handshake.
    pub password: Password,
    /// The timeout of a new session, in milliseconds.
    pub timeout_ms: u32,
}

/// The answer to [`ConnectRequest`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ConnectResponse {
    /// The session is open.
    Open {
        /// The session.
        session: SessionId,
        /// The negotiated session timeout in milliseconds. The client should send three heartbeats per timeout.
        timeout_ms: u32,
    },
    /// The session has ended, or the password is wrong. The connection is closed.
    Over,
}

/// A client request with its xid (request id).
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Call {
    /// The client's id for the request, echoed in the reply.
    pub xid: i32,
    /// The request.
    #[serde(rename = "wish")]
    pub request: ClientRequest,
}

/// A request of a client.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ClientRequest {
    /// Writes to the tree.
    Write(Operations),
    /// Reads from this server's local state. With `watch`, the client is notified when the result changes.
    Read {
        /// What to read.
        query: Query,
        /// Whether to set a watch.
        watch: bool,
    },
    /// Acquires, releases or stops waiting for a native lock.
    Lock {
        /// The name of the lock.
        name: String,
        /// The request to the lock.
        #[serde(rename = "ask")]
        request: LockRequest,
    },
    /// Writes to the tree only if the client holds the lock with this token.
    Guarded {
        /// The name of the lock.
        name: String,
        /// The token.
        token: Zxid,
        /// The operations.
        operations: Operations,
    },
    /// Makes later reads see every write that was acknowledged to any client before this request.
    Sync,
    /// A heartbeat.
    Ping,
    /// Restores watches after a reconnection. The client is notified at once of the changes that it missed.
    Rearm {
        /// The highest zxid that the client has seen.
        seen: Zxid,
        /// The client's watches.
        watches: Vec<(String, Interest)>,
    },
    /// Closes the session.
    Close,
}

/// The answer to a [`Call`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Reply {
    /// The xid of the request.
    pub xid: i32,
    /// The zxid of the newest log entry that the answer can reflect.
    pub zxid: Zxid,
    /// The answer.
    pub body: Body,
}

/// The contents of an answer.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Body {
    /// The output of a request that went through the log.
    Said(ServiceOutput),
    /// The result of a read, or the refusal of a request that is handled locally.
    Answer(Answer),
    /// The request succeeded and has no result.
    Done,
}

/// A notification that a server pushes to a client.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Event {
    /// A watched node has changed.
    Changed(Change),
    /// A wait for a lock has ended, with a grant or a timeout.
    Settled(WaitOutcome),
}
