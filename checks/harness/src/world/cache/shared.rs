//! Immutable values that many states share. The hash of each value is computed once and cached.

use super::memo::{Value, typed};
use crate::engine::Fingerprinter;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::{
    any::Any,
    cell::Cell,
    fmt,
    hash::{Hash, Hasher},
    ops::Deref,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
};

/// The engine's hasher, with methods that are not inlined. Inlining would make the `Hash` code of every type in a
/// world several times larger.
struct Outlined(Fingerprinter);

macro_rules! forward {
    ($($method:ident: $type:ty),*) => {
        $(#[inline(never)]
        fn $method(&mut self, value: $type) {
            self.0.$method(value);
        })*
    };
}

impl Hasher for Outlined {
    fn finish(&self) -> u64 {
        self.0.finish()
    }

    forward!(write: &[u8], write_u8: u8, write_u16: u16, write_u32: u32, write_u64: u64, write_u128: u128, write_usize: usize, write_isize: isize);
}

/// A 128-bit digest from `Hash`, the same in every run and on every thread.
pub(crate) fn digest<T: Hash + ?Sized>(value: &T) -> u128 {
    let mut hasher = Outlined(Fingerprinter::new());
    value.hash(&mut hasher);
    hasher.0.both()
}

/// Combines two digests. The order matters.
#[inline]
pub(crate) fn mix(one: u128, other: u128) -> u128 {
    /// An odd multiplier with no regular bit pattern.
    const ODD: u128 = 0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835;
    let product = (one.rotate_left(23) ^ other).wrapping_mul(ODD);
    product ^ (product >> 67)
}

/// The first serial number of [`Shared::number_densely`].
const DENSE: u64 = 1 << 63;

/// What remains of a merged message after an event takes one copy. [`Event`](crate::world::Event) has no field for it, so it is
/// a bit in the serial number of the event's envelope, where claims and traces do not see it.
#[derive(Clone, Copy, PartialEq)]
#[repr(u64)]
pub(crate) enum Remainder {
    Nothing = 1 << 61,
    More = 1 << 62,
}

/// A number that is unique in this process.
#[inline]
pub(crate) fn next_serial() -> u64 {
    /// Threads reserve this many numbers at a time, to avoid contention.
    const BLOCK: u64 = 1 << 16;
    static RESERVED: AtomicU64 = AtomicU64::new(0);
    thread_local!(static NEXT: Cell<u64> = const { Cell::new(0) });

    let mut serial = NEXT.get();
    let is_block_used_up = serial.is_multiple_of(BLOCK);
    if is_block_used_up {
        serial = RESERVED.fetch_add(BLOCK, Relaxed);
    }
    NEXT.set(serial + 1);
    serial
}

/// An immutable value behind an `Arc`, with a cached digest.
///
/// A state of a world differs from its predecessor in one replica and a few messages. The unchanged parts are
/// shared, and hashing a state reads a few cached digests instead of walking logs. `Hash` writes the digest,
/// and `Eq` compares the values themselves, so an audit that compares states by `Eq` still detects a broken
/// inner `Hash`.
pub struct Shared<T>(Arc<Inner<T>>);

/// The fields keep their order, so that the digest lies next to the reference count.
#[derive(Clone)]
#[repr(C)]
struct Inner<T> {
    /// 0 if the digest is computed on demand.
    digest: u128,
    serial: u64,
    value: T,
}

impl<T: Hash> Shared<T> {
    /// Wraps `value` and computes its digest.
    pub fn new(value: T) -> Self {
        Shared::wrap(value, true)
    }

    /// Wraps `value`, and computes its digest only if `is_digested`. Random runs rarely need digests.
    pub(crate) fn wrap(value: T, is_digested: bool) -> Self {
        Shared(Arc::new(Inner {
            digest: if is_digested { digest(&value) } else { 0 },
            serial: next_serial(),
            value,
        }))
    }

    /// The digest of the value.
    #[inline]
    pub fn digest(&self) -> u128 {
        if self.0.digest == 0 { self.digest_now() } else { self.0.digest }
    }

    #[cold]
    #[inline(never)]
    fn digest_now(&self) -> u128 {
        recent_digest(self.0.serial, &|| digest(&self.0.value))
    }
}

impl<T: Clone + Hash> Shared<T> {
    /// The value, for a change in place. It is copied only if it is shared.
    pub(crate) fn make_mut(&mut self) -> &mut T {
        let inner = Arc::make_mut(&mut self.0);
        inner.digest = 0;
        inner.serial = next_serial();
        &mut inner.value
    }

    pub(crate) fn into_value(self) -> T {
        Arc::unwrap_or_clone(self.0).value
    }
}

/// Remembers the digests that were last computed on demand. A random run of a refinement asks for those of the same disks
/// and history once for each claim.
fn recent_digest(serial: u64, compute: &dyn Fn() -> u128) -> u128 {
    const SLOTS: usize = 256;
    thread_local! {
        static RECENT: [Cell<Option<(u64, u128)>>; SLOTS] = const { [const { Cell::new(None) }; SLOTS] };
    }

    RECENT.with(|recent| {
        let slot = &recent[serial as usize % SLOTS];
        match slot.get() {
            Some((known, digest)) if known == serial => digest,
            _ => {
                let digest = compute();
                slot.set(Some((serial, digest)));
                digest
            }
        }
    })
}

impl<T: Any + Send + Sync> Shared<T> {
    #[inline]
    pub(crate) fn to_any(&self) -> Value {
        self.clone().0
    }

    #[inline]
    pub(crate) fn from_any(value: Value) -> Self {
        Shared(typed(value))
    }
}

impl<T> Shared<T> {
    /// Identifies the allocation. Unlike an address, it is never reused.
    #[inline]
    pub(crate) fn serial(&self) -> u64 {
        self.0.serial
    }

    /// An equal value that is marked with `remainder`.
    pub(crate) fn leaving(&self, remainder: Remainder) -> Self
    where
        T: Clone,
    {
        let unmarked = self.0.serial & !(Remainder::Nothing as u64 | Remainder::More as u64);
        Shared(Arc::new(Inner {
            digest: self.0.digest,
            serial: unmarked | remainder as u64,
            value: T::clone(self),
        }))
    }

    #[inline]
    pub(crate) fn remainder(&self) -> Option<Remainder> {
        [Remainder::Nothing, Remainder::More].into_iter().find(|mark| self.0.serial & *mark as u64 != 0)
    }

    /// Gives a new value a serial number from a separate range, which is dense enough for bit sets.
    pub(crate) fn number_densely(&mut self) {
        static NEXT: AtomicU64 = AtomicU64::new(DENSE);
        if let Some(inner) = Arc::get_mut(&mut self.0) {
            inner.serial = NEXT.fetch_add(1, Relaxed);
        }
    }

    #[inline]
    pub(crate) fn is_numbered_densely(&self) -> bool {
        self.0.serial >= DENSE
    }

    /// Like `==`, but lets cached digests tell most values apart.
    #[inline]
    pub(crate) fn equals(&self, other: &Self) -> bool
    where
        T: PartialEq,
    {
        let may_be_equal = || self.0.digest == other.0.digest || self.0.digest == 0 || other.0.digest == 0;
        self.same(other) || (may_be_equal() && **self == **other)
    }

    /// Whether both point to the same allocation. If they do not, they may still be equal.
    #[inline]
    pub fn same(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl<T> Clone for Shared<T> {
    #[inline]
    fn clone(&self) -> Self {
        Shared(Arc::clone(&self.0))
    }
}

impl<T> Deref for Shared<T> {
    type Target = T;
    #[inline]
    fn deref(&self) -> &T {
        &self.0.value
    }
}

impl<T: PartialEq> PartialEq for Shared<T> {
    fn eq(&self, other: &Self) -> bool {
        self.same(other) || **self == **other
    }
}

impl<T: Eq> Eq for Shared<T> {}

impl<T: Ord> PartialOrd for Shared<T> {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl<T: Ord> Ord for Shared<T> {
    fn cmp(&self, other: &Self) -> std::cmp::Ordering {
        if self.same(other) { std::cmp::Ordering::Equal } else { (**self).cmp(&**other) }
    }
}

impl<T: Hash> Hash for Shared<T> {
    #[inline]
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u128(self.digest());
    }
}

impl<T: fmt::Debug> fmt::Debug for Shared<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        (**self).fmt(f)
    }
}

impl<T: Serialize> Serialize for Shared<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (**self).serialize(serializer)
    }
}

impl<'de, T: Deserialize<'de> + Hash> Deserialize<'de> for Shared<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        T::deserialize(deserializer).map(Shared::new)
    }
}
