//! Keeps a process from waking a thread that waits for another process's copy of a parking_lot lock.
//!
//! parking_lot queues all waiters in one table, with the lock's address as their key. That table stays
//! shared, because hosts may share a channel. So a waiter gets another key while its statics are swapped out.
//! A program may have several versions of the crate, and none has a function for this. But each keeps the key
//! beside the futex, in thread-local storage.

use crate::simulation::linux::real::thread_local_block;
use std::ops::Range;
use std::ptr::with_exposed_provenance_mut;

/// The key is at most this many bytes from the futex.
const MAX_DISTANCE: usize = 128;

const WORD: usize = size_of::<usize>();

/// The table hashes a key by the top bits of its product with the golden ratio. This is the inverse of that
/// factor, so adding it leaves a waiter in its bucket, even if the table grows.
const DISGUISE: usize = 0xF1DE_83E1_9937_733D;
const _: () = assert!(DISGUISE.wrapping_mul(0x9E37_79B9_7F4A_7C15) == 1);

/// A thread that waits on a futex in its own thread-local storage.
pub(super) struct Parked {
    pub(super) futex: usize,
    /// The addresses at which the key may be.
    candidates: Range<usize>,
    /// The address and the value of each word that is disguised.
    hidden: Vec<(usize, usize)>,
}

impl Parked {
    /// `None` unless the futex is in the caller's thread-local storage.
    pub(super) fn at(futex: usize) -> Option<Parked> {
        let block = thread_local_block(futex)?;
        let start = block.start.max(futex - MAX_DISTANCE).next_multiple_of(WORD);
        let end = block.end.min(futex + MAX_DISTANCE) / WORD * WORD;
        Some(Parked { futex, candidates: start..end, hidden: Vec::new() })
    }

    /// Disguises each word that points into a swapped static. If one is not the key, no other process may use
    /// it anyway.
    pub(super) fn hide(&mut self, is_swapped: fn(usize) -> bool) {
        for address in self.candidates.clone().step_by(WORD) {
            let word = with_exposed_provenance_mut::<usize>(address);
            // SAFETY: the word is aligned. Its thread is asleep, and continues only after `reveal`.
            unsafe {
                let value = word.read_volatile();
                if is_swapped(value) {
                    word.write_volatile(value.wrapping_add(DISGUISE));
                    self.hidden.push((address, value));
                }
            }
        }
    }

    pub(super) fn reveal(&mut self) {
        for (address, value) in self.hidden.drain(..) {
            // SAFETY: the thread is still asleep.
            unsafe { with_exposed_provenance_mut::<usize>(address).write_volatile(value) };
        }
    }
}
