//! The holders or the waiters of one lock.

use crate::{lock::message::SessionId, work};
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};

/// Values in the order of their arrival, each of which belongs to one session. Any of them is found or removed in logarithmic time.
///
/// Lines are equal if they hold the same values in the same order, whatever their histories.
#[derive(Clone)]
pub(super) struct Line<T> {
    by_arrival: BTreeMap<u64, T>,
    arrivals: BTreeMap<SessionId, u64>,
}

impl<T> Default for Line<T> {
    fn default() -> Self {
        Line { by_arrival: BTreeMap::new(), arrivals: BTreeMap::new() }
    }
}

impl<T> Line<T> {
    pub(super) fn len(&self) -> usize {
        self.by_arrival.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.by_arrival.is_empty()
    }

    /// The values, oldest first.
    pub(super) fn iter(&self) -> impl Iterator<Item = &T> {
        self.by_arrival.values().inspect(|_| work::step())
    }

    pub(super) fn get(&self, session: SessionId) -> Option<&T> {
        work::step();
        self.by_arrival.get(self.arrivals.get(&session)?)
    }

    pub(super) fn push(&mut self, session: SessionId, value: T) {
        let arrival = self.by_arrival.last_key_value().map_or(0, |(last, _)| last + 1);
        self.by_arrival.insert(arrival, value);
        self.arrivals.insert(session, arrival);
    }

    pub(super) fn remove(&mut self, session: SessionId) -> Option<T> {
        work::step();
        self.by_arrival.remove(&self.arrivals.remove(&session)?)
    }
}

impl<T: PartialEq> PartialEq for Line<T> {
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl<T: Eq> Eq for Line<T> {}

impl<T: Hash> Hash for Line<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.len().hash(state);
        for value in self.iter() {
            value.hash(state);
        }
    }
}
