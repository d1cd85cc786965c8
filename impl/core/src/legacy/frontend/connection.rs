//! The state of one client connection: its session and its queued requests.

use super::Call;
use crate::lock::{Caller, SessionId};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// The server's state for one client connection.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct ClientConnection {
    /// The session, and the connection number that the log assigned. `None` until the handshake completes.
    pub(super) session: Option<(SessionId, u32)>,
    /// The `user:digest` identities with which the client has authenticated.
    pub(super) identities: Vec<String>,
    /// Requests that have not started, oldest first.
    pub(super) queue: VecDeque<Call>,
    /// Whether a command of this client is in flight. Later requests do not start until that command completes.
    pub(super) is_waiting: bool,
    /// Whether the client has asked to close its session. It gets the reply before the connection is closed.
    pub(super) is_leaving: bool,
    /// The name of the lock whose acquire request is in flight.
    pub(super) acquires: Option<String>,
    /// Whether the wait for the lock in `acquires` ended before the acquire request was answered. If so, the
    /// lock event must be sent after the reply.
    pub(super) is_owed: bool,
    /// Whether the client may be in a lock's queue, and so must be notified when the lock is granted.
    pub(super) waits_for_lock: bool,
}

impl ClientConnection {
    /// The [`Caller`] that identifies this connection in log entries; `None` until the connection has a session.
    pub(super) fn caller(&self) -> Option<Caller> {
        let (session, connection) = self.session?;
        Some(Caller { session, connection, identities: self.identities.clone() })
    }
}
