//! Reports cases in which the `Hash` and `Eq` implementations of a state type disagree.
//!
//! `check --audit` compares all states. The audit also finds a field that both traits omit: it serialises states that
//! compare as equal, and compares the results. The audit misses such a field if it is not serialised, if it is a list
//! that differs only in order, or if the search uses symmetry.

pub(super) mod exact_store;
pub(super) mod sample;

use quorate_spec::words::plural;
use stateright::Model;
use std::fmt;

/// The result of an audit, which compares whole states by `Eq` to detect a faulty `Hash`.
pub struct Audit<M: Model> {
    /// The name of the state type.
    pub of: &'static str,
    /// The number of states that differ (`Eq`) from an earlier state with the same `Hash`. Any number above 0
    /// means that `Hash` omits part of the state, because 128-bit hashes do not collide by chance.
    pub hash_broken: u64,
    /// Two different states with the same hash.
    pub alike: Option<(M::State, M::State)>,
    /// The number of states that are equal (`Eq`) to a recent state or to their own clone, but have a different
    /// hash. Each state is compared with only the 32 most recent states, so a count of 0 proves nothing.
    pub eq_broken: u64,
    /// Two equal states with different hashes.
    pub apart: Option<(M::State, M::State)>,
    /// The number of states compared.
    pub compared: u64,
}

impl<M: Model> Default for Audit<M> {
    fn default() -> Self {
        let of = std::any::type_name::<M::State>();
        Audit { of, hash_broken: 0, alike: None, eq_broken: 0, apart: None, compared: 0 }
    }
}

impl<M: Model> Audit<M> {
    /// Whether `Hash` and `Eq` agreed on all compared states.
    pub fn is_clean(&self) -> bool {
        self.hash_broken == 0 && self.eq_broken == 0
    }

    /// One sentence for each way in which `Hash` and `Eq` disagreed.
    pub fn failures(&self) -> Vec<String> {
        let of = self.of;
        let mut list = Vec::new();
        if self.hash_broken > 0 {
            list.push(format!(
                "hash broken: {} with the hash of a different state: the Hash of {of} omits part of the state",
                plural(self.hash_broken, "state")
            ));
        }

        if self.eq_broken > 0 {
            list.push(format!(
                "hash broken: {} with a different hash than an equal state: Hash and Eq of {of} disagree",
                plural(self.eq_broken, "state")
            ));
        }
        list
    }
}

impl<M: Model> fmt::Debug for Audit<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_clean() {
            f.write_str("Hash and Eq agree")
        } else {
            f.write_str(&self.failures().join("; "))
        }
    }
}
