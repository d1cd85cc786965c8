//! A snapshot cell: one thread replaces the value while others read it.

use crate::sync::{Arc, AtomicU64, Defect, Mutex, Ordering, is_planted};

const UNPOISONED: &str = "no thread panics while it holds the lock";

/// The newest value with a version counter, so that readers take the lock only after a change.
#[derive(Debug)]
pub(super) struct SnapshotCell<T> {
    version: AtomicU64,
    slot: Mutex<Arc<T>>,
}

/// A reader's cached reference to the value, and the version at which it was read.
#[derive(Clone, Debug)]
pub(super) struct Held<T> {
    pub(super) value: Arc<T>,
    version: u64,
}

impl<T> SnapshotCell<T> {
    pub(super) fn new(value: T) -> Self {
        SnapshotCell { version: AtomicU64::new(0), slot: Mutex::new(Arc::new(value)) }
    }

    /// Replaces the value, then increments the version. So a reader that sees the new version also sees the new value.
    pub(super) fn publish(&self, value: T) {
        let announce = || self.version.fetch_add(1, Ordering::Release);
        if is_planted(Defect::AnnouncesFirst) {
            announce();
        }

        let old = std::mem::replace(&mut *self.slot.lock().expect(UNPOISONED), Arc::new(value));
        if !is_planted(Defect::AnnouncesFirst) {
            announce();
        }

        // The old value is dropped outside the lock, because freeing a large snapshot takes time.
        drop(old);
    }

    /// A reference to the newest value, with its version.
    #[cold]
    pub(super) fn hold(&self) -> Held<T> {
        let version = self.version.load(Ordering::Acquire);
        Held { value: Arc::clone(&self.slot.lock().expect(UNPOISONED)), version }
    }

    /// Updates `held` to the newest value if the version has changed. Returns whether `held` was updated.
    #[inline]
    pub(super) fn refresh(&self, held: &mut Held<T>) -> bool {
        let is_old = self.version.load(Ordering::Acquire) != held.version;
        if is_old {
            *held = self.hold();
        }
        is_old
    }
}
