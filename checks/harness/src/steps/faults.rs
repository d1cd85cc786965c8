//! The kinds of step that random runs choose rarely.

use quorate_spec::Kind;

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

/// Those of `kinds` that are faults.
pub(crate) fn faults_among(kinds: &[Kind]) -> Vec<&'static str> {
    FAULTS.into_iter().filter(|fault| kinds.contains(&Kind(fault))).collect()
}
