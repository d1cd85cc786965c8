//! A map from keys to deadlines that is also indexed by time, so that due keys are found without a scan.

use serde::{Deserialize, Serialize};
use std::borrow::Borrow;
use std::collections::{BTreeMap, BTreeSet};

/// At most one deadline for each key.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Deadlines<K: Ord> {
    by_key: BTreeMap<K, u64>,
    by_time: BTreeSet<(u64, K)>,
}

impl<K: Ord> Default for Deadlines<K> {
    fn default() -> Self {
        Deadlines { by_key: BTreeMap::new(), by_time: BTreeSet::new() }
    }
}

impl<K: Ord + Clone> Deadlines<K> {
    pub(super) fn get(&self, key: &K) -> Option<u64> {
        self.by_key.get(key).copied()
    }

    pub(super) fn len(&self) -> usize {
        self.by_key.len()
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = &K> {
        self.by_key.keys()
    }

    pub(super) fn set(&mut self, key: K, deadline: u64) {
        self.remove(&key);
        self.by_key.insert(key.clone(), deadline);
        self.by_time.insert((deadline, key));
    }

    pub(super) fn remove<Q: Ord + ?Sized>(&mut self, key: &Q)
    where
        K: Borrow<Q>,
    {
        if let Some((key, deadline)) = self.by_key.remove_entry(key) {
            self.by_time.remove(&(deadline, key));
        }
    }

    /// The keys whose deadlines are at or before `time`.
    pub(super) fn due_by(&self, time: u64) -> impl Iterator<Item = &K> {
        self.by_time.iter().take_while(move |(deadline, _)| *deadline <= time).map(|(_, key)| key)
    }

    /// The key with the earliest deadline, if that deadline is at or before `now`.
    pub(super) fn first_due(&self, now: u64) -> Option<K> {
        let (deadline, key) = self.by_time.first()?;
        (*deadline <= now).then(|| key.clone())
    }
}
