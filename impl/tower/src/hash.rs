//! Hashes that are the same in every process.

use std::hash::{Hash, Hasher};

/// A request extension that replaces the path and query as the key of [`Policy::Hash`](crate::Policy::Hash).
///
/// ```
/// let request = http::Request::get("/cart").extension(quorate_tower::HashKey::new(b"user-17")).body(());
/// ```
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct HashKey(pub(crate) u64);

impl HashKey {
    /// The key for these bytes.
    pub fn new(bytes: &[u8]) -> HashKey {
        let mut hasher = Fnv::EMPTY;
        hasher.write(bytes);
        HashKey(hasher.0)
    }
}

/// The number of the zone with this name.
pub fn zone_id(name: &str) -> u32 {
    HashKey::new(name.as_bytes()).0 as u32
}

pub(crate) fn of<K: Hash>(key: &K) -> u64 {
    let mut hasher = Fnv::EMPTY;
    key.hash(&mut hasher);
    hasher.finish()
}

/// FNV-1a.
struct Fnv(u64);

impl Fnv {
    const EMPTY: Fnv = Fnv(0xCBF2_9CE4_8422_2325);
}

impl Hasher for Fnv {
    fn write(&mut self, bytes: &[u8]) {
        self.0 =
            bytes.iter().fold(self.0, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01B3));
    }

    fn finish(&self) -> u64 {
        self.0
    }
}
