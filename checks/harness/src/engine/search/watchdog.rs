//! Applies the limits of a search to work that its model does outside the search loop, such as building a local graph.
//!
//! The limits are thread-local, so that they also reach a world that is wrapped in a user's model.

use super::resources::{self, Began};
use crate::engine::options::Options;
use crate::verdict::Limit;
use std::cell::RefCell;

/// Memory use is measured once in this many polls.
const POLLS_PER_MEASUREMENT: u32 = 32;

struct Watched {
    options: Options,
    began: Began,
    polls: u32,
    reached: Option<Limit>,
}

thread_local! {
    static WATCHED: RefCell<Option<Watched>> = const { RefCell::new(None) };
}

/// Watches this thread until it is dropped. It holds the limits of an enclosing search.
pub(crate) struct Watchdog(Option<Watched>);

impl Watchdog {
    /// Watches work for a search that `began` then.
    pub(super) fn start(options: &Options, began: Began) -> Watchdog {
        let watched = Watched { options: options.clone(), began, polls: 0, reached: None };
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
            self.reached = resources::full(&self.options.limits, self.began.bytes);
        }
        self.reached.is_some()
    }
}
