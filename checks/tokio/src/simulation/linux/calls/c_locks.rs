//! Follows the mutexes of C code that the current thread holds.
//!
//! A thread that stopped with a static one, such as SQLite's global lock, would block all later users for real.
//! Allocators take such mutexes too, so nothing here allocates or enters the kernel.

use crate::simulation::linux::real::is_static;
use std::cell::Cell;

/// A thread's further mutexes are not followed.
const MAX_HELD: usize = 8;

thread_local! {
    /// Their addresses. A free entry is 0.
    static HELD: [Cell<usize>; MAX_HELD] = const { [const { Cell::new(0) }; MAX_HELD] };
}

pub(super) fn acquire(mutex: usize) {
    replace(0, mutex);
}

pub(super) fn release(mutex: usize) {
    replace(mutex, 0);
}

fn replace(old: usize, new: usize) {
    HELD.with(|held| {
        if let Some(entry) = held.iter().find(|entry| entry.get() == old) {
            entry.set(new);
        }
    });
}

pub(super) fn holds_any() -> bool {
    HELD.with(|held| held.iter().any(|entry| entry.get() != 0))
}

pub(super) fn holds_static() -> bool {
    HELD.with(|held| held.iter().any(|entry| entry.get() != 0 && is_static(entry.get())))
}
