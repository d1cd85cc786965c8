//! Catches panics of user code: models, claims, machines, `Debug` and `Serialize`.
//!
//! A panic there is a finding and never ends a run of checks. The first occurrence is reported by the usual panic hook.
//! Later occurrences, while a run is shortened or alternatives are tried, are silenced.

use std::any::Any;
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind, set_hook, take_hook};
use std::sync::Once;

thread_local! {
    static QUIET: Cell<bool> = const { Cell::new(false) };
    static PLACE: Cell<Option<String>> = const { Cell::new(None) };
}

/// Remembers where this thread panics. Only a hook is told that, so each of ours calls this.
pub(crate) fn note_place(panic: &PanicHookInfo<'_>) {
    let place = panic.location().map(|at| crate::user_code::source::place(at.file(), at.line()));
    // The panic may come from the destructor of another thread-local value.
    let _ = PLACE.try_with(|last| last.set(place));
}

/// The file and line of this thread's last panic.
pub(crate) fn take_place() -> Option<String> {
    PLACE.take()
}

/// Whether this thread is inside [`quietly`], so that the panic hook should print nothing.
pub(crate) fn is_quiet() -> bool {
    QUIET.get()
}

/// Calls `act`, and catches a panic.
///
/// # Errors
/// The message, if `act` panics.
pub(crate) fn caught<T>(act: impl FnOnce() -> T) -> Result<T, String> {
    call_once(act, catch)
}

/// Passes `act` to `guard`, which is compiled once for all closures.
#[inline]
fn call_once<T>(
    act: impl FnOnce() -> T,
    guard: fn(&mut dyn FnMut()) -> Result<(), String>,
) -> Result<T, String> {
    let mut act = Some(act);
    let mut result = None;
    guard(&mut || {
        if let Some(act) = act.take() {
            result = Some(act());
        }
    })?;
    Ok(result.expect("expected a call that has returned to have a result"))
}

fn catch(act: &mut dyn FnMut()) -> Result<(), String> {
    catch_unwind(AssertUnwindSafe(act)).map_err(|panic| panic_message(&*panic))
}

/// Like [`caught`], but the panic hook prints nothing.
///
/// # Errors
/// The message, if `act` panics.
pub(crate) fn quietly<T>(act: impl FnOnce() -> T) -> Result<T, String> {
    call_once(act, catch_quietly)
}

fn catch_quietly(act: &mut dyn FnMut()) -> Result<(), String> {
    let before = QUIET.replace(true);
    let seen = catch(act);
    QUIET.set(before);
    seen
}

/// Wraps the process's panic hook so that it prints nothing inside [`quietly`]. Tests need this wrapper,
/// because only `cli::main` installs the program's own hook.
pub(crate) fn hush() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| {
        let usual = take_hook();
        set_hook(Box::new(move |panic| {
            note_place(panic);
            if !is_quiet() {
                usual(panic);
            }
        }));
    });
}

/// The subject of a sentence about a panic: the production code if the check runs any, otherwise the model.
pub(crate) fn culprit(runs_code: bool) -> &'static str {
    if runs_code { "the code" } else { "the model" }
}

/// The message of a panic, if it has one.
pub(crate) fn panic_message(panic: &(dyn Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
    text.or_else(|| panic.downcast_ref::<String>().cloned())
        .unwrap_or_else(|| "a panic without a message".to_owned())
}
