//! A per-thread cache of recently seen states, which saves lookups in the table.
//!
//! Most successors were seen before, and most of those a moment ago: siblings reach the same states, and a step that
//! changes nothing leads back to its origin. Each thread has a small direct-mapped cache, which fits into the cache of
//! its core.
//!
//! * A state's *link* packs its parent and the index of the action taken there into one number.
//! * `compare` is set when several threads share a level, so that the smallest link to a state must win.

/// The base-2 logarithms of the minimum and maximum number of cache entries. 2^14 entries take 256 KiB.
const MIN_BITS: u32 = 8;
const MAX_BITS: u32 = 14;
/// The cache grows with the search: it has one entry per this many states found.
const STATES_PER_ENTRY: u64 = 4;

pub(crate) struct Recent {
    fingerprints: Vec<u128>,
    /// The parent link of each cached state. Used only if `compare` is set, so that the smallest link to a
    /// state wins.
    links: Vec<u64>,
    compare: bool,
}

/// Creates empty cache entries. Each holds a fingerprint that maps to another index, so it never produces a
/// hit.
fn vacant(entries: usize) -> Vec<u128> {
    (0..entries as u128).map(|index| !index).collect()
}

impl Recent {
    pub(crate) fn new() -> Self {
        Recent { fingerprints: vacant(1 << MIN_BITS), links: Vec::new(), compare: false }
    }

    /// Returns `true` on a cache hit. If `compare` is set, a hit also requires that the cached parent link is
    /// at most `link`. On a miss the state is cached, and the caller must look it up in the table: a miss does
    /// not mean that the state is new.
    ///
    /// A link in the cache may be greater than the current one in the table, never less.
    #[inline]
    pub(crate) fn check_and_insert(&mut self, fingerprint: u128, link: u64) -> bool {
        // Index by the low bits of the fingerprint, because the state table uses the high bits.
        let index = fingerprint as usize & (self.fingerprints.len() - 1);
        let mut is_hit = self.fingerprints[index] == fingerprint;
        self.fingerprints[index] = fingerprint;

        if self.compare {
            // Hits are unpredictable, so this does not branch on them.
            is_hit &= self.links[index] <= link;
            self.links[index] = std::hint::select_unpredictable(is_hit, self.links[index], link);
        }
        is_hit
    }

    /// Whether [`Recent::check_and_insert`] would hit.
    #[inline]
    pub(crate) fn contains(&self, fingerprint: u128, link: u64) -> bool {
        let index = fingerprint as usize & (self.fingerprints.len() - 1);
        self.fingerprints[index] == fingerprint && (!self.compare || self.links[index] <= link)
    }

    /// Prepares the cache for a new level. The cache grows with the search, so that small searches stay cheap.
    /// The cached parent links are cleared, because they are stale unless the previous level also compared
    /// links.
    pub(crate) fn prepare(&mut self, found: u64, compare: bool) {
        let entries = (found / STATES_PER_ENTRY).max(1);
        let wanted = 1 << entries.ilog2().clamp(MIN_BITS, MAX_BITS);
        if wanted > self.fingerprints.len() {
            self.fingerprints = vacant(wanted);
        }

        self.compare = compare;
        if compare {
            self.links.clear();
            self.links.resize(self.fingerprints.len(), u64::MAX);
        }
    }
}
