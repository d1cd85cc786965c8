//! A paged map in which changing a value does not copy a shared page.
//!
//! A snapshot shares every page, so a few thousand scattered writes would copy the whole of a large [`Pages`]. Here
//! the new value goes into the page's *overlay* instead. [`OverlaidPages::flatten`] moves the overlays into their
//! pages, which copies nothing once the snapshot is dropped. Adding or removing a key still copies its page.
//!
//! Overlays are not observable: contents, weights and page boundaries are those of a [`Pages`] after the same writes.

use super::page::MAX_WEIGHT;
use super::{Key, Page, Pages};
use quorate_flat::Map;
use quorate_machine::Weigh;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::cmp::Ordering;
use std::hash::{Hash, Hasher};
use std::hint::black_box;
use std::sync::Arc;
use std::{fmt, iter, mem};

/// A lookup that must choose among at most this many pages prefetches the first keys of all of them.
const MAX_PREFETCHED_KEYS: usize = 8;

/// A key that can be looked up by its text. It must hash as that text does.
pub(crate) trait TextKey: Key + Clone + Weigh {
    fn text(&self) -> &str;

    /// The [prefix](Key::head) of the key that has this text.
    fn head_of(text: &str) -> u128;

    /// Compares this key with the key that has this text.
    fn compare(&self, text: &str) -> Ordering;
}

/// A copy-on-write sorted map; clones share pages.
#[derive(Clone)]
pub(crate) struct OverlaidPages<K, V> {
    /// Its total weight includes the overlays, but the weights of its pages do not.
    base: Pages<K, V>,
    /// One for each page.
    overlays: Arc<Vec<Overlay<V>>>,
}

/// The values that supersede those of one page.
#[derive(Clone)]
struct Overlay<V> {
    /// By the index of the entry.
    values: Map<usize, V>,
    /// The weight that they add to the page.
    growth: i64,
}

impl<V> Default for Overlay<V> {
    fn default() -> Self {
        Overlay { values: Map::new(), growth: 0 }
    }
}

impl<V: Clone> Overlay<V> {
    fn apply_to<K: Clone>(self, page: &mut Page<K, V>) {
        let inner = Arc::make_mut(&mut page.0);
        inner.weight = inner.weight.strict_add_signed(self.growth);
        for (index, value) in self.values {
            inner.entries[index].1 = value;
        }
    }
}

impl<K, V> OverlaidPages<K, V> {
    pub(crate) fn len(&self) -> usize {
        self.base.len()
    }

    pub(crate) fn weight(&self) -> u64 {
        self.base.weight()
    }

    pub(crate) fn pages(&self) -> usize {
        self.base.pages()
    }

    /// Every entry, by ascending key.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&K, &V)> {
        self.iter_at(0, 0)
    }

    /// Iterates from the first entry for which `order` does not return `Less`.
    pub(crate) fn iter_from(&self, order: impl Fn(&K) -> Ordering) -> impl Iterator<Item = (&K, &V)> {
        let (page, Ok(index) | Err(index)) = self.base.locate(&order);
        self.iter_at(page, index)
    }

    /// Like [`OverlaidPages::iter_from`], but faster, since no overlay holds a key.
    pub(crate) fn keys_from(&self, order: impl Fn(&K) -> Ordering) -> impl Iterator<Item = &K> {
        self.base.from(order).map(|(key, _)| key)
    }

    fn iter_at(&self, mut page: usize, mut index: usize) -> impl Iterator<Item = (&K, &V)> {
        iter::from_fn(move || {
            while index == self.base.pages.get(page)?.entries().len() {
                page += 1;
                index = 0;
            }

            let entry = self.entry(page, index);
            index += 1;
            Some(entry)
        })
    }

    fn entry(&self, page: usize, index: usize) -> (&K, &V) {
        let (key, value) = &self.base.pages[page].entries()[index];
        (key, self.overlays[page].values.get(&index).unwrap_or(value))
    }
}

impl<K: TextKey, V: Clone + Weigh> OverlaidPages<K, V> {
    /// The page at this index. It is a copy if it has an overlay.
    pub(crate) fn page(&self, index: usize) -> Option<Page<K, V>> {
        let mut page = self.base.page(index)?;
        let overlay = &self.overlays[index];
        if !overlay.values.is_empty() {
            overlay.clone().apply_to(&mut page);
        }
        Some(page)
    }

    pub(crate) fn get(&self, key: &str) -> Option<&V> {
        let (page, index) = self.position(key)?;
        Some(self.entry(page, index).1)
    }

    /// Changes the value of a key, and returns the result of `change`; `None` if there is no such key.
    pub(crate) fn update<T>(&mut self, key: &str, change: impl FnOnce(&mut V) -> T) -> Option<T> {
        let (page, index) = self.position(key)?;
        let stored = &self.base.pages[page].0;
        let is_shared = Arc::strong_count(&self.base.pages) > 1 || Arc::strong_count(stored) > 1;
        if !is_shared {
            return Some(self.edit_page(page, |base| base.change(page, index, change)));
        }

        let overlay = &mut Arc::make_mut(&mut self.overlays)[page];
        let value = overlay.values.entry(index).or_insert_with(|| stored.entries[index].1.clone());
        let old_weight = value.weight();
        let result = change(value);

        let growth = value.weight().cast_signed() - old_weight.cast_signed();
        overlay.growth += growth;
        self.base.weight = self.base.weight.strict_add_signed(growth);

        if stored.weight.strict_add_signed(overlay.growth) > MAX_WEIGHT {
            self.edit_page(page, |base| base.split(page));
        }
        Some(result)
    }

    pub(crate) fn insert(&mut self, key: K, value: V) {
        let cursor = self.base.seek(&key);
        self.edit_page(cursor.page, |base| base.put(cursor, key, value));
    }

    pub(crate) fn remove(&mut self, key: &str) -> Option<(K, V)> {
        let (page, index) = self.position(key)?;
        // The page may be merged with the next one.
        self.flatten_page(page + 1);
        Some(self.edit_page(page, |base| base.take(page, index)))
    }

    /// Moves every overlay into its page. A page that is still shared is copied.
    pub(crate) fn flatten(&mut self) {
        for page in 0..self.pages() {
            self.flatten_page(page);
        }
    }

    fn flatten_page(&mut self, page: usize) {
        if self.overlays.get(page).is_some_and(|overlay| !overlay.values.is_empty()) {
            let overlay = mem::take(&mut Arc::make_mut(&mut self.overlays)[page]);
            overlay.apply_to(&mut Arc::make_mut(&mut self.base.pages)[page]);
        }
    }

    /// Flattens a page and runs `edit`, which may split, merge or remove that page.
    fn edit_page<T>(&mut self, page: usize, edit: impl FnOnce(&mut Pages<K, V>) -> T) -> T {
        self.flatten_page(page);
        let result = edit(&mut self.base);

        // The overlays of the later pages move with them.
        while self.overlays.len() < self.pages() {
            Arc::make_mut(&mut self.overlays).insert(page, Overlay::default());
        }
        if self.overlays.len() > self.pages() {
            Arc::make_mut(&mut self.overlays).remove(page);
        }
        result
    }

    /// The page of a key, and its index there.
    ///
    /// In a large map, nearly every load misses the cache. So the loads of each stage are issued together.
    fn position(&self, text: &str) -> Option<(usize, usize)> {
        let tied = self.base.firsts.with_head(K::head_of(text));
        let keys = &self.base.firsts.keys()[tied.clone()];
        if keys.len() <= MAX_PREFETCHED_KEYS {
            for (key, page) in keys.iter().zip(&self.base.pages[tied.clone()]) {
                black_box((key.text().bytes().next_back(), page.0.weight));
            }
        }
        let page = (tied.start + keys.partition_point(|key| key.compare(text).is_le())).checked_sub(1)?;

        let stored = &self.base.pages.get(page)?.0;
        black_box((stored.touch(), self.overlays[page].growth));
        let index = stored.index_where(&text, |key| key.text() == text)?;
        Some((page, index))
    }
}

impl<K, V> From<Pages<K, V>> for OverlaidPages<K, V> {
    fn from(base: Pages<K, V>) -> Self {
        let overlays = iter::repeat_with(Overlay::default).take(base.pages()).collect();
        OverlaidPages { base, overlays: Arc::new(overlays) }
    }
}

impl<K: PartialEq, V: PartialEq> PartialEq for OverlaidPages<K, V> {
    fn eq(&self, other: &Self) -> bool {
        let is_clone =
            Arc::ptr_eq(&self.base.pages, &other.base.pages) && Arc::ptr_eq(&self.overlays, &other.overlays);
        is_clone || (self.len() == other.len() && self.iter().eq(other.iter()))
    }
}

impl<K: Eq, V: Eq> Eq for OverlaidPages<K, V> {}

impl<K: Hash, V: Hash> Hash for OverlaidPages<K, V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.len().hash(state);
        for entry in self.iter() {
            entry.hash(state);
        }
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for OverlaidPages<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.iter()).finish()
    }
}

impl<K: TextKey + Serialize, V: Clone + Weigh + Serialize> Serialize for OverlaidPages<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq((0..self.pages()).map(|index| self.page(index).expect("the page exists")))
    }
}

impl<'de, K: TextKey + Deserialize<'de>, V: Weigh + Deserialize<'de>> Deserialize<'de>
    for OverlaidPages<K, V>
{
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Pages::deserialize(deserializer).map(OverlaidPages::from)
    }
}
