//! A set of list indices, stored as one bit per index.

/// A set of indices, of any size.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct IndexSet(Box<[u64]>);

const BITS: usize = u64::BITS as usize;

impl IndexSet {
    /// The indices of the `items` that satisfy `predicate`.
    pub(super) fn of<T>(items: &[T], mut predicate: impl FnMut(&T) -> bool) -> IndexSet {
        IndexSet::below(items.len(), &mut |index| predicate(&items[index]))
    }

    /// The indices below `count` that satisfy `predicate`.
    fn below(count: usize, predicate: &mut dyn FnMut(usize) -> bool) -> IndexSet {
        let mut words = vec![0; count.div_ceil(BITS)];
        for index in 0..count {
            if predicate(index) {
                words[index / BITS] |= 1 << (index % BITS);
            }
        }
        IndexSet(words.into())
    }

    /// Whether `index` is in the set.
    #[inline]
    pub(super) fn contains(&self, index: usize) -> bool {
        self.0.get(index / BITS).is_some_and(|word| word & (1 << (index % BITS)) != 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_set_contains_exactly_the_chosen_index() {
        for length in [0, 1, 12, 32, 63, 64, 65, 127, 128, 200] {
            let items: Vec<usize> = (0..length).collect();
            for chosen in 0..length {
                let set = IndexSet::of(&items, |item| *item == chosen);
                let found: Vec<usize> = (0..length + BITS).filter(|index| set.contains(*index)).collect();
                assert_eq!(found, [chosen], "of {length}");
            }
        }
    }
}
