//! A bounded cache, and names that live as long as the process.

use crate::error::Result;
use std::collections::{BTreeSet, HashMap};
use std::hash::Hash;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// A cache that has this many entries starts afresh.
const MAX_ENTRIES: usize = 8_192;

/// Remembers the results of a pure function.
pub(crate) struct Cache<K, V>(Mutex<HashMap<K, V>>);

impl<K: Clone + Eq + Hash, V: Clone> Cache<K, V> {
    pub(crate) fn new() -> Self {
        Cache(Mutex::default())
    }

    pub(crate) fn get(&self, key: &K, compute: impl FnOnce() -> Result<V>) -> Result<V> {
        if let Some(known) = lock(&self.0).get(key) {
            return Ok(known.clone());
        }

        // The lock is free meanwhile, so that the threads of a search evaluate in parallel.
        let value = compute()?;
        let mut entries = lock(&self.0);
        if entries.len() >= MAX_ENTRIES {
            entries.clear();
        }
        entries.insert(key.clone(), value.clone());
        Ok(value)
    }
}

/// The harness needs `'static` names. Each is leaked only once, however many specifications a property test builds.
pub(crate) fn intern(name: &str) -> &'static str {
    static NAMES: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());

    let mut names = lock(&NAMES);
    let interned = names.get(name).copied().unwrap_or_else(|| name.to_owned().leak());
    names.insert(interned);
    interned
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
