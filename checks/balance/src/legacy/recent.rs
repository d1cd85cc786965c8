//! A small cache for functions of a world's parts, which a search meets again and again.

use quorate::engine::fingerprint;
use std::{cell::RefCell, hash::Hash};

const ENTRIES: usize = 4_096;

/// Recent results, by the fingerprint of their arguments. It is direct-mapped, and meant for a `thread_local!`.
pub(crate) struct Recent<V>(RefCell<Vec<Option<(u128, V)>>>);

impl<V: Clone> Recent<V> {
    pub(crate) fn new() -> Self {
        Recent(RefCell::new(vec![None; ENTRIES]))
    }

    /// The result of `compute`, which must depend only on `arguments`.
    pub(crate) fn get(&self, arguments: impl Hash, compute: impl FnOnce() -> V) -> V {
        let key = fingerprint(&arguments);
        let at = key as usize % ENTRIES;
        if let Some((known, value)) = &self.0.borrow()[at]
            && *known == key
        {
            return value.clone();
        }
        let value = compute();
        self.0.borrow_mut()[at] = Some((key, value.clone()));
        value
    }
}
