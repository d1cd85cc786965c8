//! The test that a trace comes from. Each trace that a test writes records it.

use super::format::Trace;
use std::cell::RefCell;

/// The keys in [`Harness::extra`](super::Harness::extra) of the two parts of an [`Origin`].
pub(super) const COMMAND: &str = "live_command";
pub(super) const TEST: &str = "test";

thread_local! {
    static CURRENT: RefCell<Origin> = RefCell::default();
}

#[derive(Clone, Default)]
pub(crate) struct Origin {
    /// The command that opens the trace with its model.
    pub(crate) command: Option<String>,
    /// The function that builds the model, and how many other checks it runs first.
    pub(crate) test: Option<(String, usize)>,
}

impl Origin {
    /// Calls `run`. The traces that it saves on this thread have this origin.
    pub(crate) fn during<T>(self, run: impl FnOnce() -> T) -> T {
        CURRENT.set(self);
        let result = run();
        CURRENT.take();
        result
    }

    pub(crate) fn current() -> Origin {
        CURRENT.with_borrow(Clone::clone)
    }

    pub(crate) fn of(trace: &Trace) -> Origin {
        let part = |key| trace.harness.as_ref()?.extra.get(key).cloned();
        Origin {
            command: part(COMMAND).and_then(|command| serde_json::from_value(command).ok()),
            test: part(TEST).and_then(|test| serde_json::from_value(test).ok()),
        }
    }

    pub(crate) fn add_to(self, trace: &mut Trace) {
        let Some(harness) = &mut trace.harness else { return };
        harness.extra.extend(self.command.map(|command| (COMMAND.to_owned(), command.into())));
        harness.extra.extend(self.test.map(|test| (TEST.to_owned(), serde_json::json!(test))));
    }
}
