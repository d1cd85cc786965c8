//! Lets a thread find out whether it gets the same results as another one.
//!
//! A world answers a known step from its cache, without running the code. While a [`Probe`] lives, the world also runs
//! the code, and reports a different result here. The probe is thread-local, so that it also reaches a world that is
//! wrapped in a user's model.

use std::cell::Cell;

thread_local! {
    /// Whether a step has differed; `None` without a probe.
    static HAS_DIFFERED: Cell<Option<bool>> = const { Cell::new(None) };
}

pub(crate) struct Probe(());

impl Probe {
    pub(crate) fn begin() -> Probe {
        HAS_DIFFERED.set(Some(false));
        Probe(())
    }

    #[inline]
    pub(crate) fn is_active() -> bool {
        HAS_DIFFERED.get().is_some()
    }

    pub(crate) fn note_difference() {
        HAS_DIFFERED.set(Some(true));
    }

    pub(crate) fn has_found_a_difference(&self) -> bool {
        HAS_DIFFERED.get() == Some(true)
    }
}

impl Drop for Probe {
    fn drop(&mut self) {
        HAS_DIFFERED.set(None);
    }
}
