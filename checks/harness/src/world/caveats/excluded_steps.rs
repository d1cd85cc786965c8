//! Records the kinds of steps that a custom bound excludes. A bound can hide a bug, so the result lists them.

use quorate_spec::Kind;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};

/// Every kind of event in a world.
const KINDS: [&str; 18] = [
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
    "tick",
    "copy-disk",
    "clone",
];

/// The kinds of steps that the custom bound has excluded so far, as a bit set over [`KINDS`].
#[derive(Default)]
pub(crate) struct ExcludedKinds(AtomicU32);

impl ExcludedKinds {
    /// Records that the scope's custom bound excluded a step of this kind. [`KINDS`] lists every
    /// kind that a world has, so the lookup succeeds.
    pub(crate) fn note(&self, kind: Kind) {
        let Some(index) = KINDS.iter().position(|known| *known == kind.0) else { return };
        let bit = 1 << index;
        // Only the first step of a kind writes, which spares the threads a contended cache line.
        if self.0.load(Relaxed) & bit == 0 {
            self.0.fetch_or(bit, Relaxed);
            // In a distributed search, this makes the coordinator repeat the step, so that its
            // report lists the kind too.
            crate::distributed::note_evidence();
        }
    }

    /// Clears the recorded kinds.
    pub(crate) fn reset(&self) {
        self.0.store(0, Relaxed);
    }

    /// One line that lists the excluded kinds, if there are any. `description` is the description of the bound.
    pub(crate) fn line(&self, description: &str) -> Option<String> {
        let bits = self.0.load(Relaxed);
        if bits == 0 {
            return None;
        }

        let mut kinds = Vec::new();
        for (index, kind) in KINDS.iter().enumerate() {
            if bits & (1 << index) != 0 {
                kinds.push(*kind);
            }
        }
        Some(format!("the bound `{description}` excludes steps of these kinds: {}", kinds.join(", ")))
    }
}
