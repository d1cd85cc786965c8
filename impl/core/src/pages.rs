//! A sorted map in pages, whose copies share them.
//!
//! The state of a service on the log may hold a million entries. A snapshot must be taken between two commands without a
//! copy of the state, and be sent in parts that are the same on every replica. A [`Pages`] has both: a copy is two counts, a
//! write after it copies the one page that changes, and a page is a part of a snapshot as it stands.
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
//! In a map of a million nodes of the lock service, an entry takes 245 bytes beyond its text and data, and the first write after
//! a copy less than half a millisecond (`benches/README.md`).
//!
//! The borders of pages are a function of the writes, so replicas that applied the same commands have the same pages, also
//! if one of them began with a snapshot. Two maps are equal if they hold the same entries, whatever their borders.

mod firsts;
mod guess;
mod key;
mod page;

pub(crate) use guess::guess_both;
pub use key::{Key, head};
pub use page::Page;

use firsts::Firsts;
use page::{HEAVIEST, Inner, MOST, weigh};
use quorate_machine::Weigh;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::{
    cmp::Ordering,
    fmt,
    hash::{self, Hash},
    sync::Arc,
};

/// A sorted map in shared pages.
pub struct Pages<K, V> {
    /// No page is empty, and every key is greater than those before it.
    pages: Arc<Vec<Page<K, V>>>,
    /// The first key of each page. They lie side by side, so that a search does not open the pages that it passes.
    firsts: Arc<Firsts<K>>,
    len: usize,
    /// Of all keys and values.
    weight: u64,
}

/// The place of a key in a [`Pages`], or the page where it would be. It is right until the next write, and saves a second search.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Cursor {
    page: usize,
    place: Option<usize>,
}

impl<K, V> Pages<K, V> {
    /// How many entries there are.
    pub fn len(&self) -> usize {
        self.len
    }

    /// Are there none?
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// How much all keys and values weigh: about their bytes.
    pub fn weight(&self) -> u64 {
        self.weight
    }

    /// How many pages there are.
    pub fn pages(&self) -> usize {
        self.pages.len()
    }

    /// One page, counted from 0.
    pub fn page(&self, at: usize) -> Option<Page<K, V>> {
        self.pages.get(at).cloned()
    }

    /// Every entry, by ascending key.
    pub fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        self.pages.iter().flat_map(|page| &page.0.entries).map(|(key, value)| (key, value))
    }

    /// The entry for which `order` is `Equal`. Like the function of a binary search, `order` compares a key with the one
    /// that is sought.
    pub fn find(&self, order: impl Fn(&K) -> Ordering) -> Option<(&K, &V)> {
        let (page, place) = self.locate(&order);
        let (key, value) = &self.pages.get(page)?.0.entries[place.ok()?];
        Some((key, value))
    }

    /// Every entry from the first on for which `order` is not `Less`.
    pub fn from(&self, order: impl Fn(&K) -> Ordering) -> impl Iterator<Item = (&K, &V)> {
        let (page, place) = self.locate(&order);
        let skipped = place.unwrap_or_else(|place| place);
        let rest = self.pages.get(page..).unwrap_or_default();
        rest.iter().flat_map(|page| &page.0.entries).skip(skipped).map(|(key, value)| (key, value))
    }

    /// The page in which a key is or would be, and its place there.
    fn locate(&self, order: &impl Fn(&K) -> Ordering) -> (usize, Result<usize, usize>) {
        let page = self.nearest(order);
        let place = self
            .pages
            .get(page)
            .map_or(Err(0), |page| page.0.entries.binary_search_by(|(key, _)| order(key)));
        (page, place)
    }

    /// The page in which a key is or would be.
    fn nearest(&self, order: &impl Fn(&K) -> Ordering) -> usize {
        self.firsts.keys().partition_point(|first| order(first) != Ordering::Greater).saturating_sub(1)
    }
}

impl<K: Key, V> Pages<K, V> {
    /// The value that [`Pages::seek`] has found.
    pub fn at(&self, spot: Cursor) -> Option<&V> {
        Some(&self.pages.get(spot.page)?.0.entries[spot.place?].1)
    }

    /// The value of a key.
    pub fn get(&self, key: &K) -> Option<&V> {
        self.at(self.seek(key))
    }

    /// Where a key is or would be.
    pub fn seek(&self, key: &K) -> Cursor {
        self.look(self.firsts.nearest(key), key)
    }

    /// As [`Pages::seek`], and faster if the key stands right after the given spot, or at least near it. The map may have changed since
    /// that spot was found.
    pub fn seek_after(&self, Cursor { page, place }: Cursor, key: &K) -> Cursor {
        let next = place.map(|place| place + 1);
        let entry = self.pages.get(page).zip(next).and_then(|(page, next)| page.0.entries.get(next));
        if entry.is_some_and(|(other, _)| other == key) {
            return Cursor { page, place: next };
        }
        self.look(if self.firsts.is_within(page, key) { page } else { self.firsts.nearest(key) }, key)
    }

    fn look(&self, page: usize, key: &K) -> Cursor {
        Cursor { page, place: self.pages.get(page).and_then(|page| page.0.place(key)) }
    }

    /// Is there such a key?
    pub fn contains(&self, key: &K) -> bool {
        self.get(key).is_some()
    }

    /// The map of these pages; `None` if a page is empty or a key is not greater than the one before it.
    pub fn restore(pages: Vec<Page<K, V>>) -> Option<Self>
    where
        K: Clone,
    {
        let keys = || pages.iter().flat_map(|page| &page.0.entries).map(|(key, _)| key);
        let ascend = keys().zip(keys().skip(1)).all(|(one, next)| one < next);
        let is_whole = ascend && pages.iter().all(|page| !page.0.entries.is_empty());
        let len = pages.iter().map(|page| page.0.entries.len()).sum();
        let weight = pages.iter().map(|page| page.0.weight).sum();
        is_whole.then(|| Pages { firsts: Arc::new(Firsts::of(&pages)), pages: Arc::new(pages), len, weight })
    }
}

impl<K: Key + Clone + Weigh, V: Clone + Weigh> Pages<K, V> {
    /// Sets the value of a key, and returns the one before.
    pub fn insert(&mut self, key: K, value: V) -> Option<V> {
        self.put(self.seek(&key), key, value)
    }

    /// As [`Pages::insert`], at the spot that [`Pages::seek`] has found for this key. At another one, the map would be out of order.
    pub fn put(&mut self, spot: Cursor, key: K, value: V) -> Option<V> {
        debug_assert_eq!(self.seek(&key), spot, "the spot is that of another key, or the map has changed");
        let Cursor { page, place } = spot;
        let added = weigh(&key, &value);
        self.weight += added;
        match place {
            Some(place) => {
                let inner = self.inner(page);
                let before = std::mem::replace(&mut inner.entries[place].1, value);
                let gone = weigh(&key, &before);
                inner.weight = inner.weight + added - gone;
                self.weight -= gone;
                self.cut(page);
                Some(before)
            }
            None => {
                self.len += 1;
                let before = |page: &Page<K, V>| page.0.entries.partition_point(|(other, _)| *other < key);
                let place = self.pages.get(page).map_or(0, before);
                let pages = Arc::make_mut(&mut self.pages);
                // Keys that arrive in order fill one page after the other, instead of leaving each half empty.
                let is_last = pages.get(page).is_none_or(|last| {
                    page + 1 == pages.len() && place == last.0.entries.len() && last.is_full(added)
                });
                if is_last {
                    Arc::make_mut(&mut self.firsts).push(key.clone());
                    pages.push(Page::new(vec![(key, value)]));
                } else {
                    if place == 0 {
                        Arc::make_mut(&mut self.firsts).set(page, key.clone());
                    }
                    let inner = self.inner(page);
                    inner.insert(place, key, value);
                    inner.weight += added;
                    self.cut(page);
                }
                None
            }
        }
    }

    /// Changes the value that [`Pages::seek`] has found, but not its weight.
    pub fn edit(&mut self, Cursor { page, place }: Cursor, change: impl FnOnce(&mut V)) {
        if let Some(place) = place {
            let value = &mut self.inner(page).entries[place].1;
            let weight = |value: &V| cfg!(debug_assertions).then(|| value.weight());
            let before = weight(value);
            change(value);
            debug_assert_eq!(weight(value), before, "the weight has changed");
        }
    }

    /// Changes the value of a key, and returns what `change` does; `None` if there is no such key.
    pub fn update<T>(&mut self, key: &K, change: impl FnOnce(&mut V) -> T) -> Option<T> {
        let Cursor { page, place } = self.seek(key);
        Some(self.change(page, place?, change))
    }

    /// As [`Pages::update`], for the entry that [`Pages::find`] finds.
    pub fn update_at<T>(
        &mut self,
        order: impl Fn(&K) -> Ordering,
        change: impl FnOnce(&mut V) -> T,
    ) -> Option<T> {
        let (page, place) = self.locate(&order);
        Some(self.change(page, place.ok()?, change))
    }

    fn change<T>(&mut self, page: usize, place: usize, change: impl FnOnce(&mut V) -> T) -> T {
        let inner = self.inner(page);
        let (key, value) = &mut inner.entries[place];
        let before = weigh(key, value);
        let result = change(value);
        let after = weigh(key, value);
        inner.weight = inner.weight + after - before;
        self.weight = self.weight + after - before;
        self.cut(page);
        result
    }

    /// Removes a key, and returns its value.
    pub fn remove(&mut self, key: &K) -> Option<V> {
        let Cursor { page, place } = self.seek(key);
        Some(self.take(page, place?).1)
    }

    /// Removes the entry that [`Pages::find`] finds, and returns it.
    pub fn remove_at(&mut self, order: impl Fn(&K) -> Ordering) -> Option<(K, V)> {
        let (page, place) = self.locate(&order);
        Some(self.take(page, place.ok()?))
    }

    fn take(&mut self, page: usize, place: usize) -> (K, V) {
        self.len -= 1;
        let inner = self.inner(page);
        let (key, value) = inner.remove(place);
        let gone = weigh(&key, &value);
        inner.weight -= gone;
        let first = inner.entries.first().filter(|_| place == 0).map(|(key, _)| key.clone());
        self.weight -= gone;
        if let Some(first) = first {
            Arc::make_mut(&mut self.firsts).set(page, first);
        }
        self.join(page);
        (key, value)
    }

    /// The contents of a page, to be changed.
    fn inner(&mut self, page: usize) -> &mut Inner<K, V> {
        Arc::make_mut(&mut Arc::make_mut(&mut self.pages)[page].0)
    }

    /// Cuts a page that is over its bounds into pages that are half full.
    fn cut(&mut self, page: usize) {
        if !self.pages[page].is_over() {
            return;
        }
        let entries = std::mem::take(&mut self.inner(page).entries);
        let (mut cut, mut part, mut weight) = (Vec::new(), Vec::with_capacity(MOST / 2), 0);
        for (key, value) in entries {
            let added = weigh(&key, &value);
            if part.len() == MOST / 2 || (weight + added > HEAVIEST / 2 && !part.is_empty()) {
                cut.push(Page::new(std::mem::take(&mut part)));
                weight = 0;
            }
            weight += added;
            part.push((key, value));
        }
        cut.push(Page::new(part));
        Arc::make_mut(&mut self.firsts).cut(page, Firsts::of(&cut));
        Arc::make_mut(&mut self.pages).splice(page..=page, cut);
    }

    /// Joins a page that has become small with the next one, if both are small.
    fn join(&mut self, page: usize) {
        let pages = Arc::make_mut(&mut self.pages);
        if pages[page].0.entries.is_empty() {
            pages.remove(page);
            Arc::make_mut(&mut self.firsts).remove(page);
            return;
        }
        let Some(next) = pages.get(page + 1) else { return };
        let (one, next) = (&pages[page].0, &next.0);
        if one.entries.len() + next.entries.len() <= MOST / 4 && one.weight + next.weight <= HEAVIEST / 4 {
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
            .ok_or_else(|| serde::de::Error::custom("the keys of pages ascend, and none is empty"))
    }
}

#[doc(hidden)]
pub use crate::renamed::pages::*;
