//! A per-thread cache of recently seen states, which saves lookups in the table.
//!
//! Most successors were seen before, and most of those a moment ago: siblings reach the same states, and a step that
//! changes nothing leads back to its origin. Each thread has a small direct-mapped cache, which fits into the cache of
//! its core.

/// The minimum and maximum size, as powers of two. 2^14 entries take 256 KiB.
const MIN_BITS: u32 = 8;
const MAX_BITS: u32 = 14;
/// The number of states found per cache entry; the cache grows with the search.
const STATES_PER_ENTRY: u64 = 4;

pub(super) struct Recent {
    prints: Vec<u128>,
    /// The links of the cached states, used if links are compared.
    links: Vec<u64>,
    compare: bool,
}

/// Empty entries. Each holds a fingerprint that belongs at another index, so a lookup never matches it.
fn vacant(entries: usize) -> Vec<u128> {
    (0..entries as u128).map(|index| !index).collect()
}

impl Recent {
    pub(super) fn new() -> Self {
        Recent { prints: vacant(1 << MIN_BITS), links: Vec::new(), compare: false }
    }

    /// Whether this state is in the cache (and, if links are compared, with a link that is not greater). Otherwise it
    /// is added, and the caller must look it up in the table: `false` does not mean that the state is new.
    ///
    /// A link in the cache may be greater than the current one in the table, never less.
    #[inline]
    pub(super) fn knew(&mut self, fingerprint: u128, link: u64) -> bool {
        // Indexed by the low bits, because the table uses the high ones.
        let index = fingerprint as usize & (self.prints.len() - 1);
        let mut knew = std::mem::replace(&mut self.prints[index], fingerprint) == fingerprint;
        if self.compare {
            knew &= self.links[index] <= link;
            self.links[index] = std::hint::select_unpredictable(knew, self.links[index], link);
        }
        knew
    }

    /// Prepares the cache for a level. It grows with the search, so that small searches do not pay for a large cache.
    /// Links are only valid if they were compared in the level before, so they are cleared.
    pub(super) fn prepare(&mut self, found: u64, compare: bool) {
        let wanted = 1 << (found / STATES_PER_ENTRY).max(1).ilog2().clamp(MIN_BITS, MAX_BITS);
        if wanted > self.prints.len() {
            self.prints = vacant(wanted);
        }
        self.compare = compare;
        if compare {
            self.links.clear();
            self.links.resize(self.prints.len(), u64::MAX);
        }
    }
}
