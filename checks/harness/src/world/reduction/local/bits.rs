//! Sets of small numbers, stored as the bits of 64-bit words.

#[inline]
pub(super) fn contains(words: &[u64], number: u32) -> bool {
    words.get(number as usize / 64).is_some_and(|word| (word >> (number % 64)) & 1 == 1)
}

/// Adds `number`, and extends `words` if it is too short.
#[inline]
pub(super) fn insert(words: &mut Vec<u64>, number: u32) {
    let index = number as usize / 64;
    if words.len() <= index {
        words.resize(index + 1, 0);
    }
    words[index] |= 1 << (number % 64);
}

/// The numbers in the set, in ascending order.
pub(super) fn iter(words: &[u64]) -> impl Iterator<Item = u32> {
    (0..words.len() as u32 * 64).filter(|number| contains(words, *number))
}
