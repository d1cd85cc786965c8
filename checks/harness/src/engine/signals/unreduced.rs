//! Tells a world to prepare a search without its reductions.
//!
//! A reduction changes which steps lead to another state, and so which of them are deviations. The request is
//! thread-local, so that it also reaches a world that is wrapped in a user's model.

use std::cell::Cell;

thread_local! {
    static IS_REQUESTED: Cell<bool> = const { Cell::new(false) };
}

/// Makes the request until it is dropped. It holds whether one was made already.
pub(crate) struct Unreduced(bool);

impl Unreduced {
    pub(crate) fn request() -> Self {
        Unreduced(IS_REQUESTED.replace(true))
    }

    pub(crate) fn is_requested() -> bool {
        IS_REQUESTED.get()
    }
}

impl Drop for Unreduced {
    fn drop(&mut self) {
        IS_REQUESTED.set(self.0);
    }
}
