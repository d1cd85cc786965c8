//! A copy-on-write sorted map; clones share pages.
//!
//! A replicated service may hold a million entries. It must take a snapshot between two commands without copying
//! them, and send it in chunks that are the same on every replica. [`Pages`] does both: a clone increments two
//! reference counts, a later write copies only the page that changes, and each page is a snapshot chunk.
//!
//! ```
//! use quorate_core::pages::Pages;
//!
//! let mut prices: Pages<String, u64> = Pages::default();
//! prices.insert("apple".to_owned(), 3);
//! prices.insert("pear".to_owned(), 4);
//! let yesterday = prices.clone();
//! prices.update(&"pear".to_owned(), |price| *price += 1);
//! assert_eq!(prices.get(&"pear".to_owned()), Some(&5));
//! assert_eq!(yesterday.get(&"pear".to_owned()), Some(&4));
//!
//! // A snapshot, page by page.
//! let pages: Vec<_> = (0..yesterday.pages()).filter_map(|at| yesterday.page(at)).collect();
//! assert_eq!(Pages::restore(pages), Some(yesterday));
//! ```
//!
//! Page boundaries depend only on the writes. So replicas that applied the same commands have the same pages, even
//! if one started from a snapshot. Two maps are equal if they hold the same entries, whatever their boundaries.

mod first_keys;
mod key;
mod overlay;
mod page;

pub use key::{Key, head};
pub(crate) use overlay::{OverlaidPages, TextKey};
pub use page::Page;

use first_keys::FirstKeys;
use page::{Inner, MAX_ENTRIES, MAX_WEIGHT, weigh};
use quorate_machine::Weigh;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::{
    cmp::Ordering,
    fmt,
    hash::{self, Hash},
    sync::Arc,
};

/// A copy-on-write sorted map; clones share pages.
pub struct Pages<K, V> {
    /// No page is empty, and every key is greater than those before it.
    pages: Arc<Vec<Page<K, V>>>,
    /// The first key of each page. They are stored contiguously, so that a search loads only the page that it needs.
    firsts: Arc<FirstKeys<K>>,
    len: usize,
    /// The total weight of all keys and values.
    weight: u64,
}

/// The position of a key in a [`Pages`], or the page where an absent key would go. Valid until the next write.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub struct Cursor {
    page: usize,
    index: Option<usize>,
}

impl<K, V> Pages<K, V> {
    /// How many entries there are.
    pub fn len(&self) -> usize {
        self.len
    }

    /// Whether the map has no entries.
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// The total weight of all keys and values: roughly their size in bytes.
    pub fn weight(&self) -> u64 {
        self.weight
    }

    /// How many pages there are.
    pub fn pages(&self) -> usize {
        self.pages.len()
    }

    /// The page at index `at`.
    pub fn page(&self, at: usize) -> Option<Page<K, V>> {
        self.pages.get(at).cloned()
    }

    /// Every entry, by ascending key.
    pub fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        self.pages.iter().flat_map(|page| &page.0.entries).map(|(key, value)| (key, value))
    }

    /// The entry for which `order` returns `Equal`. As in `binary_search_by`, `order` compares a key with the target.
    pub fn find(&self, order: impl Fn(&K) -> Ordering) -> Option<(&K, &V)> {
        let (page, index) = self.locate(&order);
        let (key, value) = &self.pages.get(page)?.0.entries[index.ok()?];
        Some((key, value))
    }

    /// Iterates from the first entry for which `order` does not return `Less`.
    pub fn from(&self, order: impl Fn(&K) -> Ordering) -> impl Iterator<Item = (&K, &V)> {
        let (page, index) = self.locate(&order);
        let skipped = index.unwrap_or_else(|index| index);
        let rest = self.pages.get(page..).unwrap_or_default();
        rest.iter().flat_map(|page| &page.0.entries).skip(skipped).map(|(key, value)| (key, value))
    }

    /// The page that holds a key or would hold it, and the result of a binary search for the key in that page.
    fn locate(&self, order: &impl Fn(&K) -> Ordering) -> (usize, Result<usize, usize>) {
        let page = self.nearest(order);
        let index = self
            .pages
            .get(page)
            .map_or(Err(0), |page| page.0.entries.binary_search_by(|(key, _)| order(key)));
        (page, index)
    }

    /// The index of the page that holds a key, or would hold it.
    fn nearest(&self, order: &impl Fn(&K) -> Ordering) -> usize {
        self.firsts.keys().partition_point(|first| order(first) != Ordering::Greater).saturating_sub(1)
    }
}

impl<K: Key, V> Pages<K, V> {
    /// The value at a cursor from [`Pages::seek`]; `None` if the key was not found.
    pub fn at(&self, cursor: Cursor) -> Option<&V> {
        Some(&self.pages.get(cursor.page)?.0.entries[cursor.index?].1)
    }

    /// The value of a key.
    pub fn get(&self, key: &K) -> Option<&V> {
        self.at(self.seek(key))
    }

    /// Finds the position of a key. Pass the cursor to other methods to avoid a second search.
    pub fn seek(&self, key: &K) -> Cursor {
        let page = self.firsts.nearest(key);
        Cursor { page, index: self.pages.get(page).and_then(|page| page.0.index_of(key)) }
    }

    /// Whether the map contains the key.
    pub fn contains(&self, key: &K) -> bool {
        self.get(key).is_some()
    }

    /// Rebuilds a map from its pages; `None` if a page is empty or the keys are not strictly ascending.
    pub fn restore(pages: Vec<Page<K, V>>) -> Option<Self>
    where
        K: Clone,
    {
        let keys = || pages.iter().flat_map(|page| &page.0.entries).map(|(key, _)| key);
        let ascend = keys().zip(keys().skip(1)).all(|(one, next)| one < next);
        let is_whole = ascend && pages.iter().all(|page| !page.0.entries.is_empty());
        let len = pages.iter().map(|page| page.0.entries.len()).sum();
        let weight = pages.iter().map(|page| page.0.weight).sum();
        let firsts = is_whole.then(|| Arc::new(FirstKeys::of(&pages)))?;
        Some(Pages { firsts, pages: Arc::new(pages), len, weight })
    }
}

impl<K: Key + Clone + Weigh, V: Clone + Weigh> Pages<K, V> {
    /// Sets the value of a key, and returns the previous value.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        self.put(self.seek(&key), key, value)
    }

    /// Like [`Pages::insert`], but skips the search. `cursor` must be the result of [`Pages::seek`] for this
    /// key; any other cursor corrupts the order.
    pub fn put(&mut self, cursor: Cursor, key: K, value: V) -> Option<V> {
        debug_assert_eq!(self.seek(&key), cursor, "the cursor is stale or belongs to another key");
        let Cursor { page, index } = cursor;
        let added = weigh(&key, &value);
        self.weight += added;
        match index {
            Some(index) => {
                let inner = self.inner(page);
                let before = std::mem::replace(&mut inner.entries[index].1, value);
                let gone = weigh(&key, &before);
                inner.weight = inner.weight + added - gone;
                self.weight -= gone;
                self.split(page);
                Some(before)
            }
            None => {
                self.len += 1;
                let before = |page: &Page<K, V>| page.0.entries.partition_point(|(other, _)| *other < key);
                let index = self.pages.get(page).map_or(0, before);
                let pages = Arc::make_mut(&mut self.pages);
                // Appending to a full last page starts a new page. A split would leave ascending inserts with
                // half-empty pages.
                let is_last = pages.get(page).is_none_or(|last| {
                    page + 1 == pages.len() && index == last.0.entries.len() && last.is_full(added)
                });
                if is_last {
                    Arc::make_mut(&mut self.firsts).push(key.clone());
                    pages.push(Page::new(vec![(key, value)]));
                } else {
                    if index == 0 {
                        Arc::make_mut(&mut self.firsts).set(page, key.clone());
                    }
                    let inner = self.inner(page);
                    inner.insert(index, key, value);
                    inner.weight += added;
                    self.split(page);
                }
                None
            }
        }
    }

    /// Changes the value at a cursor from [`Pages::seek`]. `change` must not alter the value's weight.
    pub fn edit(&mut self, Cursor { page, index }: Cursor, change: impl FnOnce(&mut V)) {
        if let Some(index) = index {
            let value = &mut self.inner(page).entries[index].1;
            let weight = |value: &V| cfg!(debug_assertions).then(|| value.weight());
            let before = weight(value);
            change(value);
            debug_assert_eq!(weight(value), before, "`edit` must not change the value's weight");
        }
    }

    /// Changes the value of a key, and returns the result of `change`; `None` if there is no such key.
    pub fn update<T>(&mut self, key: &K, change: impl FnOnce(&mut V) -> T) -> Option<T> {
        let Cursor { page, index } = self.seek(key);
        Some(self.change(page, index?, change))
    }

    /// Like [`Pages::update`], for the entry that [`Pages::find`] returns.
    pub fn update_at<T>(
        &mut self,
        order: impl Fn(&K) -> Ordering,
        change: impl FnOnce(&mut V) -> T,
    ) -> Option<T> {
        let (page, index) = self.locate(&order);
        Some(self.change(page, index.ok()?, change))
    }

    fn change<T>(&mut self, page: usize, index: usize, change: impl FnOnce(&mut V) -> T) -> T {
        let inner = self.inner(page);
        let (key, value) = &mut inner.entries[index];
        let before = weigh(key, value);
        let result = change(value);
        let after = weigh(key, value);
        inner.weight = inner.weight + after - before;
        self.weight = self.weight + after - before;
        self.split(page);
        result
    }

    /// Removes a key, and returns its value.
    pub fn remove(&mut self, key: &K) -> Option<V> {
        let Cursor { page, index } = self.seek(key);
        Some(self.take(page, index?).1)
    }

    /// Removes the entry that [`Pages::find`] finds, and returns it.
    pub fn remove_at(&mut self, order: impl Fn(&K) -> Ordering) -> Option<(K, V)> {
        let (page, index) = self.locate(&order);
        Some(self.take(page, index.ok()?))
    }

    fn take(&mut self, page: usize, index: usize) -> (K, V) {
        self.len -= 1;
        let inner = self.inner(page);
        let (key, value) = inner.remove(index);
        let gone = weigh(&key, &value);
        inner.weight -= gone;
        let first = inner.entries.first().filter(|_| index == 0).map(|(key, _)| key.clone());
        self.weight -= gone;
        if let Some(first) = first {
            Arc::make_mut(&mut self.firsts).set(page, first);
        }
        self.merge(page);
        (key, value)
    }

    /// Mutable access to a page, which is copied first if it is shared.
    fn inner(&mut self, page: usize) -> &mut Inner<K, V> {
        Arc::make_mut(&mut Arc::make_mut(&mut self.pages)[page].0)
    }

    /// Splits a page that exceeds its limits into half-full pages.
    fn split(&mut self, page: usize) {
        if !self.pages[page].is_overfull() {
            return;
        }
        let entries = std::mem::take(&mut self.inner(page).entries);
        let (mut split, mut part, mut weight) = (Vec::new(), Vec::with_capacity(MAX_ENTRIES / 2), 0);
        for (key, value) in entries {
            let added = weigh(&key, &value);
            if part.len() == MAX_ENTRIES / 2 || (weight + added > MAX_WEIGHT / 2 && !part.is_empty()) {
                split.push(Page::new(std::mem::take(&mut part)));
                weight = 0;
            }
            weight += added;
            part.push((key, value));
        }
        split.push(Page::new(part));
        Arc::make_mut(&mut self.firsts).split(page, FirstKeys::of(&split));
        Arc::make_mut(&mut self.pages).splice(page..=page, split);
    }

    /// Removes an empty page, or merges a page with the next one if both are small.
    fn merge(&mut self, page: usize) {
        let pages = Arc::make_mut(&mut self.pages);
        if pages[page].0.entries.is_empty() {
            pages.remove(page);
            Arc::make_mut(&mut self.firsts).remove(page);
            return;
        }
        let Some(next) = pages.get(page + 1) else { return };
        let (one, next) = (&pages[page].0, &next.0);
        let (len, weight) = (one.entries.len() + next.entries.len(), one.weight + next.weight);
        if len <= MAX_ENTRIES / 4 && weight <= MAX_WEIGHT / 4 {
            let next = pages.remove(page + 1);
            Arc::make_mut(&mut self.firsts).remove(page + 1);
            let entries = pages[page].0.entries.iter().chain(&next.0.entries).cloned();
            pages[page] = Page::new(entries.collect());
        }
    }
}

impl<K, V> Clone for Pages<K, V> {
    fn clone(&self) -> Self {
        Pages {
            pages: Arc::clone(&self.pages),
            firsts: Arc::clone(&self.firsts),
            len: self.len,
            weight: self.weight,
        }
    }
}

impl<K, V> Default for Pages<K, V> {
    fn default() -> Self {
        Pages { pages: Arc::default(), firsts: Arc::default(), len: 0, weight: 0 }
    }
}

impl<K: PartialEq, V: PartialEq> PartialEq for Pages<K, V> {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.pages, &other.pages) || (self.len == other.len && self.iter().eq(other.iter()))
    }
}

impl<K: Eq, V: Eq> Eq for Pages<K, V> {}

impl<K: Hash, V: Hash> Hash for Pages<K, V> {
    fn hash<H: hash::Hasher>(&self, state: &mut H) {
        self.len.hash(state);
        self.iter().for_each(|entry| entry.hash(state));
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for Pages<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<K: Serialize, V: Serialize> Serialize for Pages<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.pages.iter())
    }
}

impl<'de, K, V> Deserialize<'de> for Pages<K, V>
where
    K: Deserialize<'de> + Key + Clone + Weigh,
    V: Deserialize<'de> + Weigh,
{
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let pages = Vec::deserialize(deserializer)?;
        Pages::restore(pages)
            .ok_or_else(|| serde::de::Error::custom("expected non-empty pages with strictly ascending keys"))
    }
}
