//! Remembers what a step does to a replica.
//!
//! A machine is a pure value, so a step is a function of the replica's state and the input. A search meets the same
//! pair in very many global states: each is computed once. Keys are 128-bit digests; see the report's collision odds.

use foldhash::fast::FixedState;
use std::{
    any::Any,
    collections::HashMap,
    marker::PhantomData,
    sync::{Arc, PoisonError, RwLock},
};

/// Shards, so that threads rarely meet.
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
    /// If `make` does; nothing is then remembered.
    pub(crate) fn get_or(&self, key: u128, make: impl FnOnce() -> V) -> Arc<V> {
        self.get_or_say(key, make).0
    }

    /// Like [`Memo::get_or`]; says too whether the value was remembered.
    pub(crate) fn get_or_say(&self, key: u128, make: impl FnOnce() -> V) -> (Arc<V>, bool) {
        let (value, is_remembered) = match self.table.get(key) {
            Some(found) => (found, true),
            None => (self.table.keep(key, Arc::new(make())), false),
        };
        let Ok(value) = value.downcast() else { unreachable!("a memo keeps values of one type") };
        (value, is_remembered)
    }
}

impl<V> Memo<V> {
    /// Forgets everything.
    pub(crate) fn clear(&self) {
        self.table.clear();
    }

    /// How many values are remembered.
    pub(crate) fn len(&self) -> usize {
        self.table.len()
    }
}

type Value = Arc<dyn Any + Send + Sync>;

type Shard = RwLock<HashMap<u128, Value, FixedState>>;

/// The values without their type, so that the table is compiled once.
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

    /// Returns `value`, or the one that another thread has kept in the meantime.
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
