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
        HashKey(of_bytes(bytes))
    }
}

/// The number of the zone with this name.
pub fn zone_id(name: &str) -> u32 {
    of_bytes(name.as_bytes()) as u32
}

/// Unlike [`of`], this hashes no length before the bytes.
pub(crate) fn of_bytes(bytes: &[u8]) -> u64 {
    let mut hasher = Fnv::EMPTY;
    hasher.write(bytes);
    hasher.finish()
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
    const PRIME: u64 = 0x100_0000_01B3;
}

impl Hasher for Fnv {
    fn write(&mut self, bytes: &[u8]) {
        for byte in bytes {
            self.0 = (self.0 ^ u64::from(*byte)).wrapping_mul(Fnv::PRIME);
        }
    }

    fn finish(&self) -> u64 {
        self.0
    }
}
