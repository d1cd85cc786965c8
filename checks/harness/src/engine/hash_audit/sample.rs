//! Compares a sample of the reached states by `Eq`, so that every search can detect a `Hash` that omits a
//! field.
//!
//! The first states of a search are all compared, later ones only if some bits of their fingerprint are zero. That rule
//! changes only between levels, and the store has no capacity to race for, so any number of threads takes the same sample.
//!
//! `hash_broken` counts different states with one hash, and `alike` is such a pair. `eq_broken` counts equal
//! states with different hashes, and `apart` is such a pair.

use super::Audit;
use hashbrown::HashMap;
use stateright::Model;
use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// A search compares all of its first this many successors by `Eq`, and stays on one thread until it has.
pub(crate) const EARLY: u32 = 10_000;
/// The number of recent states that a new state is compared with, even if their fingerprints differ.
const RECENT: usize = 16;

/// Selects the later states by their fingerprints.
#[derive(Clone, Copy)]
pub(crate) struct Rate {
    mask: u32,
}

impl Rate {
    /// One fingerprint in 256. Every lower rate selects a subset of these.
    pub(crate) const HIGHEST: Rate = Rate { mask: 0xff };

    /// The rate of a level that begins with this many states found. From four million on, it halves whenever the search
    /// doubles, so the sample grows by about 8,000 states each time.
    pub(crate) fn after(found: u64) -> Rate {
        let bits = found.max(1).ilog2().saturating_sub(13).clamp(8, 24);
        Rate { mask: (1 << bits) - 1 }
    }

    #[inline(always)]
    pub(crate) fn selects(self, fingerprint: u128) -> bool {
        // Use bits that neither the state table nor the recent-state cache uses as an index.
        (fingerprint >> 40) as u32 & self.mask == 0
    }
}

/// A state that can be compared with a stored state of type `S`, and cloned into an `S`.
pub(crate) trait Like<S> {
    fn is(&self, other: &S) -> bool;
    fn stored(&self) -> S;
}

impl<S: Clone + Eq> Like<S> for S {
    fn is(&self, other: &S) -> bool {
        self == other
    }

    fn stored(&self) -> S {
        self.clone()
    }
}

/// A map from fingerprints to the first sampled state of each.
pub(crate) struct Store<T> {
    by_fingerprint: HashMap<u128, T>,
}

impl<T> Default for Store<T> {
    fn default() -> Self {
        Store { by_fingerprint: HashMap::new() }
    }
}

impl<T> Store<T> {
    /// The value stored for this fingerprint.
    pub(crate) fn get(&self, fingerprint: u128) -> Option<&T> {
        self.by_fingerprint.get(&fingerprint)
    }

    /// Stores a value.
    pub(crate) fn put(&mut self, fingerprint: u128, value: T) {
        self.by_fingerprint.insert(fingerprint, value);
        // Another process may meet another state with this fingerprint, so the coordinator must see both.
        crate::distributed::note_evidence();
    }

    pub(crate) fn clear(&mut self) {
        self.by_fingerprint.clear();
    }
}

struct Kept<M: Model> {
    states: Store<M::State>,
    /// The fingerprints of the most recently stored states.
    recent: VecDeque<u128>,
    result: Audit<M>,
}

/// The stored states of a sample.
pub(crate) struct Sample<M: Model>(Mutex<Kept<M>>);

impl<M: Model> Sample<M> {
    pub(crate) fn new() -> Self {
        Sample(Mutex::new(Kept {
            states: Store::default(),
            recent: VecDeque::new(),
            result: Audit::default(),
        }))
    }

    /// Returns the result of the comparisons since the last call, and clears the sample.
    pub(crate) fn take(&self) -> Audit<M> {
        let mut kept = lock(&self.0);
        kept.states.clear();
        kept.recent.clear();
        std::mem::take(&mut kept.result)
    }
}

impl<M: Model> Sample<M>
where
    M::State: Clone + Eq,
{
    /// Compares `state` with the stored state that has the same fingerprint. If there is no such state, stores
    /// `state`. `rehash` recomputes the fingerprint from a clone.
    pub(crate) fn compare_sampled(
        &self,
        fingerprint: u128,
        state: &(impl Like<M::State> + ?Sized),
        rehash: impl Fn(&M::State) -> u128,
    ) {
        let kept = &mut *lock(&self.0);
        kept.result.compared += 1;
        if let Some(known) = kept.states.get(fingerprint) {
            if !state.is(known) {
                kept.result.hash_broken += 1;
                kept.result.alike.get_or_insert_with(|| (known.clone(), state.stored()));
            }
            return;
        }

        // Look for an equal state with another fingerprint: a recent state, or this state's own clone.
        let copy = state.stored();
        let mut recent_states = kept.recent.iter().filter_map(|fingerprint| kept.states.get(*fingerprint));
        let mut equal = recent_states.find(|known| state.is(known));
        if equal.is_none() && rehash(&copy) != fingerprint {
            equal = Some(&copy);
        }
        if let Some(other) = equal {
            kept.result.eq_broken += 1;
            kept.result.apart.get_or_insert_with(|| (other.clone(), state.stored()));
        }

        if kept.recent.len() == RECENT {
            kept.recent.pop_front();
        }
        kept.recent.push_back(fingerprint);
        kept.states.put(fingerprint, copy);
    }
}

/// Locks a mutex, ignoring poison. A panic in the model's `Eq` or `Clone` leaves the locked data valid, and the
/// search reports that panic elsewhere.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
