//! The first key of each page, by which a page is found.

use super::{Key, Page};

/// The first key of each page, by ascending key.
#[derive(Clone)]
pub(super) struct Firsts<K> {
    keys: Vec<K>,
    /// For each key its [head](Key::head). A search compares heads, which lie side by side, and then the few keys of the same head.
    heads: Vec<u128>,
}

impl<K> Default for Firsts<K> {
    fn default() -> Self {
        Firsts { keys: Vec::new(), heads: Vec::new() }
    }
}

impl<K> Firsts<K> {
    pub(super) fn keys(&self) -> &[K] {
        &self.keys
    }
}

impl<K: Key> Firsts<K> {
    pub(super) fn of<V>(pages: &[Page<K, V>]) -> Self
    where
        K: Clone,
    {
        let keys: Vec<K> =
            pages.iter().filter_map(|page| page.0.entries.first()).map(|(key, _)| key.clone()).collect();
        Firsts { heads: keys.iter().map(Key::head).collect(), keys }
    }

    /// Does this page certainly hold the key, or the place for it? `false` if heads alone do not tell.
    pub(super) fn is_within(&self, page: usize, key: &K) -> bool {
        let head = key.head();
        let is_after = self.heads.get(page).is_some_and(|first| *first < head);
        is_after && self.heads.get(page + 1).is_none_or(|next| head < *next)
    }

    /// The page in which a key is or would be.
    pub(super) fn nearest(&self, key: &K) -> usize {
        let head = key.head();
        let low = count_below(&self.heads, head);
        let is_shared = self.heads.get(low) == Some(&head);
        let high =
            if is_shared { low + self.heads[low..].partition_point(|other| *other == head) } else { low };
        let after = low + self.keys[low..high].partition_point(|first| first <= key);
        debug_assert_eq!(
            after,
            self.keys.partition_point(|first| first <= key),
            "the heads of keys do not sort as the keys do"
        );
        after.saturating_sub(1)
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

    /// Puts the first keys of several pages in the place of one.
    pub(super) fn cut(&mut self, page: usize, parts: Self) {
        self.heads.splice(page..=page, parts.heads);
        self.keys.splice(page..=page, parts.keys);
    }
}

/// The number of ascending `heads` that are less than `head`. Each step compares three and keeps a quarter, without a branch: the
/// binary search of the standard library branches on numbers of 128 bits, and a processor predicts half of that wrongly.
fn count_below(heads: &[u128], head: u128) -> usize {
    let (mut low, mut size) = (0, heads.len());
    while size >= 4 {
        let quarter = size / 4;
        low += quarter * (1..4).map(|nth| usize::from(heads[low + nth * quarter - 1] < head)).sum::<usize>();
        size -= 3 * quarter;
    }
    low + heads[low..low + size].iter().filter(|other| **other < head).count()
}
