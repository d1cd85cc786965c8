//! The audit store: keeps whole states and compares them by `Eq`, so that a search does not rely on `Hash`.
//!
//! The store sits in front of the fingerprint table. It gives different states different fingerprints, even
//! if their hashes are equal. Each disagreement between `Hash` and `Eq` is counted, with an example.

use super::audit::Audit;
use super::fingerprint::fingerprint;
use super::sample::{Like, lock};
use hashbrown::HashMap;
use stateright::Model;
use std::collections::VecDeque;
use std::sync::Mutex;

/// The number of separately locked shards, to reduce contention.
const SHARDS: usize = 64;
/// The number of recent states that a new state is compared with, even if their fingerprints differ.
const RECENT: usize = 32;

/// One shard of the store: its states, grouped by hash, and the number of lookups in the shard.
type Shard<S> = Mutex<(HashMap<u128, Vec<S>>, u64)>;

/// Stores every visited state in full.
pub(super) struct Audited<M: Model> {
    shards: Vec<Shard<M::State>>,
    recent: Mutex<VecDeque<(u128, M::State)>>,
    result: Mutex<Audit<M>>,
    hash: fn(&M::State) -> u128,
}

impl<M: Model> Audited<M> {
    pub(super) fn new(hash: fn(&M::State) -> u128) -> Self {
        Audited {
            shards: std::iter::repeat_with(Shard::default).take(SHARDS).collect(),
            recent: Mutex::default(),
            result: Mutex::default(),
            hash,
        }
    }

    pub(super) fn result(self) -> Audit<M> {
        let compared = self.shards.iter().map(|shard| lock(shard).1).sum();
        Audit { compared, ..into_inner(self.result) }
    }
}

impl<M: Model> Audited<M>
where
    M::State: Clone + Eq,
{
    /// Returns a fingerprint that is unique to `state`. `print` is the hash of the state.
    #[cold]
    pub(super) fn distinct_fingerprint(&self, print: u128, state: &(impl Like<M::State> + ?Sized)) -> u128 {
        match self.number(print, state) {
            0 => print,
            number => fingerprint(&(print, number)),
        }
    }

    /// The index of `state` among the stored states with the same hash. A new state is stored first.
    fn number(&self, print: u128, state: &(impl Like<M::State> + ?Sized)) -> usize {
        let mut shard = lock(&self.shards[print as usize % SHARDS]);
        shard.1 += 1;
        // A correct `Hash` gives one state per entry.
        let alike = shard.0.entry(print).or_insert_with(|| Vec::with_capacity(1));
        if let Some(number) = alike.iter().position(|known| state.is(known)) {
            return number;
        }

        alike.push(state.stored());
        if let [first, .., last] = alike.as_slice() {
            let mut result = lock(&self.result);
            result.hash_broken += 1;
            result.alike.get_or_insert_with(|| (first.clone(), last.clone()));
        }

        let number = alike.len() - 1;
        drop(shard);
        self.compare_with_recent(print, state);
        number
    }

    fn compare_with_recent(&self, print: u128, state: &(impl Like<M::State> + ?Sized)) {
        let copy = state.stored();
        let mut recent = lock(&self.recent);
        let twin = recent.iter().find(|(other, known)| *other != print && state.is(known));
        let own = ((self.hash)(&copy) != print).then_some(&copy);

        if let Some(other) = twin.map(|(_, known)| known).or(own) {
            let mut result = lock(&self.result);
            result.eq_broken += 1;
            result.apart.get_or_insert_with(|| (other.clone(), state.stored()));
        }

        if recent.len() == RECENT {
            recent.pop_front();
        }
        recent.push_back((print, copy));
    }
}

fn into_inner<T>(mutex: Mutex<T>) -> T {
    mutex.into_inner().unwrap_or_else(std::sync::PoisonError::into_inner)
}
