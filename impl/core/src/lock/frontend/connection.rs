//! One connection: the session of its client, and the requests that wait.

use super::Call;
use crate::lock::message::{Caller, SessionId};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

/// A client that is connected.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Guest {
    /// Its session, and the number that the log gave to this connection. `None` before it has one.
    pub(super) session: Option<(SessionId, u32)>,
    /// The `user:digest` pairs that it has proven to be.
    pub(super) identities: Vec<String>,
    /// Requests that are not begun, the oldest first.
    pub(super) queue: VecDeque<Call>,
    /// A command of this client is under way. Nothing that it asked later is begun before that is settled.
    pub(super) is_waiting: bool,
    /// It has asked for the end of its session, and hears that before its connection is closed.
    pub(super) is_leaving: bool,
    /// The lock that it wants, until it is told whether it has to wait.
    pub(super) acquires: Option<String>,
    /// The log has decided about its place in the queue of that lock, and it has not been told.
    pub(super) is_owed: bool,
    /// It may be in the queue of a lock, and must hear when it has it.
    pub(super) waits_for_lock: bool,
}

impl Guest {
    /// The sender of its next write; `None` before it has a session.
    pub(super) fn caller(&self) -> Option<Caller> {
        let (session, connection) = self.session?;
        Some(Caller { session, connection, identities: self.identities.clone() })
    }
}
