//! Sets of messages, as bit sets. The last word of a set is never 0, so equal sets have equal words.

#[inline]
pub(super) fn contains(set: &[u32], message: u32) -> bool {
    set.get(message as usize / 32).is_some_and(|word| word >> (message % 32) & 1 != 0)
}

#[inline]
pub(super) fn contains_all(set: &[u32], messages: &[u32]) -> bool {
    messages.iter().all(|message| contains(set, *message))
}

#[inline]
pub(super) fn insert_all(set: &mut Vec<u32>, messages: &[u32]) {
    for message in messages {
        let word = *message as usize / 32;
        if word >= set.len() {
            set.resize(word + 1, 0);
        }
        set[word] |= 1 << (message % 32);
    }
}

#[inline]
pub(super) fn is_subset(set: &[u32], other: &[u32]) -> bool {
    set.len() <= other.len() && set.iter().zip(other).all(|(own, other)| own & !other == 0)
}

#[inline]
pub(super) fn count(set: &[u32]) -> u32 {
    set.iter().map(|word| word.count_ones()).sum()
}

/// The messages that are in both `set` and `mask`, but not in `except`.
#[inline]
pub(super) fn select(set: &[u32], mask: &[u32], except: &[u32]) -> Vec<u32> {
    let mut messages = Vec::new();
    for (index, (word, mask)) in set.iter().zip(mask).enumerate() {
        let mut rest = word & mask & !except.get(index).unwrap_or(&0);
        while rest != 0 {
            messages.push(index as u32 * 32 + rest.trailing_zeros());
            rest &= rest - 1;
        }
    }
    messages
}
