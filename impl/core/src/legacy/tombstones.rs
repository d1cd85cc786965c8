//! Tombstones in bounded memory. A tombstone records the log index at which a key, instance or list was deleted.
//!
//! A query for a deleted list must always return at least the index of the deletion, because a smaller index
//! would look like an earlier state. One tombstone per name would grow with every service that ever existed.
//! So names are hashed into 4,096 buckets, and each bucket stores the highest index of its names. The index
//! is then exact or too high. An index that is too high costs a client one spurious wake-up.

use crate::pages::{Page, Pages};
use serde::{Deserialize, Serialize};

/// The number of buckets into which deleted names are hashed.
const BUCKETS: u64 = 4_096;

/// For each hash bucket, the index of the last log entry that deleted a name in that bucket.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Tombstones(Pages<u16, u64>);

impl Tombstones {
    /// Records that the entry with index `now` deleted this name.
    pub(super) fn record<'n>(&mut self, name: impl IntoIterator<Item = &'n str>, now: u64) {
        let bucket = bucket(name);
        self.0.insert(bucket, now);
    }

    /// An upper bound on the index at which this name was last deleted; 0 if no name in its bucket was deleted.
    pub(super) fn last<'n>(&self, name: impl IntoIterator<Item = &'n str>) -> u64 {
        self.0.get(&bucket(name)).copied().unwrap_or_default()
    }

    pub(super) fn pages(&self) -> &Pages<u16, u64> {
        &self.0
    }

    /// Rebuilds the tombstones from snapshot pages; `None` if the pages are not in order.
    pub(super) fn restore(pages: Vec<Page<u16, u64>>) -> Option<Tombstones> {
        let pages = Pages::restore(pages)?;
        let is_sound = Pages::iter(&pages).all(|(bucket, _): (&u16, &u64)| u64::from(*bucket) < BUCKETS);
        is_sound.then_some(Tombstones(pages))
    }
}

/// The bucket of a name with several components, by 64-bit FNV-1a (Fowler, Noll and Vo). The standard
/// library's hasher is not used, because replicas built by different compilers must agree on the bucket.
fn bucket<'n>(name: impl IntoIterator<Item = &'n str>) -> u16 {
    let bytes = name.into_iter().flat_map(|part| part.bytes().chain([0xFF]));
    let hash = bytes.fold(0xCBF2_9CE4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01B3)
    });
    ((hash ^ hash >> 32) % BUCKETS) as u16
}
