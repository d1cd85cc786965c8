//! Converts panics of foreign code into findings.

use crate::user_code::guard::{note_place, take_place};
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind, set_hook, take_hook};
use std::sync::Once;

thread_local! {
    static CATCHING: Cell<bool> = const { Cell::new(false) };
}

/// Runs foreign code. A panic is returned as its location and message, and is not printed.
///
/// After a panic, the data that the code was changing may be inconsistent: do not use it any more.
///
/// The first call wraps the process's panic hook. Panics outside of this function still reach the old hook.
///
/// # Errors
/// If the code panics, for example ``raft-0.7.0/src/raft.rs:944: called `Option::unwrap()` on a `None`
/// value``.
pub fn caught<T>(run: impl FnOnce() -> T) -> Result<T, String> {
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let usual = take_hook();
        set_hook(Box::new(move |panic| {
            if CATCHING.get() {
                note_place(panic);
            } else {
                usual(panic);
            }
        }));
    });
    let before = CATCHING.replace(true);
    let result = catch_unwind(AssertUnwindSafe(run));
    CATCHING.set(before);
    result.map_err(|panic| {
        let text = panic.downcast_ref::<String>().map(String::as_str);
        let text =
            text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("a panic without a message");
        let origin = take_place().unwrap_or_else(|| "unknown location".to_owned());
        format!("{origin}: {text}")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_returns_its_message_and_location() {
        assert_eq!(caught(|| 3), Ok(3));
        let message = caught(|| panic!("index {} is not there", 7)).map(|()| 0).unwrap_err();
        assert!(message.ends_with(": index 7 is not there"), "{message}");
        assert!(message.contains("caught.rs:"), "{message}");
    }
}
