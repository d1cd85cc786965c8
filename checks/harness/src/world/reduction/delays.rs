//! Whether a search omits delays, and which kinds it has omitted. `step/omitted_delays.rs` explains the reduction.

use quorate_spec::Reduction;
use quorate_spec::{Kind, Remarks};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

#[derive(Clone, Copy)]
pub(crate) enum Delay {
    IgnoredDelivery,
    Loss,
}

/// The kind of step of each [`Delay`].
const KINDS: [Kind; 2] = [Kind("deliver"), Kind("drop")];

#[derive(Default)]
pub(crate) struct Delays {
    /// Whether the next search may omit them.
    is_permitted: AtomicBool,
    are_omitted: AtomicBool,
    /// Whether user code can tell that they are omitted. Later searches of this world then take them.
    are_noticed: AtomicBool,
    /// For each [`Delay`], whether the running search has omitted an enabled step.
    was_enabled: [AtomicBool; 2],
}

impl Delays {
    pub(crate) fn permit(&self) {
        self.is_permitted.store(true, Relaxed);
    }

    /// Begins a search, which uses up the permission.
    pub(crate) fn begin(&self, is_reduced: bool) {
        let is_permitted = self.is_permitted.swap(false, Relaxed);
        self.are_omitted.store(is_permitted && is_reduced && !self.are_noticed(), Relaxed);
    }

    #[inline]
    pub(crate) fn are_omitted(&self) -> bool {
        self.are_omitted.load(Relaxed)
    }

    #[inline]
    pub(crate) fn are_noticed(&self) -> bool {
        self.are_noticed.load(Relaxed)
    }

    pub(crate) fn notice(&self) {
        self.are_noticed.store(true, Relaxed);
    }

    #[inline]
    pub(crate) fn was_enabled(&self, delay: Delay) -> bool {
        self.was_enabled[delay as usize].load(Relaxed)
    }

    pub(crate) fn note_enabled(&self, delay: Delay) {
        self.was_enabled[delay as usize].store(true, Relaxed);
        crate::distributed::note_evidence();
    }

    /// Ends a search, and names the reduction in `remarks` if it has omitted a step.
    pub(crate) fn end(&self, remarks: &mut Remarks) {
        self.are_omitted.store(false, Relaxed);

        let mut kinds = Vec::new();
        for (kind, was_enabled) in KINDS.into_iter().zip(&self.was_enabled) {
            if was_enabled.swap(false, Relaxed) {
                kinds.push(kind);
            }
        }
        if !kinds.is_empty() {
            remarks.reductions.push(Reduction::Delays(kinds));
        }
    }
}
