//! A value that one thread replaces while others use it.

use super::Discipline;
use crate::sync::{Arc, AtomicU64, Mutex, Ordering};
use std::marker::PhantomData;

const UNPOISONED: &str = "no thread panics while it holds the lock";

/// The newest value, and its version.
#[derive(Debug)]
pub(super) struct Board<T, D> {
    version: AtomicU64,
    slot: Mutex<Arc<T>>,
    of: PhantomData<D>,
}

/// The value that a reader uses, and the version at which it took it.
#[derive(Clone, Debug)]
pub(super) struct Held<T> {
    pub(super) value: Arc<T>,
    version: u64,
}

impl<T, D: Discipline> Board<T, D> {
    pub(super) fn new(value: T) -> Self {
        Board { version: AtomicU64::new(0), slot: Mutex::new(Arc::new(value)), of: PhantomData }
    }

    /// Replaces the value. The version follows, so that whoever sees it also finds the value.
    pub(super) fn publish(&self, value: T) {
        let announce = || self.version.fetch_add(1, Ordering::Release);
        if !D::SWAPS_FIRST {
            announce();
        }
        let old = std::mem::replace(&mut *self.slot.lock().expect(UNPOISONED), Arc::new(value));
        if D::SWAPS_FIRST {
            announce();
        }
        // This may free a large snapshot, and nobody should wait for that.
        drop(old);
    }

    /// The newest value.
    #[cold]
    pub(super) fn hold(&self) -> Held<T> {
        let version = self.version.load(Ordering::Acquire);
        Held { value: Arc::clone(&self.slot.lock().expect(UNPOISONED)), version }
    }

    /// Takes the newest value if the version has moved. Returns whether it has.
    #[inline]
    pub(super) fn refresh(&self, held: &mut Held<T>) -> bool {
        let is_old = self.version.load(Ordering::Acquire) != held.version;
        if is_old {
            *held = self.hold();
        }
        is_old
    }
}
