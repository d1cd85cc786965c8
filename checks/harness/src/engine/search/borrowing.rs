//! Decides whether the search of a test may use threads other than the test's own.
//!
//! A test may rely on its thread, as with a mock clock or the switch of a defect in a thread-local. So the search first
//! repeats its sampled steps on a borrowed thread, and starts again alone if one of them differs. A failure that was found
//! with borrowed threads is confirmed by a search on the test's thread.

use crate::engine::options::Options;
use crate::threads::{Sharing, ThreadBudget, at_once};
use std::cell::Cell;
use std::sync::{Arc, OnceLock};
use std::time::Instant;

/// The line of a result whose search had to stay on its thread.
pub(super) const STAYED: &str = "searched on one thread, because a step gave another result on a second one";

thread_local! {
    /// Whether a search that this thread has started has used another thread.
    static HAS_BORROWED: Cell<bool> = const { Cell::new(false) };
}

/// What one search knows about other threads, over all of its attempts.
pub(crate) struct Borrowing {
    sharing: Sharing,
    started: Instant,
    /// Whether the sampled steps gave the same results on another thread; unset until they are repeated.
    is_alike: OnceLock<bool>,
}

impl Borrowing {
    /// `None` unless `options` are those of a test.
    pub(super) fn of(options: &Options) -> Option<Borrowing> {
        let sharing = options.crew.as_ref()?.sharing?;
        Some(Borrowing { sharing, started: Instant::now(), is_alike: OnceLock::new() })
    }

    pub(super) fn threads(&self) -> usize {
        self.sharing.threads
    }

    pub(super) fn is_due(&self) -> bool {
        self.started.elapsed() >= self.sharing.patience
    }

    /// Whether other threads may take steps. The first call decides that, by running `agrees` on another thread.
    pub(super) fn allows(&self, agrees: &(dyn Fn() -> bool + Sync)) -> bool {
        *self.is_alike.get_or_init(|| {
            let mut is_alike = false;
            at_once(None, vec![Box::new(|| is_alike = agrees())]);
            HAS_BORROWED.set(HAS_BORROWED.get() || is_alike);
            is_alike
        })
    }

    pub(super) fn is_refused(&self) -> bool {
        self.is_alike.get() == Some(&false)
    }
}

/// Calls `search` with the idle threads of `budget`. If it has borrowed one and `has_failed`, calls it again without them.
/// Also returns whether the result rests on a borrowed thread.
pub(crate) fn confirmed<T>(
    budget: &Arc<ThreadBudget>,
    search: impl Fn(Option<Arc<ThreadBudget>>) -> T,
    has_failed: impl Fn(&T) -> bool,
) -> (T, bool) {
    let _thread = budget.occupy();
    HAS_BORROWED.set(false);

    let result = search(Some(Arc::clone(budget)));
    let has_borrowed = HAS_BORROWED.get();
    if has_borrowed && has_failed(&result) { (search(None), false) } else { (result, has_borrowed) }
}

#[cfg(test)]
mod tests;
