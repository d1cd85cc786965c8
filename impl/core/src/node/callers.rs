//! Tells a member from its clones.

use serde::{Deserialize, Serialize};
use std::collections::VecDeque;

const MAX_CLONES: usize = 8;

/// Decides which process may speak for one member. The program keeps one for each peer, and passes the node only the messages of
/// admitted callers.
///
/// ```
/// use quorate_core::node::Callers;
///
/// let mut callers = Callers::default();
/// callers.reached(Some(7));
/// assert!(callers.admits(Some(7)) && !callers.admits(Some(8)));
/// ```
///
/// A clone has the member's disk and its secrets, so only the address tells them apart: the process that answers there is the
/// member. A process is named by its [`Config::audit_nonce`](super::Config::audit_nonce), or by `None` if its release shows none.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Callers {
    /// The process that answers at the member's address, if one does.
    member: Option<Option<u64>>,
    /// The latest refused processes. They must not take the member's place while it restarts.
    clones: VecDeque<u64>,
}

impl Callers {
    /// Records that this process answers at the member's address.
    pub fn reached(&mut self, process: Option<u64>) {
        self.member = Some(process);
        self.clones.retain(|clone| Some(*clone) != process);
    }

    /// Records that nobody answers there.
    pub fn lost(&mut self) {
        self.member = None;
    }

    /// Whether a process answers there. If none does, the program tries the address once more before it admits a caller.
    pub fn is_reached(&self) -> bool {
        self.member.is_some()
    }

    /// Whether this process may speak for the member. Silence at the address is no reason to refuse it.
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
