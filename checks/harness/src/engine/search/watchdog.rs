//! Applies the limits of a search to work that its model does outside the search loop, such as building a local graph.
//!
//! The limits are thread-local, so that they also reach a world that is wrapped in a user's model.

use super::resources;
use crate::engine::options::Options;
use crate::verdict::Limit;
use std::cell::RefCell;
use std::time::Instant;

/// Memory use is measured once in this many polls.
const POLLS_PER_MEASUREMENT: u32 = 32;

struct Watched {
    options: Options,
    began: Instant,
    /// The resident set size from which growth is counted. Short work ends before it is measured.
    initial_bytes: Option<u64>,
    polls: u32,
    reached: Option<Limit>,
}

thread_local! {
    static WATCHED: RefCell<Option<Watched>> = const { RefCell::new(None) };
}

/// Watches this thread until it is dropped. It holds the limits of an enclosing search.
pub(crate) struct Watchdog(Option<Watched>);

impl Watchdog {
    /// Watches work for a search that `began` then, and that may know its `initial_bytes` of memory.
    pub(super) fn start(options: &Options, began: Instant, initial_bytes: Option<u64>) -> Watchdog {
        let watched = Watched { options: options.clone(), began, initial_bytes, polls: 0, reached: None };
        Watchdog(WATCHED.replace(Some(watched)))
    }

    /// Whether the work must stop. Call it every few dozen steps.
    pub(crate) fn poll() -> bool {
        WATCHED.with_borrow_mut(|watched| watched.as_mut().is_some_and(Watched::poll))
    }

    /// The limit that has stopped the work, if any.
    pub(super) fn finish(self) -> Option<Limit> {
        WATCHED.take().and_then(|watched| watched.reached)
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        WATCHED.set(self.0.take());
    }
}

impl Watched {
    fn poll(&mut self) -> bool {
        self.polls += 1;
        if self.reached.is_none() {
            self.reached = resources::overdue(&self.options, self.began);
        }

        if self.reached.is_none() && self.polls.is_multiple_of(POLLS_PER_MEASUREMENT) {
            let initial_bytes =
                *self.initial_bytes.get_or_insert_with(|| resources::resident_bytes().unwrap_or(0));
            self.reached = resources::full(&self.options.limits, initial_bytes);
        }
        self.reached.is_some()
    }
}
