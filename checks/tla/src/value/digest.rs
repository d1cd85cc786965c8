//! The hash that a collection carries, so that a successor hashes only what its step has changed.
//!
//! It has 128 bits, like the fingerprints of the harness. A narrower one would make their odds of a collision untrue.

use super::kinds::{List, Sequence, Value};
use std::hash::{Hash, Hasher};
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};

/// Arbitrary odd numbers with well-mixed bits: one start and one factor for each lane.
const STARTS: [u64; 2] = [0x6a09_e667_f3bc_c909, 0xbb67_ae85_84ca_a73b];
const FACTORS: [u64; 2] = [0x9e37_79b9_7f4a_7c15, 0xd1b5_4a32_d192_ed03];

#[derive(Clone, Copy)]
pub(crate) struct Digest {
    pub(super) lanes: [u64; 2],
    /// How deeply collections are nested.
    height: u32,
    /// The items of the collections, at any depth. It saturates.
    weight: u32,
}

impl Digest {
    pub(crate) const EMPTY: Digest = Digest { lanes: STARTS, height: 0, weight: 0 };

    #[inline]
    pub(crate) fn of_value(value: &Value) -> Digest {
        let mut digest = Digest::EMPTY;
        digest.add(value);
        digest
    }

    pub(crate) fn height(&self) -> u32 {
        self.height
    }

    pub(crate) fn weight(&self) -> usize {
        self.weight as usize
    }

    #[inline]
    pub(crate) fn add_number(&mut self, number: u64) {
        self.absorb(13, [number; 2]);
    }

    #[inline]
    pub(crate) fn add_hash(&mut self, hash: [u64; 2]) {
        self.absorb(14, hash);
    }

    /// The lanes after a further round. Without it, similar values would have lanes whose sums can be equal.
    #[inline]
    pub(crate) fn mixed(mut self) -> [u64; 2] {
        self.absorb(15, FACTORS);
        self.lanes
    }

    /// A folded multiply in each lane. `tag` keeps the types apart.
    #[inline]
    fn absorb(&mut self, tag: u64, words: [u64; 2]) {
        for lane in 0..2 {
            let product = u128::from(self.lanes[lane] ^ words[lane]) * u128::from(FACTORS[lane] ^ (tag << 8));
            self.lanes[lane] = (product as u64) ^ ((product >> 64) as u64);
        }
    }

    #[inline(always)]
    pub(crate) fn add(&mut self, value: &Value) {
        match value {
            Value::Model(name) => self.absorb(1, [name.rank().into(); 2]),
            Value::Bool(truth) => self.absorb(2, [u64::from(*truth); 2]),
            Value::Int(number) => self.absorb(3, [number.cast_unsigned(); 2]),
            Value::String(name) => self.absorb(4, [name.rank().into(); 2]),
            Value::Computed(text) => self.add_text(text),
            Value::Infinite(set) => self.absorb(7, [*set as u64; 2]),
            Value::Set(set) => self.add_list(8, &set.0),
            Value::Sequence(sequence) => self.add_list(9, &sequence.0),
            Value::Function(function) => {
                self.add_list(10, &function.domain().0);
                self.add_list(11, &function.0);
            }
        }
    }

    #[inline(never)]
    fn add_text(&mut self, text: &str) {
        self.absorb(5, [text.len() as u64; 2]);
        for byte in text.bytes() {
            self.absorb(6, [byte.into(); 2]);
        }
    }

    #[inline]
    fn add_list<P>(&mut self, tag: u64, list: &List<P>) {
        let digest = Digest::of(list);
        self.absorb(tag, digest.lanes);
        self.height = self.height.max(digest.height);
        self.weight = self.weight.saturating_add(digest.weight);
    }

    #[inline]
    fn of<P>(list: &List<P>) -> Digest {
        let kept = &list.header().digest;
        match kept.height.load(Acquire) {
            0 => Digest::compute(list),
            height => Digest {
                lanes: kept.lanes.each_ref().map(|lane| lane.load(Relaxed)),
                height,
                weight: kept.weight.load(Relaxed),
            },
        }
    }

    /// Threads may race here, but they write the same numbers.
    #[inline(never)]
    fn compute<P>(list: &List<P>) -> Digest {
        let mut digest = Digest::EMPTY;
        for item in list.items() {
            digest.add(item);
        }
        // Without a last round, a list would absorb the digest of its first item as if it were its own state.
        digest.absorb(12, [list.items().len() as u64; 2]);
        digest.height += 1;
        digest.weight = digest.weight.saturating_add(list.items().len() as u32);

        let kept = &list.header().digest;
        kept.lanes[0].store(digest.lanes[0], Relaxed);
        kept.lanes[1].store(digest.lanes[1], Relaxed);
        kept.weight.store(digest.weight, Relaxed);
        kept.height.store(digest.height, Release);
        digest
    }

    fn number(self) -> u128 {
        u128::from(self.lanes[0]) << 64 | u128::from(self.lanes[1])
    }
}

impl Sequence {
    pub(crate) fn digest(&self) -> u128 {
        Digest::of(&self.0).number()
    }

    /// How deeply collections are nested in it, itself included.
    pub(crate) fn height(&self) -> u32 {
        Digest::of(&self.0).height
    }
}

impl Hash for Sequence {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u128(self.digest());
    }
}

impl Hash for Value {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        hasher.write_u128(Digest::of_value(self).number());
    }
}
