//! Tells a model checker which line of source makes each effect.
//!
//! The place is not stored in the effect, so it changes neither the size nor the equality of anything. While no thread
//! watches, an effect costs one load and one branch.

use std::cell::Cell;
use std::fmt::Arguments;
use std::panic::Location;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

/// Receives the name of the method of `Effects`, its arguments as text, and the place of the call.
pub(crate) type Watcher = fn(&'static str, Arguments<'_>, &'static Location<'static>);

/// The number of running calls of [`watch_effects`], on all threads. It is cheaper to read than a thread-local value.
/// A thread sees its own increment, and needs no other, so no ordering is required.
static WATCHERS: AtomicUsize = AtomicUsize::new(0);

thread_local! {
    static WATCHER: Cell<Option<Watcher>> = const { Cell::new(None) };
}

/// Calls `act`, and reports each effect that a machine makes meanwhile on this thread to `watcher`.
#[doc(hidden)]
pub fn watch_effects(watcher: Watcher, act: &mut dyn FnMut()) {
    WATCHERS.fetch_add(1, Relaxed);
    let _watching = Watching { outer: WATCHER.replace(Some(watcher)) };
    act();
}

/// Ends a watch, also after a panic.
struct Watching {
    outer: Option<Watcher>,
}

impl Drop for Watching {
    fn drop(&mut self) {
        WATCHER.set(self.outer);
        WATCHERS.fetch_sub(1, Relaxed);
    }
}

/// Whether any thread watches.
#[inline(always)]
pub(crate) fn is_watched() -> bool {
    WATCHERS.load(Relaxed) != 0
}

/// The watcher of this thread.
pub(crate) fn watcher() -> Option<Watcher> {
    WATCHER.get()
}
