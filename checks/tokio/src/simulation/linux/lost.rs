//! Remembers where the stopped threads of earlier runs wait. A wake at such an address is work for a global pool.

use super::real::{is_static, word_at};
use crate::simulation::features::StoppedThread;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

/// The values of the words on which a parked thread waits, in `std` and in parking_lot.
const PARKED: u32 = u32::MAX;
pub(super) const PARKED_IN_LOT: u32 = 1;

struct Waiter {
    /// The value of the word when the wait began.
    value: u32,
    thread: StoppedThread,
}

static WAITERS: Mutex<BTreeMap<usize, Waiter>> = Mutex::new(BTreeMap::new());

pub(super) fn remember(address: usize, value: u32, thread: StoppedThread) {
    let has_answered = thread.has_answered;
    let mut waiters = WAITERS.lock().unwrap_or_else(PoisonError::into_inner);
    let waiter = waiters.entry(address).or_insert(Waiter { value, thread });
    waiter.value = waiter.value.max(value);
    waiter.thread.has_answered |= has_answered;
}

/// The thread of an earlier run that a wake at `address` is meant for. Each is reported once.
pub(super) fn take(address: usize) -> Option<StoppedThread> {
    let waiter = WAITERS.lock().unwrap_or_else(PoisonError::into_inner).remove(&address)?;

    // A scoped thread may wait in its host's closure, whose memory is freed and used again. So the word must continue
    // the earlier one: a `Condvar` counts its notifications, and a new one would begin at 1.
    let is_same_word = match waiter.value {
        0 => false,
        PARKED => true,
        PARKED_IN_LOT => word_at(address) != PARKED_IN_LOT,
        earlier => word_at(address) > earlier,
    };
    (is_same_word || is_static(address)).then_some(waiter.thread)
}
