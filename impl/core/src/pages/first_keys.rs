//! The page index: the first key of each page.

use super::{Key, Page};
use std::ops::Range;

/// The first key of each page, by ascending key.
#[derive(Clone)]
pub(super) struct FirstKeys<K> {
    keys: Vec<K>,
    /// The integer [prefix](Key::head) of each key. A search compares these first, and whole keys only on a tie.
    heads: Vec<u128>,
}

impl<K> Default for FirstKeys<K> {
    fn default() -> Self {
        FirstKeys { keys: Vec::new(), heads: Vec::new() }
    }
}

impl<K> FirstKeys<K> {
    pub(super) fn keys(&self) -> &[K] {
        &self.keys
    }
}

impl<K: Key> FirstKeys<K> {
    pub(super) fn of<V>(pages: &[Page<K, V>]) -> Self
    where
        K: Clone,
    {
        let keys: Vec<K> =
            pages.iter().filter_map(|page| page.0.entries.first()).map(|(key, _)| key.clone()).collect();
        FirstKeys { heads: keys.iter().map(Key::head).collect(), keys }
    }

    /// The index of the page that holds a key, or would hold it.
    pub(super) fn nearest(&self, key: &K) -> usize {
        let tied = self.with_head(key.head());
        let after = tied.start + self.keys[tied].partition_point(|first| first <= key);
        debug_assert_eq!(
            after,
            self.keys.partition_point(|first| first <= key),
            "`Key::head` must preserve the order of keys"
        );
        after.saturating_sub(1)
    }

    /// The indices of the first keys that have this prefix. Earlier keys are less than any key with it, and later
    /// ones greater.
    #[inline]
    pub(super) fn with_head(&self, head: u128) -> Range<usize> {
        let low = count_below(&self.heads, head);
        let is_shared = self.heads.get(low) == Some(&head);
        let high =
            if is_shared { low + self.heads[low..].partition_point(|other| *other == head) } else { low };
        low..high
    }

    pub(super) fn set(&mut self, page: usize, key: K) {
        self.heads[page] = key.head();
        self.keys[page] = key;
    }

    pub(super) fn push(&mut self, key: K) {
        self.heads.push(key.head());
        self.keys.push(key);
    }

    pub(super) fn remove(&mut self, page: usize) {
        self.heads.remove(page);
        self.keys.remove(page);
    }

    /// Updates the index after `page` was split. `parts` holds the first keys of the resulting pages.
    pub(super) fn split(&mut self, page: usize, parts: Self) {
        self.heads.splice(page..=page, parts.heads);
        self.keys.splice(page..=page, parts.keys);
    }
}

/// The number of values in the sorted slice `heads` that are less than `head`. This is a branchless four-way
/// search. The standard binary search branches on 128-bit integers, and half of those branches are mispredicted.
fn count_below(heads: &[u128], head: u128) -> usize {
    let (mut low, mut size) = (0, heads.len());
    while size >= 4 {
        let quarter = size / 4;
        low += quarter * (1..4).map(|nth| usize::from(heads[low + nth * quarter - 1] < head)).sum::<usize>();
        size -= 3 * quarter;
    }
    low + heads[low..low + size].iter().filter(|other| **other < head).count()
}
