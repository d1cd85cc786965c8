//! The dead-message reduction: finds the messages that can no longer have an effect, by running the code
//! under test.
//!
//! On a monotone network every message ever sent is part of the state, but most soon become irrelevant: their
//! receiver will never react to them again. Dropping them merges equivalent states, which shrinks the Paxos
//! core's scopes ten to fifteen times. Dead messages are derived instead of declared by hand, because a
//! declaration describes the correct code and would hide defects. There are three steps:
//!
//! 1. Before a search, [`graph`] builds the *local graph*: every local state of every replica, under every
//!    message that any replica may send, and every timer, request, sync, crash and restart. [`transitions`]
//!    stores it, and [`label`] prunes what the scope's budgets exclude. The graph over-approximates the
//!    search.
//! 2. [`alive`] marks a message as alive in every local state from which its receiver can reach a state where
//!    the delivery has any effect: a state change, send, reply, write or notice. The message is dead in all
//!    other local states. Delivering it there, or in any later state, is a stutter.
//! 3. The search drops dead messages, and checks that each of its steps is in the graph. A missing step makes
//!    the result void: the step is added to the graph, and the search restarts ([`Reduction::note_missing`]).
//!
//! A scope whose local graph is too large may declare which messages are dead; [`checked`] then verifies
//! every drop.
//!
//! So for every run of the unreduced world, the reduced world has a run with the same replica states, history
//! and observations.

mod alive;
mod bits;
mod checked;
mod depths;
mod graph;
mod label;
mod parts;
#[cfg(test)]
mod tests;
mod transitions;

pub(crate) use checked::{Checked, Refuted};
pub(crate) use graph::{Builder, FIRST_DEPTH};
pub(crate) use label::Budgets;
pub(crate) use parts::MissingStep;

use crate::world::{Checkable, Envelope, Node, Shared};
use foldhash::fast::FixedState;
use quorate_machine::{Machine, NodeId};
use quorate_spec::words::plural;
use std::collections::HashMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// Identifies a local state: the replica, the digest of its node, and its remaining crashes.
type StateKey = (u16, u128, u8);

/// A digest as a key. Without the alignment of a `u128`, more entries fit into a processor's cache.
type Compact = [u8; 16];

#[inline]
fn compact((id, node, crashes): StateKey) -> Compact {
    (node ^ (u128::from(id) << 8 | u128::from(crashes))).to_le_bytes()
}

/// Once a step is missing from the local graph, the search must restart. It first continues for this many
/// steps, to collect other missing steps too.
const STEPS_AFTER_MISSING: u64 = 5_000;

/// The dead-message reduction of one search: the local graph, and the steps that the search found missing from
/// it.
pub(crate) struct Reduction<M: Machine> {
    graph: Closed,
    steps: usize,
    /// Marks the cached steps that the graph has.
    pub(crate) serial: u64,
    /// Whether steps were left out because of their depth.
    pub(crate) is_shallow: bool,
    missing_steps: Mutex<Vec<MissingStep<M>>>,
    since_missing: AtomicU64,
}

/// A finished local graph, in which a search can query whether a message is dead.
struct Closed {
    /// For each local state, the index of its first word.
    states: HashMap<Compact, u32, FixedState>,
    messages: HashMap<Compact, u32, FixedState>,
    /// For each local state, two bits for each message to its replica: whether it is alive there, and whether it was
    /// test-delivered there.
    words: Vec<[u64; 2]>,
    /// If so, every state is *open*: some of its successors are unknown.
    is_truncated: bool,
}

/// The status of a message in a local state, according to the graph.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum MessageStatus {
    /// Its delivery will never have an effect.
    Dead,
    /// Its delivery may have an effect, or the graph does not know.
    Alive,
    /// The graph did not predict that the message can reach this local state, so the graph is incomplete.
    Unforeseen,
}

impl<M: Checkable> Reduction<M> {
    /// The status of `envelope` while its receiver is in the local state `node` and may crash `crashes` more
    /// times.
    pub(crate) fn status(
        &self,
        node: &Shared<Node<M>>,
        crashes: u8,
        envelope: &Shared<Envelope<M::Message>>,
    ) -> MessageStatus {
        let state = (envelope.to.0, node.digest(), crashes);
        let is_down = node.driver().is_none();
        self.graph.status(state, envelope.digest(), is_down)
    }

    /// Whether the graph was not truncated.
    pub(crate) fn is_whole(&self) -> bool {
        !self.graph.is_truncated
    }

    /// Whether all successors of this local state are known.
    pub(crate) fn is_closed(&self, id: NodeId, node: &Shared<Node<M>>, crashes: u8) -> bool {
        self.graph.closed((id.0, node.digest(), crashes)).is_some()
    }

    /// Records a step that is missing from the graph. This invalidates the search, which must then restart.
    pub(crate) fn note_missing(&self, missing: MissingStep<M>) {
        self.since_missing.fetch_max(1, Relaxed);
        let mut known = self.missing_steps.lock().unwrap_or_else(|broken| broken.into_inner());
        if !known.contains(&missing) {
            known.push(missing);
        }
    }

    /// Whether a step was missing and the search has since taken [`STEPS_AFTER_MISSING`] steps, so that it
    /// should stop.
    pub(crate) fn is_over(&self) -> bool {
        if self.since_missing.load(Relaxed) == 0 {
            return false;
        }
        self.since_missing.fetch_add(1, Relaxed) > STEPS_AFTER_MISSING
    }

    /// Whether the search took a step that is missing from the graph.
    pub(crate) fn is_void(&self) -> bool {
        self.since_missing.load(Relaxed) > 0
    }

    /// The steps that were missing from the graph.
    pub(crate) fn missing_steps(&self) -> Vec<MissingStep<M>> {
        self.missing_steps.lock().unwrap_or_else(|broken| broken.into_inner()).clone()
    }

    /// Describes the reduction, for reports.
    pub(crate) fn describe(&self) -> String {
        self.graph.describe(self.steps)
    }
}

impl Closed {
    /// The first word of a local state, if all its successors are known.
    #[inline]
    fn closed(&self, state: StateKey) -> Option<usize> {
        if self.is_truncated { None } else { self.states.get(&compact(state)).map(|index| *index as usize) }
    }

    /// The status of the message with this digest in a local state. `is_down` says whether the replica is
    /// down there.
    #[inline]
    fn status(&self, state: StateKey, message: u128, is_down: bool) -> MessageStatus {
        // Where the successors are unknown, keeping the message is the safe answer.
        let Some(index) = self.closed(state) else { return MessageStatus::Alive };
        let Some(&number) = self.messages.get(&message.to_le_bytes()) else {
            return MessageStatus::Unforeseen;
        };
        let [is_alive, is_tried] =
            self.words[index + number as usize / 64].map(|word| word >> (number % 64) & 1 == 1);
        if is_alive {
            MessageStatus::Alive
        } else if is_down || is_tried {
            // "Not alive" means dead only if the delivery was tried here, or is impossible.
            MessageStatus::Dead
        } else {
            MessageStatus::Unforeseen
        }
    }

    /// The size of the graph, worded to follow "dead messages dropped". A state is open if
    /// truncation has left its successors unknown.
    fn describe(&self, steps: usize) -> String {
        let cut = if self.is_truncated {
            format!(" ({} of them open, where no message is dropped)", self.states.len())
        } else {
            String::new()
        };

        format!(
            "by a local graph of {}{cut} and {}",
            plural(self.states.len(), "state"),
            plural(steps, "step")
        )
    }
}
