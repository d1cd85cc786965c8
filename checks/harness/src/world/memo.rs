//! A cache for the results of replica steps.
//!
//! A machine is deterministic, so a step is a function of the replica's state and the input. A search meets
//! the same pair in many global states, and computes it once. Keys are 128-bit digests; see the report's
//! collision odds.

use foldhash::fast::FixedState;
use std::{
    any::Any,
    collections::HashMap,
    marker::PhantomData,
    sync::{Arc, PoisonError, RwLock},
};

/// The number of shards, to reduce contention.
const SHARDS: usize = 64;

/// A concurrent table from digests to shared values.
pub(crate) struct Memo<V> {
    table: Table,
    values: PhantomData<Arc<V>>,
}

impl<V> Default for Memo<V> {
    fn default() -> Self {
        Memo { table: Table::new(), values: PhantomData }
    }
}

impl<V: Any + Send + Sync> Memo<V> {
    /// The value at `key`, computed by `make` the first time.
    ///
    /// # Panics
    /// If `make` panics. Nothing is cached then.
    pub(crate) fn get_or(&self, key: u128, make: impl FnOnce() -> V) -> Arc<V> {
        self.get_or_with_hit(key, make).0
    }

    /// Like [`Memo::get_or`], and also returns whether the value was already cached.
    pub(crate) fn get_or_with_hit(&self, key: u128, make: impl FnOnce() -> V) -> (Arc<V>, bool) {
        let (value, is_cached) = match self.table.get(key) {
            Some(found) => (found, true),
            None => (self.table.keep(key, Arc::new(make())), false),
        };
        let Ok(value) = value.downcast() else { unreachable!("a cache holds values of one type") };
        (value, is_cached)
    }
}

impl<V> Memo<V> {
    /// Empties the cache.
    pub(crate) fn clear(&self) {
        self.table.clear();
    }

    /// The number of cached values.
    pub(crate) fn len(&self) -> usize {
        self.table.len()
    }
}

type Value = Arc<dyn Any + Send + Sync>;

type Shard = RwLock<HashMap<u128, Value, FixedState>>;

/// The type-erased table, which is compiled once.
struct Table(Vec<Shard>);

impl Table {
    fn new() -> Self {
        Table((0..SHARDS).map(|_| RwLock::default()).collect())
    }

    fn shard(&self, key: u128) -> &Shard {
        &self.0[(key >> 7) as usize % SHARDS]
    }

    fn get(&self, key: u128) -> Option<Value> {
        self.shard(key).read().unwrap_or_else(PoisonError::into_inner).get(&key).cloned()
    }

    /// Inserts and returns `value`, or returns the value that another thread inserted in the meantime.
    fn keep(&self, key: u128, value: Value) -> Value {
        Arc::clone(
            self.shard(key).write().unwrap_or_else(PoisonError::into_inner).entry(key).or_insert(value),
        )
    }

    fn clear(&self) {
        for shard in &self.0 {
            *shard.write().unwrap_or_else(PoisonError::into_inner) = HashMap::default();
        }
    }

    fn len(&self) -> usize {
        self.0.iter().map(|shard| shard.read().unwrap_or_else(PoisonError::into_inner).len()).sum()
    }
}
