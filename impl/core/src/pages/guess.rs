//! Searches in two maps at once.
//!
//! In a large map a search waits for memory at each stage: for the marks of a page, and then for the entry. A processor can wait for
//! many places at a time, if it is told them together.

use super::{Cursor, Key, Pages};
use std::hint::black_box;

/// The spot at which a key probably is. No entry was opened for it.
#[derive(Clone, Copy)]
pub(crate) struct Guess(Cursor);

/// A guess for a key in each of two maps.
pub(crate) fn guess_both<A: Key, B: Key, V, W>(
    (one, a): (&Pages<A, V>, &A),
    (other, b): (&Pages<B, W>, &B),
) -> (Guess, Guess) {
    let (first, second) = (one.firsts.nearest(a), other.firsts.nearest(b));
    let (one, other) = (one.pages.get(first), other.pages.get(second));
    black_box((one.map(|page| page.0.touch()), other.map(|page| page.0.touch())));
    (
        Guess(Cursor { page: first, place: one.and_then(|page| page.0.guess(a)) }),
        Guess(Cursor { page: second, place: other.and_then(|page| page.0.guess(b)) }),
    )
}

impl Guess {
    /// The spot from which [`Pages::seek_after`] tries this guess first.
    pub(crate) fn before(self) -> Cursor {
        Cursor { place: self.0.place.and_then(|place| place.checked_sub(1)), ..self.0 }
    }
}

impl<K: Key, V> Pages<K, V> {
    /// Starts to load up to `count` entries from a guess on. `read` names the fields that will be needed.
    #[inline]
    pub(crate) fn touch<T>(
        &self,
        Guess(Cursor { page, place }): Guess,
        count: usize,
        read: impl Fn(&K, &V) -> T,
    ) {
        let entries = self.pages.get(page).zip(place).and_then(|(page, place)| page.0.entries.get(place..));
        for (key, value) in entries.unwrap_or_default().iter().take(count) {
            black_box(read(key, value));
        }
    }
}
