//! Sorting that is compiled once, for code outside the inner loops of searches.
//!
//! The standard library compiles about twenty functions for each type and comparison that it sorts by, and `collect` into a
//! `BTreeMap` or `BTreeSet` sorts too. Using those everywhere would take a seventh of this package's machine code.

use std::cmp::Ordering;

/// Stable sorts of a slice that all share one implementation.
pub(crate) trait SharedSort<T> {
    /// Like [`slice::sort_by_cached_key`].
    fn shared_sort_by_key<K: Ord>(&mut self, key: impl FnMut(&T) -> K);

    /// Like [`slice::sort`].
    fn shared_sort(&mut self)
    where
        T: Ord;
}

impl<T> SharedSort<T> for [T] {
    fn shared_sort_by_key<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        let mut keys = Vec::with_capacity(self.len());
        for item in self.iter() {
            keys.push(key(item));
        }
        permute(self, sorted_indices(keys.len(), &|one, other| keys[one].cmp(&keys[other])));
    }

    fn shared_sort(&mut self)
    where
        T: Ord,
    {
        let sources = sorted_indices(self.len(), &|one, other| self[one].cmp(&self[other]));
        permute(self, sources);
    }
}

#[inline(never)]
fn sorted_indices(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut indices: Vec<usize> = (0..len).collect();
    indices.sort_by(|one, other| compare(*one, *other));
    indices
}

/// Moves the item at `sources[index]` to `index`, one cycle of the permutation at a time.
fn permute<T>(items: &mut [T], mut sources: Vec<usize>) {
    for start in 0..items.len() {
        let mut at = start;
        loop {
            let source = std::mem::replace(&mut sources[at], at);
            if source == start {
                break;
            }
            items.swap(at, source);
            at = source;
        }
    }
}

/// Like `collect`, but inserts the items one by one instead of sorting them.
pub(crate) fn inserted<T, C: Default + Extend<T>>(items: impl IntoIterator<Item = T>) -> C {
    let mut collection = C::default();
    collection.extend(items);
    collection
}

#[cfg(test)]
mod tests {
    use super::SharedSort;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn the_order_is_that_of_the_standard_stable_sort(items in any::<Vec<(u8, u8)>>()) {
            let (mut shared, mut standard) = (items.clone(), items);
            shared.shared_sort_by_key(|(key, _)| key % 5);
            standard.sort_by_key(|(key, _)| key % 5);
            prop_assert_eq!(&shared, &standard);
            shared.shared_sort();
            standard.sort();
            prop_assert_eq!(shared, standard);
        }
    }
}
