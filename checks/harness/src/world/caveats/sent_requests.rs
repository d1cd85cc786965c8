//! Counts the scripted requests that were sent, in order to report any that never are. Such a request would
//! silently reduce the coverage of a search.

use std::sync::atomic::{AtomicU16, Ordering::Relaxed};

/// The maximum number of requests sent in any one run since the search or the random runs began.
#[derive(Default)]
pub(crate) struct SentRequests(AtomicU16);

impl SentRequests {
    /// Records that some run has sent `count` requests.
    pub(crate) fn note(&self, count: u16) {
        if self.0.load(Relaxed) < count {
            self.0.fetch_max(count, Relaxed);
            crate::distributed::note_evidence();
        }
    }

    /// The greatest number of requests that any run has sent so far.
    pub(crate) fn count(&self) -> usize {
        usize::from(self.0.load(Relaxed))
    }

    /// Resets the count to 0.
    pub(crate) fn reset(&self) {
        self.0.store(0, Relaxed);
    }
}
