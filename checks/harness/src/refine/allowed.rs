//! A cache of the steps that were found to refine the specification.
//!
//! It is direct-mapped, and holds its values inline, so that a lookup reads one cache line.

use std::sync::{Mutex, MutexGuard, PoisonError};

/// The number of separately locked shards, and of entries in each (3 MiB in all).
const SHARDS: usize = 32;
const ENTRIES: usize = 4_096;

/// The adequacy counters that a step raises: up to eight indices, each stored plus one in a byte.
#[derive(Clone, Copy, Default)]
pub(super) struct Counters(u64);

impl Counters {
    /// These counters and one more; `None` if it does not fit.
    #[inline]
    pub(super) fn with(self, counter: usize) -> Option<Counters> {
        let byte = u8::try_from(counter + 1).ok()?;
        let shifted = self.0.checked_mul(256)?;
        Some(Counters(shifted | u64::from(byte)))
    }
}

impl Iterator for Counters {
    type Item = usize;

    #[inline]
    fn next(&mut self) -> Option<usize> {
        let counter = usize::from(self.0 as u8).checked_sub(1)?;
        self.0 >>= 8;
        Some(counter)
    }
}

/// A key and its value. An entry without counters is vacant.
#[derive(Clone, Copy, Default)]
struct Entry {
    key: [u8; 16],
    counters: Counters,
}

/// A shard is allocated on first use, because small searches and random runs need none.
#[derive(Default)]
pub(super) struct Allowed(Box<[Mutex<Vec<Entry>>; SHARDS]>);

impl Allowed {
    fn shard(&self, number: usize) -> MutexGuard<'_, Vec<Entry>> {
        self.0[number % SHARDS].lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn get(&self, key: u128) -> Option<Counters> {
        let shard = self.shard(key as usize / ENTRIES);
        let entry = shard.get(key as usize % ENTRIES)?;
        let is_hit = entry.key == key.to_le_bytes() && entry.counters.0 != 0;
        is_hit.then_some(entry.counters)
    }

    pub(super) fn keep(&self, key: u128, counters: Counters) {
        let mut shard = self.shard(key as usize / ENTRIES);
        shard.resize(ENTRIES, Entry::default());
        shard[key as usize % ENTRIES] = Entry { key: key.to_le_bytes(), counters };
    }

    pub(super) fn clear(&self) {
        for number in 0..SHARDS {
            *self.shard(number) = Vec::new();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_belongs_to_its_whole_key() {
        let counters = (0..8).try_fold(Counters::default(), Counters::with).expect("expected eight to fit");
        assert!(counters.with(0).is_none() && Counters::default().with(255).is_none());
        let allowed = Allowed::default();
        allowed.keep(1, counters);
        assert!(allowed.get(1).is_some_and(|counters| counters.eq((0..8).rev())));
        assert!((0..128).all(|bit| allowed.get(1 ^ (1 << bit)).is_none()));
    }
}
