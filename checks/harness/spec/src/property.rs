//! Ready-made properties. Return one from the predicate of a claim, and a violation names the values that clash.
//!
//! ```
//! use quorate_spec::property::{agreement, monotonicity, mutual_exclusion, uniqueness};
//!
//! assert_eq!(agreement("slot", [(0, 'x'), (1, 'y'), (0, 'x')]), Ok(()));
//! assert_eq!(agreement("slot", [(0, 'x'), (1, 'y'), (0, 'z')]).unwrap_err(), "slot 0 was decided as x and as z");
//!
//! assert_eq!(uniqueness("ticket", [2, 1]), Ok(()));
//! assert_eq!(uniqueness("ticket", [1, 2, 1]).unwrap_err(), "ticket 1 occurs twice");
//!
//! assert_eq!(monotonicity("the term of node", [(0, 3, 3), (1, 3, 4)]), Ok(()));
//! assert_eq!(monotonicity("the term of node", [(1, 3, 2)]).unwrap_err(), "the term of node 1 goes back from 3 to 2");
//!
//! assert_eq!(mutual_exclusion("client", "the lock", [2]), Ok(()));
//! assert_eq!(mutual_exclusion("client", "the lock", [0, 2]).unwrap_err(), "client 0 and client 2 both hold the lock");
//! ```
//!
//! Nothing is formatted unless the property is violated.
//!
//! These functions print their keys, values and holders, so all of those need `Display`. The keys of `agreement`, and
//! the values of `uniqueness` and `monotonicity`, also need `Ord`. If a value has only `Debug`, pass
//! `format!("{value:?}")` to `agreement` or `uniqueness`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

/// All `decisions` with the same key have the same value. `noun` says what a key is.
///
/// # Errors
/// The first key with two values. [`Violation::disagreement`](crate::Violation::disagreement) adds their steps.
pub fn agreement<K: Ord + Display, V: PartialEq + Display>(
    noun: &str,
    decisions: impl IntoIterator<Item = (K, V)>,
) -> Result<(), String> {
    let Some((key, one, other)) = conflict(decisions) else { return Ok(()) };
    Err(format!("{noun} {key} was decided as {one} and as {other}"))
}

/// The first key with two values, and these values.
pub(crate) fn conflict<K: Ord, V: PartialEq>(pairs: impl IntoIterator<Item = (K, V)>) -> Option<(K, V, V)> {
    let mut firsts = BTreeMap::new();
    for (key, value) in pairs {
        match firsts.get(&key) {
            Some(first) if *first != value => return firsts.remove(&key).map(|first| (key, first, value)),
            Some(_) => {}
            None => _ = firsts.insert(key, value),
        }
    }
    None
}

/// No two `values` are equal. `noun` says what a value is.
///
/// # Errors
/// The first value that is repeated.
pub fn uniqueness<V: Ord + Display>(noun: &str, values: impl IntoIterator<Item = V>) -> Result<(), String> {
    let mut seen = BTreeSet::new();
    let Some(value) = values.into_iter().find_map(|value| seen.replace(value)) else { return Ok(()) };
    Err(format!("{noun} {value} occurs twice"))
}

/// No value decreases in a step. Each of the `changes` is a key, its value before the step, and its value after it.
/// `what`, followed by the key, names the value.
///
/// # Errors
/// The first value that decreases.
pub fn monotonicity<K: Display, V: Ord + Display>(
    what: &str,
    changes: impl IntoIterator<Item = (K, V, V)>,
) -> Result<(), String> {
    let Some((key, old, new)) = changes.into_iter().find(|(_, old, new)| new < old) else { return Ok(()) };
    Err(format!("{what} {key} goes back from {old} to {new}"))
}

/// `resource` has at most one holder. `noun` says what a holder is.
///
/// # Errors
/// The first two `holders`.
pub fn mutual_exclusion<H: Display>(
    noun: &str,
    resource: &str,
    holders: impl IntoIterator<Item = H>,
) -> Result<(), String> {
    let mut holders = holders.into_iter();
    let (Some(one), Some(other)) = (holders.next(), holders.next()) else { return Ok(()) };
    Err(format!("{noun} {one} and {noun} {other} both hold {resource}"))
}
