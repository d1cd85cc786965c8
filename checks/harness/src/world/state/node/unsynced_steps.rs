//! Counts the steps by which a node is ahead of its disk.
//!
//! Without a bound, code that writes or queues something at each redelivery of a message would have infinitely many states.
//! A step *counts* if it writes, or if it changes the machine on a repeated input while a write is not durable. A reply
//! or notice that waits for the sync is such a change too. When a fourth step would count, that step ends with the sync of
//! the oldest.
//!
//! Requests, timers with a budget and new messages do not count, since a missing barrier may show only after many of them.

use crate::world::{Envelope, Renaming, Shared, Symmetric};
use std::hash::{Hash, Hasher};

/// The most unsynced steps that a node has on the default disk, of those that write or repeat an input.
pub const MAX_UNSYNCED_STEPS: usize = 3;

/// After a write or a sync, this many messages can be new. Nodes that answer each other could otherwise go on for ever. It
/// suffices for four rounds of answers among nine nodes.
const MAX_NEW_MESSAGES: u8 = 32;

/// What the input of a step means for the count.
pub(crate) enum Recurrence<'a, T> {
    /// A budget limits inputs of this kind.
    Limited,
    /// A timer that fires without limit.
    Endless,
    /// A message that arrives once, apart from a budget of duplicates.
    Once,
    /// A message that may arrive any number of times.
    Redelivered(&'a Shared<Envelope<T>>),
}

/// The counted steps of a node whose messages have the type `T`.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct UnsyncedSteps<T> {
    /// For each step, oldest first: the number of writes that must be synced to cover it. Free slots hold 0.
    writes: [u32; MAX_UNSYNCED_STEPS],
    /// The number of new messages that have changed the node since its last write or sync.
    new_messages: u8,
    /// Those of them that may be redelivered, in the order of their digests.
    heard: Box<[Shared<Envelope<T>>]>,
}

impl<T> Default for UnsyncedSteps<T> {
    fn default() -> Self {
        UnsyncedSteps { writes: [0; MAX_UNSYNCED_STEPS], new_messages: 0, heard: Box::default() }
    }
}

impl<T: Hash> Hash for UnsyncedSteps<T> {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        // Only the default disk counts steps, and other scopes should not pay for it.
        if self.writes[0] > 0 {
            (self.writes, self.new_messages, &self.heard).hash(state);
        }
    }
}

impl<T: Clone + Eq + Hash> UnsyncedSteps<T> {
    /// Records a step that has changed the node, and after which `unsynced` writes are not durable. Returns whether it counts.
    pub(crate) fn note(&mut self, input: Recurrence<'_, T>, unsynced: usize) -> bool {
        let has_written = self.writes.iter().all(|counted| (*counted as usize) < unsynced);
        if has_written {
            self.forget_messages();
            return true;
        }

        match input {
            Recurrence::Limited => return false,
            Recurrence::Endless => return true,
            _ if self.new_messages == MAX_NEW_MESSAGES => return true,
            Recurrence::Redelivered(sent) if self.heard.contains(sent) => return true,
            Recurrence::Redelivered(sent) => self.heard = sorted(self.heard.iter().chain([sent]).cloned()),
            Recurrence::Once => {}
        }
        self.new_messages += 1;
        false
    }

    /// The number of writes that must be synced before another step can be added; `None` if there is room.
    pub(crate) fn overdue_writes(&self) -> Option<usize> {
        (!self.writes.contains(&0)).then_some(self.writes[0] as usize)
    }

    /// Adds a step after which `unsynced` writes are not durable.
    pub(crate) fn push(&mut self, unsynced: usize) {
        let free = self.writes.iter_mut().find(|writes| **writes == 0).expect("expected room for a step");
        *free = u32::try_from(unsynced).expect("expected fewer than 2^32 unsynced writes");
    }

    /// Removes the steps that a sync of the oldest `synced` writes covers.
    #[inline]
    pub(crate) fn sync(&mut self, synced: usize) {
        for writes in std::mem::take(self).writes {
            if writes as usize > synced {
                self.push(writes as usize - synced);
            }
        }
    }

    /// These steps, with the node ids permuted by `ids`.
    pub(crate) fn renamed<M: Symmetric<Message = T>>(&self, ids: &Renaming) -> Self {
        let heard = sorted(self.heard.iter().map(|sent| Shared::new(sent.renamed::<M>(ids))));
        UnsyncedSteps { heard, ..*self }
    }

    /// Worlds that differ only in how a node has come to its latest write are then equal.
    fn forget_messages(&mut self) {
        self.new_messages = 0;
        self.heard = Box::default();
    }
}

fn sorted<T: Hash>(messages: impl Iterator<Item = Shared<T>>) -> Box<[Shared<T>]> {
    let mut messages: Box<[_]> = messages.collect();
    messages.sort_unstable_by_key(Shared::digest);
    messages
}
