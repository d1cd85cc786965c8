//! Verifies every use of a user-supplied predicate for dead messages (messages whose delivery can never have an
//! effect again).
//!
//! A scope whose local graph is too large to compute may declare which messages are dead ([`Scope::dead`]).
//! The predicate is not trusted. A message dropped in a local state is test-delivered there, and in every
//! local state that the search reaches from it, whether by earlier or later steps. If any such delivery has
//! an effect, the result is void: the search restarts and keeps all messages of that variant.
//!
//! The predicate is then *refuted*. A *local state* is a replica's node with its remaining crashes; a *pair* is such a
//! state and a dropped message, whose index is its `number`. An *idle* delivery has no effect.
//!
//! [`Scope::dead`]: crate::world::Scope::dead

use super::parts::is_idle;
use super::{StateKey, bits};
use crate::world::Dead;
use crate::world::{Checkable, Envelope, Node, Shared};
use foldhash::fast::FixedState;
use quorate_machine::Machine;
use std::collections::{HashMap, HashSet};
use std::mem::{Discriminant, discriminant};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, PoisonError, RwLock};

/// Once the predicate is refuted, the search must restart. It first continues for this many steps, to collect
/// refutations for other messages too.
const AFTER_REFUTATION: u64 = 20_000;

/// The number of shards of the `seen` set. Every step consults that set, so sharding reduces contention.
const SHARDS: usize = 64;

/// An odd multiplier that scrambles one of two digests before they are combined.
const MIX: u128 = 0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835;

type Set = RwLock<HashSet<u128, FixedState>>;

/// The scope's dead-message predicate, and a record of every message that the search dropped because of it.
pub(crate) struct Checked<M: Machine> {
    predicate: Dead<M>,
    /// The message variants that are never dropped, because an earlier search refuted the predicate for them.
    kept: Vec<Discriminant<M::Message>>,
    /// Hashes of what is already recorded: (local state, dropped message) pairs, and steps between local
    /// states.
    seen: Vec<Set>,
    record: Mutex<Record<M>>,
    /// The number of steps since the first refutation, including that step.
    steps_since_refutation: AtomicU64,
    /// The number of (local state, dropped message) pairs that were tested.
    pairs: AtomicU64,
}

/// For each local state: the messages that were dropped there, and its successor states.
struct Record<M: Machine> {
    index: HashMap<StateKey, u32, FixedState>,
    states: Vec<Dropped<M>>,
    numbers: HashMap<u128, u32, FixedState>,
    envelopes: Vec<Shared<Envelope<M::Message>>>,
    refuted: Vec<Refuted<M>>,
}

/// A message variant for which the predicate was refuted, with an example message.
pub(crate) type Refuted<M> = (Discriminant<<M as Machine>::Message>, String);

/// The record of one local state.
struct Dropped<M: Machine> {
    node: Shared<Node<M>>,
    /// A bit set of the messages that were dropped here or in an earlier state.
    messages: Vec<u64>,
    successors: Vec<u32>,
}

impl<M: Checkable> Checked<M> {
    pub(crate) fn new(predicate: Dead<M>, kept: Vec<Discriminant<M::Message>>) -> Self {
        let record = Record {
            index: HashMap::default(),
            states: Vec::new(),
            numbers: HashMap::default(),
            envelopes: Vec::new(),
            refuted: Vec::new(),
        };

        Checked {
            predicate,
            kept,
            seen: std::iter::repeat_with(Set::default).take(SHARDS).collect(),
            record: Mutex::new(record),
            steps_since_refutation: AtomicU64::new(0),
            pairs: AtomicU64::new(0),
        }
    }

    /// Whether the predicate declares the message dead in the local state `node`, given that the
    /// replica may crash `crashes` more times. Each new pair is also test-delivered. A refutation
    /// does not change the answer; it makes the search restart.
    pub(crate) fn is_dead(
        &self,
        node: &Shared<Node<M>>,
        crashes: u8,
        envelope: &Shared<Envelope<M::Message>>,
    ) -> bool {
        if !(self.predicate)(node, crashes, envelope) || self.kept.contains(&discriminant(&envelope.message))
        {
            return false;
        }

        let pair_key = key(node, crashes) ^ envelope.digest().wrapping_mul(MIX);
        if self.is_new(pair_key) {
            let mut record = self.record.lock().unwrap_or_else(PoisonError::into_inner);
            let state = record.intern_state(envelope.to.0, node, crashes);
            let number = record.intern_message(envelope);
            let tried = record.test_deliver(vec![(state, number)]);
            self.account(&record, tried);
        }
        true
    }

    /// Records a step of the search from one local state of replica `id` to another.
    pub(crate) fn step(
        &self,
        id: u16,
        before: &Shared<Node<M>>,
        crashes_before: u8,
        after: &Shared<Node<M>>,
        crashes_after: u8,
    ) {
        let key_before = key(before, crashes_before);
        let key_after = key(after, crashes_after);
        let step_key = key_before.rotate_left(1) ^ key_after.wrapping_mul(MIX);
        if key_before == key_after || !self.is_new(step_key) {
            return;
        }

        let mut record = self.record.lock().unwrap_or_else(PoisonError::into_inner);
        let from = record.intern_state(id, before, crashes_before);
        let to = record.intern_state(id, after, crashes_after);
        let source = &mut record.states[from as usize];
        if from == to || source.successors.contains(&to) {
            return;
        }
        source.successors.push(to);

        // A message that was dropped before the step must be dead after it too.
        let pairs = bits::iter(&source.messages).map(|number| (to, number)).collect();
        let tried = record.test_deliver(pairs);
        self.account(&record, tried);
    }

    /// Counts `tried` test deliveries, and starts the countdown to a restart if the predicate is
    /// refuted.
    fn account(&self, record: &Record<M>, tried: u64) {
        // In a distributed search, the coordinator must repeat each step that extends the record.
        crate::distributed::note_evidence();
        self.pairs.fetch_add(tried, Relaxed);
        if !record.refuted.is_empty() {
            self.steps_since_refutation.fetch_max(1, Relaxed);
        }
    }

    /// Adds `key` to the `seen` set, and returns whether it was absent.
    fn is_new(&self, key: u128) -> bool {
        let shard = &self.seen[(key >> 7) as usize % SHARDS];
        if shard.read().unwrap_or_else(PoisonError::into_inner).contains(&key) {
            return false;
        }
        shard.write().unwrap_or_else(PoisonError::into_inner).insert(key)
    }

    /// Whether a dropped message turned out to have an effect, which refutes the predicate.
    pub(crate) fn is_refuted(&self) -> bool {
        self.steps_since_refutation.load(Relaxed) > 0
    }

    /// Whether the predicate was refuted and the search has since taken [`AFTER_REFUTATION`] steps, so that it
    /// should stop.
    pub(crate) fn is_over(&self) -> bool {
        self.is_refuted() && self.steps_since_refutation.fetch_add(1, Relaxed) > AFTER_REFUTATION
    }

    /// The message variants that were wrongly dropped although their delivery has an effect, each with an
    /// example.
    pub(crate) fn refuted(&self) -> Vec<Refuted<M>> {
        self.record.lock().unwrap_or_else(PoisonError::into_inner).refuted.clone()
    }

    /// The number of local states, and the number of (local state, dropped message) pairs that were tested.
    pub(crate) fn tried(&self) -> (usize, u64) {
        let states = self.record.lock().unwrap_or_else(PoisonError::into_inner).states.len();
        (states, self.pairs.load(Relaxed))
    }
}

/// A hash of a local state.
fn key<M: Checkable>(node: &Shared<Node<M>>, crashes: u8) -> u128 {
    node.digest().wrapping_add(u128::from(crashes).wrapping_mul(MIX))
}

impl<M: Checkable> Record<M> {
    /// The index of a local state, which is added if it is new.
    fn intern_state(&mut self, id: u16, node: &Shared<Node<M>>, crashes: u8) -> u32 {
        let number = self.states.len() as u32;
        let state = *self.index.entry((id, node.digest(), crashes)).or_insert(number);
        if state == number {
            self.states.push(Dropped { node: node.clone(), messages: Vec::new(), successors: Vec::new() });
        }
        state
    }

    /// The index of a message, which is added if it is new.
    fn intern_message(&mut self, envelope: &Shared<Envelope<M::Message>>) -> u32 {
        let next = self.envelopes.len() as u32;
        let number = *self.numbers.entry(envelope.digest()).or_insert(next);
        if number == next {
            self.envelopes.push(envelope.clone());
        }
        number
    }

    /// Test-delivers each message in its local state, then in all recorded successors of that state. Returns
    /// the number of (local state, message) pairs that had not been tested before.
    fn test_deliver(&mut self, mut pairs: Vec<(u32, u32)>) -> u64 {
        let mut tried = 0;
        while let Some((state, number)) = pairs.pop() {
            let dropped = &mut self.states[state as usize];
            if bits::contains(&dropped.messages, number) {
                continue;
            }

            bits::insert(&mut dropped.messages, number);
            tried += 1;
            let envelope = &self.envelopes[number as usize];

            // While the replica is down nothing is delivered.
            if dropped.node.driver().is_some() && !is_idle(&dropped.node, envelope, &mut None) {
                let variant = discriminant(&envelope.message);
                if self.refuted.iter().all(|(known, _)| *known != variant) {
                    self.refuted.push((variant, format!("{envelope:?}")));
                }
            }
            pairs.extend(dropped.successors.iter().map(|next| (*next, number)));
        }
        tried
    }
}
