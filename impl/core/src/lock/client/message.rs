//! The requests of a client's user, and the news for it.

use super::lock::Lock;
use crate::lock::{
    frontend::Body,
    message::{Operations, Password, Query, Zxid},
};
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};

/// The settings of a client.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Config {
    /// The servers, in the order in which it tries them. After the last it begins anew.
    pub servers: Vec<NodeId>,
    /// The timeout of its session, in milliseconds.
    pub timeout_ms: u32,
    /// The secret of its session, drawn at random.
    pub password: Password,
    /// The lock that it takes.
    pub lock: Lock,
}

/// A wish of its user.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Request {
    /// To have the lock, once it is free. Opens a session if there is none.
    Acquire,
    /// To give it back, or to stop waiting for it.
    Release,
    /// To open a session if there is none, without the lock.
    Connect,
    /// To read, from the state of the server to which the client is connected.
    Read(Query),
    /// To write, whoever holds the lock.
    Write(Operations),
    /// To write only if the client still holds the lock when the write takes effect. With [`Lock::Queue`] the first of the outcomes
    /// is that of the check.
    Guarded(Operations),
    /// To see, from here on, everything that was answered to anybody before.
    Sync,
}

/// The answer to a [`Request`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Response {
    /// The client sees to it. A [`Notice`] says what comes of it.
    Noted,
    /// The server's answer.
    Answer(Body),
    /// The connection broke before the answer came. A write took effect, or will, or never does.
    Unknown,
    /// The client has no connection now, so nothing was sent.
    Suspended,
    /// The client does not hold the lock, so nothing was sent.
    NotHeld,
}

/// News for its user.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Notice {
    /// The client has its session.
    Connected,
    /// The connection is gone.
    Suspended,
    /// The session has ended, and whatever it held with it.
    Lost,
    /// The client holds the lock, with this token. A holder that was suspended is told again once it is known to hold it still.
    Holds(Zxid),
    /// The client neither holds the lock nor waits for it. This answers a [`Request::Release`]. Without one it means that
    /// somebody has deleted the client's node: its wish is over.
    Free,
    /// The lock cannot be had: there is no such folder, others use it with another capacity, or a limit is reached.
    Failed,
}

/// The timers of a client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Timer {
    /// To connect again, after a pause.
    Connect,
    /// A server that does not welcome the client has had long enough.
    Welcome,
    /// A third of the session's timeout is over: to show that it lives, and to see that the server does.
    Ping,
}
