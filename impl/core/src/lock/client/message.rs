//! The client's interface to the application: settings, requests, responses and notices.

use super::lock::Lock;
use crate::lock::{
    message::{Operations, Password, Query, Zxid},
    protocol::Body,
};
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};

/// The settings of a client.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Config {
    /// The servers, in the order in which the client tries them. After the last one it starts over.
    pub servers: Vec<NodeId>,
    /// The session timeout, in milliseconds.
    pub timeout_ms: u32,
    /// The session password. Choose it at random.
    pub password: Password,
    /// The lock that the client takes.
    pub lock: Lock,
}

/// A request from the application to the client.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Request {
    /// Acquires the lock as soon as it is free. Opens a session if there is none.
    Acquire,
    /// Releases the lock, or stops waiting for it.
    Release,
    /// Opens a session if there is none, without acquiring the lock.
    Connect,
    /// Reads from the local state of the server to which the client is connected.
    Read(Query),
    /// Writes, regardless of who holds the lock.
    Write(Operations),
    /// Writes only if the client still holds the lock when the write is applied. With [`Lock::Queue`], the
    /// client prepends a check that its node exists, so the response begins with one extra outcome.
    Guarded(Operations),
    /// Makes later reads see every write that was acknowledged to any client before this request.
    Sync,
}

/// The answer to a [`Request`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Response {
    /// The request was accepted. Its result arrives as a [`Notice`].
    Noted,
    /// The server's answer.
    Answer(Body),
    /// The connection broke before the reply arrived. A write may have taken effect, may still do so, or may
    /// be lost.
    Unknown,
    /// The client has no connection now, so nothing was sent.
    Suspended,
    /// The client does not hold the lock, so nothing was sent.
    NotHeld,
}

/// An event that the client reports to the application.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Notice {
    /// The client is connected and has a session.
    Connected,
    /// The connection is lost. The session may still be alive.
    Suspended,
    /// The session has ended, and any lock that it held is released.
    Lost,
    /// The client holds the lock with this fencing token. The notice is repeated after a reconnection if the
    /// client still holds the lock.
    Holds(Zxid),
    /// The client neither holds the lock nor waits for it. This notice normally follows a [`Request::Release`].
    /// Otherwise another client has deleted this client's node, and this client does not try to acquire the lock again.
    Free,
    /// The lock cannot be acquired: the queue's parent node does not exist, other clients use a different
    /// capacity, or a server limit is reached.
    Failed,
}

/// The timers of a client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Timer {
    /// The pause before the next connection attempt.
    Connect,
    /// The handshake timeout.
    Welcome,
    /// The heartbeat interval, a third of the session timeout. A ping keeps the session alive and detects a
    /// dead server.
    Ping,
}
