//! Concurrent caches with 128-bit digests as keys; see the report's collision odds.

use std::{
    any::Any,
    marker::PhantomData,
    sync::{Arc, PoisonError, RwLock},
};

/// The number of shards, to reduce contention.
const SHARDS: usize = 64;

/// The number of slots at which a shard of a bounded table stops growing.
const MAX_SLOTS: usize = 512;

/// A concurrent table from digests to shared values.
pub(crate) struct Memo<V> {
    table: Table,
    values: PhantomData<Arc<V>>,
}

impl<V> Default for Memo<V> {
    fn default() -> Self {
        Memo { table: Table::new(Eviction::Never), values: PhantomData }
    }
}

impl<V: Any + Send + Sync> Memo<V> {
    /// The value at `key`, if it is cached.
    #[inline]
    pub(crate) fn get(&self, key: u128) -> Option<Arc<V>> {
        self.table.get(key).map(typed)
    }

    /// Inserts and returns `value`, or returns the value that is already cached.
    pub(crate) fn keep(&self, key: u128, value: V) -> Arc<V> {
        typed(self.table.keep(key, Arc::new(value)))
    }

    /// The value at `key`, computed by `make` the first time.
    ///
    /// # Panics
    /// If `make` panics. Nothing is cached then.
    pub(crate) fn get_or(&self, key: u128, make: impl FnOnce() -> V) -> Arc<V> {
        let (value, _) = self.get_or_with_hit(key, make);
        value
    }

    /// Like [`Memo::get_or`], and also returns whether the value was already cached.
    pub(crate) fn get_or_with_hit(&self, key: u128, make: impl FnOnce() -> V) -> (Arc<V>, bool) {
        match self.get(key) {
            Some(found) => (found, true),
            None => (self.keep(key, make()), false),
        }
    }
}

impl<V> Memo<V> {
    /// Empties the cache.
    pub(crate) fn clear(&self) {
        self.table.clear();
    }
}

pub(crate) type Value = Arc<dyn Any + Send + Sync>;

#[inline]
pub(crate) fn typed<V: Any + Send + Sync>(value: Value) -> Arc<V> {
    let Ok(value) = value.downcast() else { unreachable!("a key belongs to values of one type") };
    value
}

/// The entries that a table drops when it needs room.
#[derive(Clone, Copy)]
pub(crate) enum Eviction {
    Never,
    /// Those whose value has no other owner.
    Unused,
    /// All entries of a shard that has [`MAX_SLOTS`] slots.
    WhenFull,
}

/// Open addressing with linear probing, so that most lookups read one cache line.
#[derive(Default)]
struct Shard {
    /// Their number is 0 or a power of two.
    slots: Vec<Option<(u128, Value)>>,
    len: usize,
}

/// Spreads a key, because a mapping's view may be a small number.
#[inline]
fn spread(key: u128) -> usize {
    let folded = key as u64 ^ ((key >> 64) as u64).rotate_left(32);
    let product = u128::from(folded) * 0x9e37_79b9_7f4a_7c15;
    (product ^ (product >> 64)) as usize
}

impl Shard {
    /// The slot that holds `key`, or else the one that would.
    #[inline]
    fn position(&self, key: u128) -> usize {
        let mask = self.slots.len().saturating_sub(1);
        // The low bits have already selected the shard.
        let mut index = (spread(key) / SHARDS) & mask;
        while let Some(Some((other, _))) = self.slots.get(index)
            && *other != key
        {
            index = (index + 1) & mask;
        }
        index
    }

    /// Evicts entries, and rehashes the others into a shard that is at most half full.
    fn make_room(&mut self, eviction: Eviction) {
        let mut entries = std::mem::take(&mut self.slots);
        let size = entries.len();
        entries.retain(|slot| {
            slot.as_ref().is_some_and(|(_, value)| match eviction {
                Eviction::Never => true,
                Eviction::Unused => Arc::strong_count(value) > 1,
                Eviction::WhenFull => size < MAX_SLOTS,
            })
        });

        self.len = entries.len();
        self.slots = vec![None; (self.len * 2).next_power_of_two().max(size).max(8)];
        for (key, value) in entries.into_iter().flatten() {
            let index = self.position(key);
            self.slots[index] = Some((key, value));
        }
    }
}

/// The type-erased table, which is compiled once.
pub(crate) struct Table {
    shards: Vec<RwLock<Shard>>,
    eviction: Eviction,
}

impl Table {
    pub(crate) fn new(eviction: Eviction) -> Self {
        Table { shards: (0..SHARDS).map(|_| RwLock::default()).collect(), eviction }
    }

    pub(crate) fn get(&self, key: u128) -> Option<Value> {
        let shard = self.shards[spread(key) % SHARDS].read().unwrap_or_else(PoisonError::into_inner);
        let (_, value) = shard.slots.get(shard.position(key))?.as_ref()?;
        Some(Arc::clone(value))
    }

    /// Inserts and returns `value`, or returns the value that another thread inserted in the meantime.
    pub(crate) fn keep(&self, key: u128, value: Value) -> Value {
        let mut shard = self.shards[spread(key) % SHARDS].write().unwrap_or_else(PoisonError::into_inner);
        let is_three_quarters_full = shard.len * 4 >= shard.slots.len() * 3;
        if is_three_quarters_full {
            shard.make_room(self.eviction);
        }

        let index = shard.position(key);
        if shard.slots[index].is_none() {
            shard.len += 1;
        }
        let (_, stored) = shard.slots[index].get_or_insert((key, value));
        Arc::clone(stored)
    }

    pub(crate) fn clear(&self) {
        for shard in &self.shards {
            *shard.write().unwrap_or_else(PoisonError::into_inner) = Shard::default();
        }
    }

    #[cfg(test)]
    fn len(&self) -> usize {
        self.shards.iter().map(|shard| shard.read().unwrap_or_else(PoisonError::into_inner).len).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_evicts_only_what_its_policy_allows() {
        let count = SHARDS * MAX_SLOTS;
        let keys = || (0..count as u128).map(|number| number << (number % 2 * 64));
        for eviction in [Eviction::Never, Eviction::Unused, Eviction::WhenFull] {
            let table = Table::new(eviction);
            let all = keys().map(|key| typed::<u128>(table.keep(key, Arc::new(key))));
            let used: Vec<_> = all.filter(|key| **key % 101 == 0).collect();
            assert!(keys().all(|key| table.get(key).is_none_or(|value| *typed::<u128>(value) == key)));
            assert_eq!(table.len() == count, matches!(eviction, Eviction::Never));
            let has_used = used.iter().all(|key| table.get(**key).is_some());
            assert_eq!(has_used, !matches!(eviction, Eviction::WhenFull));
        }
    }
}
