//! Marks the steps that a model must see in order to judge a whole check.

use std::cell::Cell;

thread_local! {
    static IS_NOTED: Cell<bool> = const { Cell::new(false) };
}

/// Says that the current step is the first to show something that `after_search` will look for.
///
/// Each process of a distributed search has its own copy of the model, and takes only some of the steps. The
/// coordinator repeats the marked steps, so that its copy does not miss them. In one process this has no effect.
#[cold]
pub fn note_evidence() {
    IS_NOTED.set(true);
}

/// Whether this thread has called [`note_evidence`] since the last call of this function.
#[inline]
pub(crate) fn take_evidence() -> bool {
    IS_NOTED.replace(false)
}
