//! A 128-bit hash of any `Hash` value. It is the same in every run, on every machine, with any number of
//! threads.
//!
//! Two 64-bit lanes with different fixed seeds absorb the same words, each by a folded multiply as in the foldhash
//! crate. The costly part, packing small integers into words, is done once for both lanes. Lengths and enum
//! discriminants, which `Hash` writes as whole words, take one byte when small.
//!
//! A packed word is absorbed together with its shape: the widths of its integers, in order. So two different sequences
//! of writes are two different inputs, no matter how they are split into words.
//!
//! There are two exceptions, and neither affects derived hashes. First, a signed integer is written as the
//! unsigned integer of the same width, which is `Hasher`'s default; two values of one type have signed
//! integers at the same positions. Second, consecutive byte strings are not delimited; `Hash` delimits them
//! itself, with a length prefix for slices and a trailing byte 255 for `str`.

use std::hash::{Hash, Hasher};

/// Fixed seeds: the fractional digits of pi, a customary choice of ciphers since Blowfish.
const SEEDS: [u64; 4] =
    [0x243f_6a88_85a3_08d3, 0x1319_8a2e_0370_7344, 0xa409_3822_299f_31d0, 0x082e_fa98_ec4e_6c89];

/// The marker before a word that does not fit into one byte, which keeps the encoding unambiguous.
const WIDE: u8 = u8::MAX;

/// The type tag of a small value that is packed into a 64-bit word with other values. No tag is 0, so the
/// sequence of tags (the word's *shape*) also determines the number of values.
#[derive(Clone, Copy)]
enum Part {
    U8 = 1,
    U16,
    U32,
    /// A `usize` that fits into one byte.
    Small,
    /// The marker before a `usize` that does not fit into one byte.
    Wide,
    /// A trailing byte of a byte string, after its eight-byte blocks.
    Byte,
}

/// The shape tags for the second half of a `u128` and for a block of eight bytes. They differ from the shape of
/// every packed word.
const HALF: u32 = 1 << 24;
const BYTES: u32 = 2 << 24;

impl Part {
    #[inline(always)]
    const fn bits(self) -> u32 {
        match self {
            Part::U8 | Part::Small | Part::Wide | Part::Byte => 8,
            Part::U16 => 16,
            Part::U32 => 32,
        }
    }
}

/// The fingerprint of a value.
#[inline]
pub fn fingerprint<T: Hash + ?Sized>(value: &T) -> u128 {
    let mut hasher = Fingerprinter::new();
    value.hash(&mut hasher);
    hasher.both()
}

/// A hasher with a 128-bit state and a 128-bit result.
#[derive(Clone)]
pub(crate) struct Fingerprinter {
    left: u64,
    right: u64,
    word: u64,
    filled: u32,
    /// The type tags of the values packed into `word`. Each of the at most eight tags takes three bits.
    shape: u32,
}

/// The folded multiply: the two halves of the full product, combined by xor.
#[inline(always)]
fn fold(x: u64, y: u64) -> u64 {
    let product = u128::from(x) * u128::from(y);
    (product as u64) ^ ((product >> 64) as u64)
}

impl Fingerprinter {
    #[inline]
    pub(crate) fn new() -> Self {
        Fingerprinter { left: SEEDS[0], right: SEEDS[1], word: 0, filled: 0, shape: 0 }
    }

    /// Mixes a word and its shape into both lanes.
    #[inline(always)]
    fn absorb(&mut self, word: u64, shape: u32) {
        self.left = fold(word ^ self.left, SEEDS[2] ^ u64::from(shape));
        self.right = fold(word ^ self.right, SEEDS[3] ^ u64::from(shape));
    }

    /// Packs a value of less than 64 bits into the current word.
    #[inline(always)]
    fn pack(&mut self, part: Part, value: u64) {
        let bits = part.bits();
        // `filled` counts the word's used bits. A value that does not fit begins a new word.
        if self.filled > 64 - bits {
            self.absorb(self.word, self.shape);
            self.word = value;
            self.filled = bits;
            self.shape = part as u32;
        } else {
            self.word |= value.wrapping_shl(self.filled);
            self.filled += bits;
            // Each type tag takes three bits.
            self.shape = self.shape << 3 | part as u32;
        }
    }

    /// Absorbs a 64-bit value as a whole word. `shape` must differ from the shape of every packed word; it is 0
    /// for a `u64`.
    #[inline(always)]
    fn whole(&mut self, value: u64, shape: u32) {
        if self.filled > 0 {
            self.absorb(self.word, self.shape);
            self.word = 0;
            self.filled = 0;
            self.shape = 0;
        }
        self.absorb(value, shape);
    }

    /// The 128-bit result.
    #[inline]
    pub(crate) fn both(&self) -> u128 {
        // Mix in the last word and its type tags, even if the word is empty. Both halves of the result depend
        // on both lanes.
        let left = fold(self.word ^ self.left, SEEDS[2] ^ u64::from(self.shape));
        let right = fold(self.word ^ self.right, SEEDS[3] ^ u64::from(self.shape));
        let left_last = fold(left ^ SEEDS[1], SEEDS[2]) ^ right;
        let right_last = fold(right ^ SEEDS[0], SEEDS[3]) ^ left_last.rotate_left(32);
        u128::from(left_last) << 64 | u128::from(right_last)
    }
}

impl Hasher for Fingerprinter {
    fn write(&mut self, bytes: &[u8]) {
        // Do not hash the length here: `Hash` implementations write it themselves where it is needed.
        let (blocks, rest) = bytes.as_chunks::<8>();
        for block in blocks {
            self.whole(u64::from_le_bytes(*block), BYTES);
        }
        for byte in rest {
            self.pack(Part::Byte, u64::from(*byte));
        }
    }

    #[inline(always)]
    fn write_u8(&mut self, value: u8) {
        self.pack(Part::U8, u64::from(value));
    }

    #[inline(always)]
    fn write_u16(&mut self, value: u16) {
        self.pack(Part::U16, u64::from(value));
    }

    #[inline(always)]
    fn write_u32(&mut self, value: u32) {
        self.pack(Part::U32, u64::from(value));
    }

    #[inline(always)]
    fn write_u64(&mut self, value: u64) {
        self.whole(value, 0);
    }

    #[inline(always)]
    fn write_u128(&mut self, value: u128) {
        self.whole(value as u64, 0);
        self.whole((value >> 64) as u64, HALF);
    }

    /// Packs a small length or discriminant into one byte. A larger value takes a marker and a
    /// whole word.
    #[inline(always)]
    fn write_usize(&mut self, value: usize) {
        if value < WIDE as usize {
            self.pack(Part::Small, value as u64);
        } else {
            self.pack(Part::Wide, u64::from(WIDE));
            self.whole(value as u64, 0);
        }
    }

    #[inline(always)]
    fn write_isize(&mut self, value: isize) {
        self.write_usize(value as usize);
    }

    fn finish(&self) -> u64 {
        self.both() as u64
    }
}

#[cfg(test)]
mod tests;
