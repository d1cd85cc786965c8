//! Stores whole states and compares them by `Eq`, so that it does not rely on `Hash`.
//!
//! It sits in front of the table: different states get different fingerprints, whatever their `Hash` says. Each
//! disagreement between `Hash` and `Eq` is counted, with an example.

use super::audit::Audit;
use super::fingerprint::fingerprint;
use super::sample::{Like, lock};
use hashbrown::HashMap;
use stateright::Model;
use std::collections::VecDeque;
use std::sync::Mutex;

/// The number of separately locked shelves, so that threads seldom wait for each other.
const SHELVES: usize = 64;
/// A new state is compared with this many latest states, even if their fingerprints differ.
const RECENT: usize = 32;

/// The states by their hash, and the number of states that were compared with them.
type Shelf<S> = Mutex<(HashMap<u128, Vec<S>>, u64)>;

/// Stores every state.
pub(super) struct Audited<M: Model> {
    shelves: Vec<Shelf<M::State>>,
    recent: Mutex<VecDeque<(u128, M::State)>>,
    result: Mutex<Audit<M>>,
    hash: fn(&M::State) -> u128,
}

impl<M: Model> Audited<M> {
    pub(super) fn new(hash: fn(&M::State) -> u128) -> Self {
        Audited {
            shelves: std::iter::repeat_with(Shelf::default).take(SHELVES).collect(),
            recent: Mutex::default(),
            result: Mutex::default(),
            hash,
        }
    }

    pub(super) fn result(self) -> Audit<M> {
        let compared = self.shelves.iter().map(|shelf| lock(shelf).1).sum();
        Audit { compared, ..into_inner(self.result) }
    }
}

impl<M: Model> Audited<M>
where
    M::State: Clone + Eq,
{
    /// A fingerprint that no other state has; `print` is the hash of the state.
    #[cold]
    pub(super) fn distinct_fingerprint(&self, print: u128, state: &(impl Like<M::State> + ?Sized)) -> u128 {
        match self.number(print, state) {
            0 => print,
            number => fingerprint(&(print, number)),
        }
    }

    /// The index of this state among those with the same hash.
    fn number(&self, print: u128, state: &(impl Like<M::State> + ?Sized)) -> usize {
        let mut shelf = lock(&self.shelves[print as usize % SHELVES]);
        shelf.1 += 1;
        // Unless `Hash` is broken, no second state joins the first.
        let alike = shelf.0.entry(print).or_insert_with(|| Vec::with_capacity(1));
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
        drop(shelf);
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
