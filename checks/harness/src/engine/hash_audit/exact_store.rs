//! The audit store: keeps whole states and compares them by `Eq`, so that a search does not rely on `Hash`.
//!
//! The store sits in front of the fingerprint table. It gives different states different fingerprints, even
//! if their hashes are equal. Each disagreement between `Hash` and `Eq` is counted, with an example.
//!
//! `hash_broken` counts different states with one hash, and `alike` is such a pair. `eq_broken` counts equal
//! states with different hashes, and `apart` is such a pair.

use super::Audit;
use super::sample::{Like, lock};
use crate::steps::fingerprint::fingerprint;
use hashbrown::HashMap;
use stateright::Model;
use std::collections::VecDeque;
use std::sync::Mutex;

/// The number of separately locked shards, to reduce contention.
const SHARDS: usize = 64;
/// The number of recent states that a new state is compared with, even if their fingerprints differ.
const RECENT: usize = 32;

/// One shard of the store.
struct Shard<S> {
    by_hash: HashMap<u128, Vec<S>>,
    lookups: u64,
}

/// Stores every visited state in full.
pub(crate) struct Audited<M: Model> {
    shards: Vec<Mutex<Shard<M::State>>>,
    recent: Mutex<VecDeque<(u128, M::State)>>,
    result: Mutex<Audit<M>>,
    hash: fn(&M::State) -> u128,
}

impl<M: Model> Audited<M> {
    pub(crate) fn new(hash: fn(&M::State) -> u128) -> Self {
        let empty_shard = || Mutex::new(Shard { by_hash: HashMap::new(), lookups: 0 });
        Audited {
            shards: std::iter::repeat_with(empty_shard).take(SHARDS).collect(),
            recent: Mutex::default(),
            result: Mutex::default(),
            hash,
        }
    }

    pub(crate) fn result(self) -> Audit<M> {
        let compared = self.shards.iter().map(|shard| lock(shard).lookups).sum();
        Audit { compared, ..into_inner(self.result) }
    }
}

impl<M: Model> Audited<M>
where
    M::State: Clone + Eq,
{
    /// Returns a fingerprint that is unique to `state`. `hash` is the hash of the state.
    #[cold]
    pub(crate) fn distinct_fingerprint(&self, hash: u128, state: &(impl Like<M::State> + ?Sized)) -> u128 {
        match self.index_of(hash, state) {
            0 => hash,
            index => fingerprint(&(hash, index)),
        }
    }

    /// The index of `state` among the stored states with the same hash. A new state is stored first.
    fn index_of(&self, hash: u128, state: &(impl Like<M::State> + ?Sized)) -> usize {
        let mut shard = lock(&self.shards[hash as usize % SHARDS]);
        shard.lookups += 1;

        // A correct `Hash` gives one state per entry.
        let alike = shard.by_hash.entry(hash).or_insert_with(|| Vec::with_capacity(1));
        if let Some(index) = alike.iter().position(|known| state.is(known)) {
            return index;
        }

        alike.push(state.stored());
        // A second state under one hash shows that `Hash` omits something that `Eq` compares.
        if let [first, .., last] = alike.as_slice() {
            let mut result = lock(&self.result);
            result.hash_broken += 1;
            result.alike.get_or_insert_with(|| (first.clone(), last.clone()));
        }

        let index = alike.len() - 1;
        drop(shard);
        self.compare_with_recent(hash, state);
        index
    }

    /// Looks for a state that equals `state` but hashes differently: a recent state, or its own clone.
    fn compare_with_recent(&self, hash: u128, state: &(impl Like<M::State> + ?Sized)) {
        let copy = state.stored();
        let mut recent = lock(&self.recent);
        let equal_recent = recent.iter().find(|(other, known)| *other != hash && state.is(known));
        let unstable_clone = ((self.hash)(&copy) != hash).then_some(&copy);

        if let Some(other) = equal_recent.map(|(_, known)| known).or(unstable_clone) {
            let mut result = lock(&self.result);
            result.eq_broken += 1;
            result.apart.get_or_insert_with(|| (other.clone(), state.stored()));
        }

        if recent.len() == RECENT {
            recent.pop_front();
        }
        recent.push_back((hash, copy));
    }
}

fn into_inner<T>(mutex: Mutex<T>) -> T {
    mutex.into_inner().unwrap_or_else(std::sync::PoisonError::into_inner)
}
