//! The number of equal messages beyond which a search merges them. `step/equal_messages.rs` explains how.

use quorate_spec::Reduction;
use quorate_spec::Remarks;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};

/// By how much each attempt at a search raises the first threshold.
const RAISES: [usize; 4] = [0, 1, 2, 4];

#[derive(Default)]
pub(crate) struct Merging {
    /// The number of copies that the running search counts exactly; 0 if nothing is merged.
    threshold: AtomicUsize,
    /// An index into [`RAISES`].
    attempt: AtomicUsize,
    /// Whether a claim, a bound or a client has read a network with merged messages. It may have counted them.
    pub(crate) was_read: Arc<AtomicBool>,
}

impl Merging {
    /// Counts `copies` exactly in the first attempt at a search, and more in later ones.
    pub(crate) fn turn_on(&self, copies: usize) {
        self.threshold.store(copies + RAISES[self.attempt.load(Relaxed)], Relaxed);
    }

    pub(crate) fn turn_off(&self) {
        self.threshold.store(0, Relaxed);
    }

    #[inline]
    pub(crate) fn threshold(&self) -> Option<usize> {
        Some(self.threshold.load(Relaxed)).filter(|copies| *copies > 0)
    }

    /// Whether the search must restart without merging, because user code may have counted merged copies.
    pub(crate) fn is_void(&self) -> bool {
        self.threshold().is_some() && self.was_read.load(Relaxed)
    }

    /// Raises the threshold of the next search, unless it is at its maximum.
    pub(crate) fn sharpen(&self) -> bool {
        let next = |attempt| Some(attempt + 1).filter(|next| *next < RAISES.len());
        self.attempt.try_update(Relaxed, Relaxed, next).is_ok()
    }

    /// Turns merging off. Notes in `remarks` the threshold, or why merging was given up, and whether to search again.
    pub(crate) fn end(&self, remarks: &mut Remarks) {
        remarks.again |= self.is_void();
        if let Some(threshold) = self.threshold() {
            remarks.reductions.push(Reduction::MergedMessages(threshold + 1));
        } else if self.was_read.load(Relaxed) {
            let line =
                "retries may pile up without end, because a claim, a bound or a client reads the network";
            remarks.advice.push(line.to_owned());
        }
        self.turn_off();
    }
}
