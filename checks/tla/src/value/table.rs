//! [`Table`]: a cache whose keys are digests. A new entry takes the place of the old one with its index.

use super::digest::Digest;

const FIRST_CAPACITY: usize = 256;
const MAX_CAPACITY: usize = 1 << 16;

/// The most values, with their parts, that a table keeps alive. Shared parts count each time, so it is far from the
/// 16 bytes for each that this allows.
const MAX_WEIGHT: usize = 1 << 24;

pub(crate) struct Table<T> {
    /// Their number is 0 or a power of two.
    entries: Vec<Option<Entry<T>>>,
    filled: usize,
    weight: usize,
}

struct Entry<T> {
    key: [u64; 2],
    weight: usize,
    item: T,
}

impl<T> Default for Table<T> {
    fn default() -> Table<T> {
        Table { entries: Vec::new(), filled: 0, weight: 0 }
    }
}

impl<T> Table<T> {
    #[inline]
    fn index(&self, key: [u64; 2]) -> usize {
        key[0] as usize & self.entries.len().wrapping_sub(1)
    }

    #[inline]
    pub(crate) fn get(&self, key: &Digest) -> Option<&T> {
        let entry = self.entries.get(self.index(key.lanes))?.as_ref()?;
        (entry.key == key.lanes).then_some(&entry.item)
    }

    /// If the table would become too heavy, this only removes the old entry.
    pub(crate) fn insert(&mut self, key: &Digest, item: T, weight: usize) {
        if self.filled * 4 >= self.entries.len() && self.entries.len() < MAX_CAPACITY {
            self.grow();
        }

        let index = self.index(key.lanes);
        if let Some(old) = self.entries[index].take() {
            self.filled -= 1;
            self.weight -= old.weight;
        }
        if self.weight + weight <= MAX_WEIGHT {
            self.filled += 1;
            self.weight += weight;
            self.entries[index] = Some(Entry { key: key.lanes, weight, item });
        }
    }

    #[cold]
    fn grow(&mut self) {
        let capacity = (2 * self.entries.len()).max(FIRST_CAPACITY);
        let old = std::mem::replace(&mut self.entries, Vec::from_iter((0..capacity).map(|_| None)));
        for entry in old.into_iter().flatten() {
            let index = self.index(entry.key);
            self.entries[index] = Some(entry);
        }
    }
}
