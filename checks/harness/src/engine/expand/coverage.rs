//! Counts how often each kind of action was taken.

use quorate_spec::Kind;

/// Size of the cache that maps the address of a kind's name to its index. A power of two.
const CACHE: usize = 64;

/// Counts by kind: the declared kinds first, in their order, then undeclared ones as they appear.
#[derive(Clone)]
pub(crate) struct Coverage {
    counts: Vec<(Kind, u64)>,
    cache: [CacheEntry; CACHE],
}

/// The address and length of a kind's name, and the kind's index in the counts.
#[derive(Clone, Copy, Default)]
struct CacheEntry {
    address: usize,
    length: usize,
    index: usize,
}

impl Coverage {
    pub(crate) fn new(kinds: &[Kind]) -> Self {
        let counts = kinds.iter().map(|kind| (*kind, 0)).collect();
        Coverage { counts, cache: [CacheEntry::default(); CACHE] }
    }

    /// The index of a kind, for [`Coverage::count`]. An undeclared kind is added. This runs for
    /// every step, so the index is cached by the address of the kind's name.
    #[inline]
    pub(crate) fn index(&mut self, kind: Kind) -> usize {
        let address = kind.0.as_ptr() as usize;
        let length = kind.0.len();

        // Fibonacci hashing: the top bits of the product select the slot.
        let hash = address.wrapping_mul(0x9e37_79b9_7f4a_7c15_u64 as usize);
        let slot = hash >> (usize::BITS - const { CACHE.ilog2() });
        let cached = self.cache[slot];
        if cached.address == address && cached.length == length {
            return cached.index;
        }

        let index = self.find_or_add(kind);
        self.cache[slot] = CacheEntry { address, length, index };
        index
    }

    #[inline]
    pub(crate) fn count(&mut self, index: usize) {
        let (_, count) = &mut self.counts[index];
        *count += 1;
    }

    /// Adds another thread's counts.
    pub(crate) fn add(&mut self, other: &Coverage) {
        for (kind, count) in &other.counts {
            self.put(*kind, *count);
        }
    }

    /// Adds to the count of one kind.
    pub(crate) fn put(&mut self, kind: Kind, count: u64) {
        let index = self.find_or_add(kind);
        let (_, total) = &mut self.counts[index];
        *total += count;
    }

    pub(crate) fn clear(&mut self) {
        for (_, count) in &mut self.counts {
            *count = 0;
        }
    }

    pub(crate) fn counts(&self) -> &[(Kind, u64)] {
        &self.counts
    }

    /// The index of `kind` in the counts. A new kind is appended with a count of 0.
    fn find_or_add(&mut self, kind: Kind) -> usize {
        if let Some(index) = self.counts.iter().position(|(known, _)| *known == kind) {
            return index;
        }
        self.counts.push((kind, 0));
        self.counts.len() - 1
    }
}
