//! Distinguishes a cluster member from its clones: processes that run on a copy of the member's disk.

use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

const MAX_CLONES: usize = 8;

/// Decides which process may send messages in the name of a given cluster member, if several claim to be that
/// member. The program that hosts the node keeps one `Callers` for each peer, and passes a message to the
/// node only if its sender is admitted.
///
/// ```
/// use quorate_core::node::Callers;
///
/// let mut callers = Callers::default();
/// callers.reached(Some(7));
/// assert!(callers.admits(Some(7)) && !callers.admits(Some(8)));
/// ```
///
/// A clone is a process with a copy of the member's disk and secrets. Only the address distinguishes the two:
/// the real member is the process that answers at the member's address. A process is identified by its
/// [`Config::audit_nonce`](super::Config::audit_nonce), or by `None` if its release sends no nonce.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Callers {
    /// The process that answers at the member's address, if one does.
    member: Option<Option<u64>>,
    /// The nonces of the processes that were most recently refused as clones. These processes stay refused,
    /// so that none of them can take the real member's place while that member restarts.
    clones: VecDeque<u64>,
}

impl Callers {
    /// Records that `process` answers at the member's address.
    pub fn reached(&mut self, process: Option<u64>) {
        self.member = Some(process);
        self.clones.retain(|clone| Some(*clone) != process);
    }

    /// Records that no process answers at the member's address.
    pub fn lost(&mut self) {
        self.member = None;
    }

    /// Whether a process answers at the member's address. If none does, the program that hosts the node dials
    /// the address once more before it accepts messages from any process that claims to be the member.
    pub fn is_reached(&self) -> bool {
        self.member.is_some()
    }

    /// Whether `process` may send messages as the member. While no process answers at the member's address,
    /// every process is admitted except the known clones.
    pub fn admits(&mut self, process: Option<u64>) -> bool {
        if process.is_some_and(|nonce| self.clones.contains(&nonce)) {
            return false;
        }

        let is_clone = self.member.is_some_and(|member| member != process);
        if is_clone && let Some(nonce) = process {
            self.clones.truncate(MAX_CLONES - 1);
            self.clones.push_front(nonce);
        }
        !is_clone
    }
}
