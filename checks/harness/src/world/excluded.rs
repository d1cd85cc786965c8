//! Records the kinds of steps that a custom bound excludes. A bound can hide a bug, so the result lists them.

use quorate_spec::Kind;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

/// Every kind of event in a world.
const KINDS: [&str; 15] = [
    "deliver",
    "timer",
    "request",
    "sync",
    "crash",
    "restart",
    "duplicate",
    "drop",
    "partition",
    "link-down",
    "heal",
    "wipe",
    "crash-during",
    "cut",
    "close",
];

/// The kinds of steps that the custom bound has excluded so far, as a bit set over [`KINDS`].
#[derive(Default)]
pub(super) struct ExcludedKinds(AtomicU32);

impl ExcludedKinds {
    /// Records that the bound excluded a step of this kind.
    pub(super) fn note(&self, kind: Kind) {
        let bit = KINDS.iter().position(|known| *known == kind.0).map_or(0, |at| 1 << at);
        if self.0.load(Relaxed) & bit != bit {
            self.0.fetch_or(bit, Relaxed);
            crate::distributed::note_evidence();
        }
    }

    /// Clears the recorded kinds.
    pub(super) fn reset(&self) {
        self.0.store(0, Relaxed);
    }

    /// One line that lists the excluded kinds, if there are any. `words` is the description of the bound.
    pub(super) fn line(&self, words: &str) -> Option<String> {
        let bits = self.0.load(Relaxed);
        let kinds = KINDS.iter().enumerate().filter(|(at, _)| bits >> at & 1 == 1).map(|(_, kind)| *kind);
        let kinds: Vec<&str> = kinds.collect();
        (!kinds.is_empty())
            .then(|| format!("the bound `{words}` excludes steps of these kinds: {}", kinds.join(", ")))
    }
}
