//! The command that opens the running test's models in the explorer. Each trace that the test writes records it.

use super::format::Trace;
use std::cell::RefCell;

/// Its key in [`Harness::extra`](super::Harness::extra).
pub(super) const KEY: &str = "live_command";

thread_local! {
    static COMMAND: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// Calls `run`. The traces that it saves on this thread name `command`.
pub(crate) fn recording<T>(command: Option<String>, run: impl FnOnce() -> T) -> T {
    COMMAND.set(command);
    let result = run();
    COMMAND.take();
    result
}

/// The command that this thread is recording.
pub(crate) fn current() -> Option<String> {
    COMMAND.with_borrow(Clone::clone)
}

/// Adds a command to `trace`.
pub(crate) fn add(trace: &mut Trace, command: Option<String>) {
    if let Some((harness, command)) = trace.harness.as_mut().zip(command) {
        harness.extra.insert(KEY.to_owned(), command.into());
    }
}

/// The command that `trace` names.
pub(crate) fn of(trace: &Trace) -> Option<&str> {
    trace.harness.as_ref()?.extra.get(KEY)?.as_str()
}
