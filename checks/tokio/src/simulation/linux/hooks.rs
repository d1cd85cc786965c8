//! Notices a host that takes the panic hook and keeps it, as one does that wants to pass panics on.
//!
//! Nothing calls or drops the hook then, and `take_hook` cannot look without hiding the panics of other threads for
//! a moment. So this finds the static of `std` that points to the hook, and reads it at each intercepted call. If
//! that static is not found, only the start of a run tests the hook.

#![allow(unsafe_code, reason = "reads a private static of `std`, and releases its lock for a stopped thread")]

use super::real::for_each_writable_segment;
use crate::panics::{self, INSTALLED};
use std::cell::Cell;
use std::ptr::with_exposed_provenance_mut;
use std::sync::atomic::{AtomicU32, AtomicUsize, Ordering::SeqCst};
use std::sync::{Once, OnceLock};
use std::thread::panicking;

const WORD: usize = size_of::<usize>();

/// The state of the lock around the hook while one thread is in the hook.
const ONE_READER: u32 = 1;

/// The address of the word that points to the current hook.
static SLOT: OnceLock<usize> = OnceLock::new();

thread_local! {
    /// Whether this thread has panicked under a hook of the checked program, and so may be inside it.
    static MAY_BE_IN_HOOK: Cell<bool> = const { Cell::new(false) };
}

fn word(address: usize) -> usize {
    // SAFETY: the address is aligned, and in a writable segment of the program.
    unsafe { AtomicUsize::from_ptr(with_exposed_provenance_mut(address)) }.load(SeqCst)
}

/// Looks for the one static that points to our hook, which must be installed.
fn find_slot() {
    let mut found = Vec::new();
    for_each_writable_segment(&mut |segment| {
        let words = (segment.start.next_multiple_of(WORD)..segment.end / WORD * WORD).step_by(WORD);
        let is_slot = |address: &usize| {
            *address != INSTALLED.as_ptr().addr() && word(*address) == INSTALLED.load(SeqCst)
        };
        found.extend(words.filter(is_slot));
    });
    if let [slot] = found[..] {
        let _ = SLOT.set(slot);
    }
}

fn is_replaced() -> bool {
    SLOT.get().is_some_and(|slot| word(*slot) != INSTALLED.load(SeqCst))
}

/// Records the panics of the first thread of a run. The test may have set a hook since the last run.
pub(super) fn begin_run() {
    static SEARCH: Once = Once::new();
    if SLOT.get().is_none() {
        panics::record_on_this_thread();
        return SEARCH.call_once(find_slot);
    }
    if is_replaced() {
        panics::wrap_hook();
    }
    panics::record_on_child_thread();
}

/// Removes a hook that the checked program has set. Returns whether there was one, which may have hidden a panic.
pub(super) fn restore() -> bool {
    if !is_replaced() || !panics::is_recording() {
        return false;
    }
    if panicking() {
        // Rust lets only another thread set the hook now.
        MAY_BE_IN_HOOK.set(true);
        panics::record_unseen();
    } else {
        panics::restore_hook();
    }
    true
}

/// Calls `wait`, which may never return. A thread that stopped inside a hook, as by `exit`, would keep the lock of
/// that static, and nobody could set a hook again.
pub(super) fn without_lock(wait: impl FnOnce()) {
    let slot = SLOT.get().filter(|_| MAY_BE_IN_HOOK.get() && panicking());
    // SAFETY: the two words of the lock precede its value, and the first is its state.
    let state = slot.map(|slot| unsafe { AtomicU32::from_ptr(with_exposed_provenance_mut(slot - WORD)) });
    let released = state.filter(|state| state.compare_exchange(ONE_READER, 0, SeqCst, SeqCst).is_ok());
    wait();
    if let Some(state) = released {
        state.fetch_add(ONE_READER, SeqCst);
    }
}
