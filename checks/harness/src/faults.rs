//! The kinds of step that random runs choose rarely.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

/// The kinds of world events that count as faults.
pub(crate) const FAULTS: [&str; 12] = [
    "crash",
    "crash-during",
    "wipe",
    "cut",
    "link-down",
    "partition",
    "duplicate",
    "drop",
    "truncate",
    "copy-disk",
    "revert",
    "clone",
];

/// Keeps those of `kinds` that are faults. Each distinct list is leaked once.
pub(crate) fn faults_among(kinds: &[&str]) -> &'static [&'static str] {
    static LISTS: Mutex<BTreeSet<&[&str]>> = Mutex::new(BTreeSet::new());

    let faults = Vec::from_iter(FAULTS.into_iter().filter(|fault| kinds.contains(fault)));
    let mut lists = LISTS.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(known) = lists.get(&faults[..]) {
        return known;
    }

    let list = faults.leak();
    lists.insert(list);
    list
}
