//! A map and a set in one sorted vector each, with the interface of the standard `BTreeMap` and `BTreeSet`.
//!
//! A model checker's state holds many small maps, and is cloned, hashed and compared at each step. A vector is
//! one contiguous allocation, so it does these faster than a tree. It also compiles faster: `BTreeMap` is
//! monomorphised for each pair of types, which measured a third of the generated code of our searches.
//!
//! An insertion shifts every greater entry. Use a tree for thousands of entries that arrive in random order.
//!
//! ```
//! use quorate_flat::{Map, Set};
//!
//! let mut votes: Map<u8, Set<&str>> = Map::new();
//! votes.entry(2).or_default().insert("b");
//! votes.entry(1).or_default().insert("a");
//! votes.entry(2).or_default().insert("a");
//! assert_eq!(votes, Map::from([(1, Set::from(["a"])), (2, Set::from(["a", "b"]))]));
//! assert_eq!(votes.first_key_value().map(|(ballot, _)| *ballot), Some(1));
//! ```
//!
//! To test this crate, run `cargo test --test core flat::` in the repository.

mod map;
mod set;

pub use map::{Entry, Map};
pub use set::Set;

use std::ops::{Bound, Range, RangeBounds};

/// The index range of the items of a sorted slice whose keys are within `bounds`.
fn within<T, Q: Ord + ?Sized>(
    items: &[T],
    key: impl Fn(&T) -> &Q,
    bounds: &impl RangeBounds<Q>,
) -> Range<usize> {
    let start = match bounds.start_bound() {
        Bound::Included(least) => items.partition_point(|item| key(item) < least),
        Bound::Excluded(least) => items.partition_point(|item| key(item) <= least),
        Bound::Unbounded => 0,
    };
    let end = match bounds.end_bound() {
        Bound::Included(most) => items.partition_point(|item| key(item) <= most),
        Bound::Excluded(most) => items.partition_point(|item| key(item) < most),
        Bound::Unbounded => items.len(),
    };
    start..end.max(start)
}
