//! Tells a run that a thread outside it has released a lock.
//!
//! The word of a lock cannot tell: it has the same value again as soon as the next waiter has taken over.

use std::sync::atomic::{AtomicUsize, Ordering::SeqCst};

/// The values of a slot that holds no address. A futex is aligned, so it has neither.
const FREE: usize = 0;
const WOKEN: usize = 1;

/// A run needs one slot at a time. They take no lock, because an allocator may wake a thread.
static SLOTS: [AtomicUsize; 256] = [const { AtomicUsize::new(FREE) }; 256];

/// Notices the wakes of one futex until it is dropped, or none if no slot was free.
pub(super) struct Watch(Option<&'static AtomicUsize>);

impl Watch {
    pub(super) fn new(address: usize) -> Watch {
        Watch(SLOTS.iter().find(|slot| slot.compare_exchange(FREE, address, SeqCst, SeqCst).is_ok()))
    }

    pub(super) fn has_seen_wake(&self) -> bool {
        self.0.is_some_and(|slot| slot.load(SeqCst) == WOKEN)
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        if let Some(slot) = self.0 {
            slot.store(FREE, SeqCst);
        }
    }
}

/// Must see each real call of `futex`.
pub(super) fn observe(address: usize, operation: i32) {
    let is_wake = matches!(operation & libc::FUTEX_CMD_MASK, libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET);
    if !is_wake || address == FREE {
        return;
    }

    for slot in SLOTS.iter().filter(|slot| slot.load(SeqCst) == address) {
        let _ = slot.compare_exchange(address, WOKEN, SeqCst, SeqCst);
    }
}
