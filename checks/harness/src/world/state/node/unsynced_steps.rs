//! Counts the steps by which a node is ahead of its disk.
//!
//! A step is *unsynced* if it has changed the node, and a write of that step or an earlier one is not durable yet. Without a
//! bound on those steps, code that writes at each redelivery of a message would have infinitely many states.
//!
//! When a fourth step would be unsynced, that step ends with the sync of the oldest. An input that leaves the node
//! unchanged does not count.

use std::hash::{Hash, Hasher};

/// The most unsynced steps that a node has on the default disk. Three suffice for a leader of five nodes to write, and
/// to count two votes before its own sync.
pub const MAX_UNSYNCED_STEPS: usize = 3;

/// For each unsynced step, oldest first: the number of writes that must be synced to cover it. Free slots hold 0.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct UnsyncedSteps([u32; MAX_UNSYNCED_STEPS]);

impl Hash for UnsyncedSteps {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        // Only the default disk counts steps, and other scopes should not pay for it.
        if self.0[0] > 0 {
            self.0.hash(state);
        }
    }
}

impl UnsyncedSteps {
    /// The number of writes that must be synced before another step can be added; `None` if there is room.
    pub(crate) fn overdue_writes(self) -> Option<usize> {
        (!self.0.contains(&0)).then_some(self.0[0] as usize)
    }

    /// The number of unsynced writes that belong to the counted steps.
    pub(crate) fn writes(self) -> usize {
        self.0.into_iter().max().unwrap_or(0) as usize
    }

    /// Adds a step after which `unsynced` writes are not durable.
    pub(crate) fn push(&mut self, unsynced: usize) {
        let free = self.0.iter_mut().find(|writes| **writes == 0).expect("expected room for a step");
        *free = u32::try_from(unsynced).expect("expected fewer than 2^32 unsynced writes");
    }

    /// Removes the steps that a sync of the oldest `synced` writes covers.
    #[inline]
    pub(crate) fn sync(&mut self, synced: usize) {
        for writes in std::mem::take(self).0 {
            if writes as usize > synced {
                self.push(writes as usize - synced);
            }
        }
    }
}
