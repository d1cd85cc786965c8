//! One page: a sorted run of entries that clones of a map share.

use quorate_machine::Weigh;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::{
    cmp::Ordering,
    fmt,
    hash::{self, BuildHasher, Hash},
    sync::Arc,
};

/// The maximum number of entries in a page.
pub(super) const MAX_ENTRIES: usize = 256;

/// The maximum weight of a page, in bytes. Only a page with a single entry may exceed it.
pub(super) const MAX_WEIGHT: u64 = 256 << 10;

/// A page grows by at most this many entries at a time. Doubling would leave a third of a large map's memory unused.
const MAX_SPARE_ENTRIES: usize = 16;

/// One page: a shared, immutable run of entries. It serialises as a list of pairs.
pub struct Page<K, V>(pub(super) Arc<Inner<K, V>>);

#[derive(Clone)]
pub(super) struct Inner<K, V> {
    pub(super) entries: Vec<(K, V)>,
    /// The [`Fingerprint`] of each entry's key.
    fingerprints: Vec<Fingerprint>,
    pub(super) weight: u64,
}

/// A 16-bit hash of a key. A search scans a page's contiguous fingerprints, and loads only the matching key,
/// whereas a binary search would load eight scattered keys. A hash table would be faster to search. But
/// inserting into it would take microseconds, because the indices of all later entries in the page change.
type Fingerprint = u16;

/// The number of fingerprints in a cache line. They are compared together, in a few vector instructions.
const PER_CACHE_LINE: usize = 32;

fn fingerprint<K: Hash>(key: &K) -> Fingerprint {
    foldhash::fast::FixedState::default().hash_one(key) as Fingerprint
}

impl<K: Hash, V> Inner<K, V> {
    /// The index of a key in this page.
    pub(super) fn index_of(&self, key: &K) -> Option<usize>
    where
        K: Eq,
    {
        self.index_where(key, |other| other == key)
    }

    /// The index of the key that hashes like `key`, and that `matches`.
    pub(super) fn index_where(&self, key: &impl Hash, matches: impl Fn(&K) -> bool) -> Option<usize> {
        let wanted = fingerprint(key);
        let mut index = self.find_fingerprint(wanted, 0)?;
        while !matches(&self.entries[index].0) {
            index = self.find_fingerprint(wanted, index + 1)?;
        }
        Some(index)
    }

    /// Prefetches the fingerprints, by reading one in each cache line.
    #[inline]
    pub(super) fn touch(&self) -> Fingerprint {
        self.fingerprints.iter().step_by(PER_CACHE_LINE).fold(0, |sum, fingerprint| sum ^ fingerprint)
    }

    /// The first index at or after `from` whose fingerprint is `wanted`.
    fn find_fingerprint(&self, wanted: Fingerprint, from: usize) -> Option<usize> {
        let fingerprints = &self.fingerprints[from..];
        let has = |run: &[Fingerprint; PER_CACHE_LINE]| {
            run.iter().fold(false, |found, fingerprint| found | (*fingerprint == wanted))
        };
        let passed = PER_CACHE_LINE * fingerprints.as_chunks().0.iter().take_while(|run| !has(run)).count();
        Some(from + passed + fingerprints[passed..].iter().position(|fingerprint| *fingerprint == wanted)?)
    }

    pub(super) fn insert(&mut self, index: usize, key: K, value: V) {
        if self.entries.len() == self.entries.capacity() {
            self.entries.reserve_exact(self.entries.len().min(MAX_SPARE_ENTRIES));
        }

        self.fingerprints.insert(index, fingerprint(&key));
        self.entries.insert(index, (key, value));
    }

    pub(super) fn remove(&mut self, index: usize) -> (K, V) {
        self.fingerprints.remove(index);
        self.entries.remove(index)
    }
}

impl<K, V> Page<K, V> {
    /// The entries, by ascending key.
    pub fn entries(&self) -> &[(K, V)] {
        &self.0.entries
    }

    /// A page with the same keys and converted values.
    #[allow(dead_code, reason = "only `lock` uses it, and the build for loom omits that module")]
    pub(crate) fn map<W: Weigh>(&self, convert: impl Fn(&V) -> W) -> Page<K, W>
    where
        K: Clone + Hash + Weigh,
    {
        Page::new(self.entries().iter().map(|(key, value)| (key.clone(), convert(value))).collect())
    }

    /// The values, for changes that keep their weights.
    pub(crate) fn values_mut(&mut self) -> impl Iterator<Item = &mut V>
    where
        K: Clone,
        V: Clone,
    {
        Arc::make_mut(&mut self.0).entries.iter_mut().map(|(_, value)| value)
    }

    pub(super) fn is_overfull(&self) -> bool {
        self.0.entries.len() > MAX_ENTRIES || (self.0.weight > MAX_WEIGHT && self.0.entries.len() > 1)
    }

    /// Whether adding an entry of this weight would exceed the page's limits.
    pub(super) fn is_full(&self, added: u64) -> bool {
        self.0.entries.len() == MAX_ENTRIES || self.0.weight + added > MAX_WEIGHT
    }
}

impl<K: Hash + Weigh, V: Weigh> Page<K, V> {
    pub(super) fn new(mut entries: Vec<(K, V)>) -> Self {
        entries.shrink_to_fit();
        let weight = entries.iter().map(|(key, value)| weigh(key, value)).sum();
        let fingerprints = entries.iter().map(|(key, _)| fingerprint(key)).collect();
        Page(Arc::new(Inner { entries, fingerprints, weight }))
    }
}

pub(super) fn weigh<K: Weigh, V: Weigh>(key: &K, value: &V) -> u64 {
    key.weight() + value.weight()
}

impl<K, V> Clone for Page<K, V> {
    fn clone(&self) -> Self {
        Page(Arc::clone(&self.0))
    }
}

impl<K: PartialEq, V: PartialEq> PartialEq for Page<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.0.entries == other.0.entries
    }
}

impl<K: Eq, V: Eq> Eq for Page<K, V> {}

impl<K: PartialOrd, V: PartialOrd> PartialOrd for Page<K, V> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        self.0.entries.partial_cmp(&other.0.entries)
    }
}

impl<K: Ord, V: Ord> Ord for Page<K, V> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.0.entries.cmp(&other.0.entries)
    }
}

impl<K: Hash, V: Hash> Hash for Page<K, V> {
    fn hash<H: hash::Hasher>(&self, state: &mut H) {
        self.0.entries.hash(state);
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for Page<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.entries.fmt(f)
    }
}

impl<K: Serialize, V: Serialize> Serialize for Page<K, V> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.entries.serialize(serializer)
    }
}

impl<'de, K: Deserialize<'de> + Hash + Weigh, V: Deserialize<'de> + Weigh> Deserialize<'de> for Page<K, V> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let entries = Vec::deserialize(deserializer)?;
        if entries.len() > MAX_ENTRIES {
            return Err(serde::de::Error::custom(format!(
                "expected at most {MAX_ENTRIES} entries in a page, got {}",
                entries.len()
            )));
        }
        Ok(Page::new(entries))
    }
}
