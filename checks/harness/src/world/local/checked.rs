//! Verifies every use of a user-supplied predicate for dead messages (messages whose delivery can never have an
//! effect again).
//!
//! A scope whose local graph is too large to compute may declare which messages are dead ([`Scope::dead`]).
//! The predicate is not trusted. A message dropped in a local state is test-delivered there, and in every
//! local state that the search reaches from it, whether by earlier or later steps. If any such delivery has
//! an effect, the result is void: the search restarts and keeps all messages of that variant.
//!
//! [`Scope::dead`]: super::super::Scope::dead

use super::super::{Checkable, Envelope, Node, Shared};
use super::parts::is_idle;
use super::{Dead, StateKey};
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
    since: AtomicU64,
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

struct Dropped<M: Machine> {
    node: Shared<Node<M>>,
    messages: Vec<u64>,
    next: Vec<u32>,
}

impl<M: Checkable> Checked<M> {
    pub(in super::super) fn new(predicate: Dead<M>, kept: Vec<Discriminant<M::Message>>) -> Self {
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
            since: AtomicU64::new(0),
            pairs: AtomicU64::new(0),
        }
    }

    /// Whether the predicate declares the message dead in the local state `node`, given that the replica may
    /// crash `crashes` more times.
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

        if self.is_new(key(node, crashes) ^ envelope.digest().wrapping_mul(MIX)) {
            let mut record = self.record.lock().unwrap_or_else(PoisonError::into_inner);
            let state = record.state(envelope.to.0, node, crashes);
            let number = record.number(envelope);
            let tried = record.spread(vec![(state, number)]);
            self.account(&record, tried);
        }
        true
    }

    /// Records a step of the search from one local state of replica `id` to another.
    pub(crate) fn step(&self, id: u16, from: (&Shared<Node<M>>, u8), to: (&Shared<Node<M>>, u8)) {
        let before = key(from.0, from.1);
        let after = key(to.0, to.1);
        if before == after || !self.is_new(before.rotate_left(1) ^ after.wrapping_mul(MIX)) {
            return;
        }

        let mut record = self.record.lock().unwrap_or_else(PoisonError::into_inner);
        let from = record.state(id, from.0, from.1);
        let to = record.state(id, to.0, to.1);
        if from != to && !record.states[from as usize].next.contains(&to) {
            record.states[from as usize].next.push(to);
            let dropped = record.states[from as usize].messages.clone();
            let pairs = bits(&dropped).map(|number| (to, number)).collect();
            let tried = record.spread(pairs);
            self.account(&record, tried);
        }
    }

    fn account(&self, record: &Record<M>, tried: u64) {
        crate::distributed::note_evidence();
        self.pairs.fetch_add(tried, Relaxed);
        if !record.refuted.is_empty() {
            self.since.fetch_max(1, Relaxed);
        }
    }

    fn is_new(&self, key: u128) -> bool {
        let shard = &self.seen[(key >> 7) as usize % SHARDS];
        if shard.read().unwrap_or_else(PoisonError::into_inner).contains(&key) {
            return false;
        }
        shard.write().unwrap_or_else(PoisonError::into_inner).insert(key)
    }

    /// Whether a dropped message turned out to have an effect, which refutes the predicate.
    pub(crate) fn is_refuted(&self) -> bool {
        self.since.load(Relaxed) > 0
    }

    /// Whether the predicate was refuted and the search has since taken [`AFTER_REFUTATION`] steps, so that it
    /// should stop.
    pub(crate) fn is_over(&self) -> bool {
        self.is_refuted() && self.since.fetch_add(1, Relaxed) > AFTER_REFUTATION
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

fn key<M: Checkable>(node: &Shared<Node<M>>, crashes: u8) -> u128 {
    node.digest().wrapping_add(u128::from(crashes).wrapping_mul(MIX))
}

fn bits(words: &[u64]) -> impl Iterator<Item = u32> {
    let numbers = |(at, word): (usize, &u64)| {
        let word = *word;
        (0..64).filter(move |bit| word >> bit & 1 == 1).map(move |bit| at as u32 * 64 + bit)
    };
    words.iter().enumerate().flat_map(numbers)
}

impl<M: Checkable> Record<M> {
    fn state(&mut self, id: u16, node: &Shared<Node<M>>, crashes: u8) -> u32 {
        let number = self.states.len() as u32;
        let state = *self.index.entry((id, node.digest(), crashes)).or_insert(number);
        if state == number {
            self.states.push(Dropped { node: node.clone(), messages: Vec::new(), next: Vec::new() });
        }
        state
    }

    fn number(&mut self, envelope: &Shared<Envelope<M::Message>>) -> u32 {
        let next = self.envelopes.len() as u32;
        let number = *self.numbers.entry(envelope.digest()).or_insert(next);
        if number == next {
            self.envelopes.push(envelope.clone());
        }
        number
    }

    /// Test-delivers each message in its local state, then in all recorded successors of that state. Returns
    /// the number of (local state, message) pairs that had not been tested before.
    fn spread(&mut self, mut pairs: Vec<(u32, u32)>) -> u64 {
        let mut tried = 0;
        while let Some((state, number)) = pairs.pop() {
            let dropped = &mut self.states[state as usize];
            let word = number as usize / 64;
            if dropped.messages.len() <= word {
                dropped.messages.resize(word + 1, 0);
            }
            if dropped.messages[word] >> (number % 64) & 1 == 1 {
                continue;
            }

            dropped.messages[word] |= 1 << (number % 64);
            tried += 1;
            let envelope = &self.envelopes[number as usize];

            // While the replica is down nothing is delivered.
            if dropped.node.driver().is_some() && !is_idle(&dropped.node, envelope, &mut None) {
                let variant = discriminant(&envelope.message);
                if self.refuted.iter().all(|(known, _)| *known != variant) {
                    self.refuted.push((variant, format!("{envelope:?}")));
                }
            }
            pairs.extend(dropped.next.iter().map(|next| (*next, number)));
        }
        tried
    }
}
