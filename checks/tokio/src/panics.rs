//! Records the panics of tasks, which tokio swallows unless the task is joined.

use std::cell::{Cell, RefCell};
use std::panic::{PanicHookInfo, catch_unwind, set_hook, take_hook};
use std::path::Path;
use std::sync::{Mutex, Once};

thread_local! {
    static IS_RECORDING: Cell<bool> = const { Cell::new(false) };
    static FIRST: RefCell<Option<String>> = const { RefCell::new(None) };
}

/// From now on, a panic of this thread is recorded instead of printed.
pub(crate) fn record_on_this_thread() {
    static HOOK: Once = Once::new();
    HOOK.call_once(wrap_hook);
    IS_RECORDING.set(true);

    // If other code has replaced the hook, a task's panic would pass unseen. Only a panic can tell.
    let _ = catch_unwind(|| panic!("not a failure: quorate-tokio tests whether its panic hook was replaced"));
    if take().is_none() {
        wrap_hook();
    }
}

/// Like [`record_on_this_thread`], for a thread whose parent has just tested the hook.
#[cfg_attr(not(target_os = "linux"), allow(dead_code, reason = "only a simulation has such threads"))]
pub(crate) fn record_on_child_thread() {
    IS_RECORDING.set(true);
    // This registers the record's destructor, which therefore runs after those of later thread-local values.
    take();
}

/// The first panic since the last call. Later ones are usually its consequences.
pub(crate) fn take() -> Option<String> {
    FIRST.take()
}

fn wrap_hook() {
    static WRAPPING: Mutex<()> = Mutex::new(());
    let _guard = WRAPPING.lock();

    let usual = take_hook();
    set_hook(Box::new(move |panic| {
        if IS_RECORDING.get() {
            FIRST.set(take().or_else(|| Some(describe(panic))));
        } else {
            usual(panic);
        }
    }));
}

fn describe(panic: &PanicHookInfo<'_>) -> String {
    let message = panic.payload_as_str().unwrap_or("a panic without a message");
    let Some(location) = panic.location() else { return message.to_owned() };

    // The start of a dependency's path differs between machines, and a trace must not.
    let file = location.file();
    let start = file
        .rmatch_indices(['/', '\\'])
        .nth(2)
        .filter(|_| Path::new(file).is_absolute())
        .map_or(0, |(slash, _)| slash + 1);
    format!("{}:{}: {message}", &file[start..], location.line())
}
