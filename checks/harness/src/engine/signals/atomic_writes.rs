//! Lets a thread treat a world that has the default slow disk as the same world with atomic writes.

use quorate_spec::{Kind, Spec};
use std::cell::Cell;

/// The kind of step in which a disk syncs.
pub(crate) const SYNC: Kind = Kind("sync");

thread_local! {
    static ARE_ASSUMED: Cell<bool> = const { Cell::new(false) };
}

/// Replaces the default slow disk by atomic writes, until it is dropped. It affects only this thread, because others
/// may use the same model.
pub(crate) struct AtomicWrites {
    were_assumed: bool,
}

impl AtomicWrites {
    pub(crate) fn assume() -> Self {
        AtomicWrites { were_assumed: ARE_ASSUMED.replace(true) }
    }

    pub(crate) fn are_assumed() -> bool {
        ARE_ASSUMED.get()
    }
}

impl Drop for AtomicWrites {
    fn drop(&mut self) {
        ARE_ASSUMED.set(self.were_assumed);
    }
}

/// The declared kinds of step that a check need not take. Code that never writes has nothing to sync.
pub(crate) fn optional_kinds<M: Spec>(model: &M) -> &'static [Kind] {
    if model.hooks().has_default_slow_disk() { &[SYNC] } else { &[] }
}
