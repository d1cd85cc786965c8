//! Counts how often each kind of action was taken.

use quorate_spec::Kind;

/// Size of the cache that maps the address of a kind's name to its index. A power of two.
const CACHE: usize = 64;

/// Counts by kind: the declared kinds first, in their order, then undeclared ones as they appear.
#[derive(Clone)]
pub(super) struct Coverage {
    counts: Vec<(Kind, u64)>,
    /// The cache. Each entry holds the address and length of a kind's name, and the kind's index in `counts`.
    cache: [(usize, usize, usize); CACHE],
}

impl Coverage {
    pub(super) fn new(kinds: &[Kind]) -> Self {
        Coverage { counts: kinds.iter().map(|kind| (*kind, 0)).collect(), cache: [(0, 0, 0); CACHE] }
    }

    /// The index of a kind, for [`Coverage::count`].
    #[inline]
    pub(super) fn index(&mut self, kind: Kind) -> usize {
        let address = kind.0.as_ptr() as usize;
        let length = kind.0.len();
        let slot = (address.wrapping_mul(0x9e37_79b9_7f4a_7c15_u64 as usize) >> (usize::BITS - 6)) % CACHE;
        let known = self.cache[slot];
        if known.0 == address && known.1 == length {
            return known.2;
        }

        let index = self.find(kind);
        self.cache[slot] = (address, length, index);
        index
    }

    #[inline]
    pub(super) fn count(&mut self, index: usize) {
        self.counts[index].1 += 1;
    }

    /// Adds another thread's counts.
    pub(super) fn add(&mut self, other: &Coverage) {
        for (kind, count) in other.counts.iter() {
            self.put(*kind, *count);
        }
    }

    /// Adds to the count of one kind.
    pub(super) fn put(&mut self, kind: Kind, count: u64) {
        let index = self.find(kind);
        self.counts[index].1 += count;
    }

    pub(super) fn clear(&mut self) {
        for (_, count) in self.counts.iter_mut() {
            *count = 0;
        }
    }

    pub(super) fn counts(&self) -> &[(Kind, u64)] {
        &self.counts
    }

    fn find(&mut self, kind: Kind) -> usize {
        self.counts.iter().position(|(known, _)| *known == kind).unwrap_or_else(|| {
            self.counts.push((kind, 0));
            self.counts.len() - 1
        })
    }
}
