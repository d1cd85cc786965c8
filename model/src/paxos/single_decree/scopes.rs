//! The bounds within which the model is searched.

use super::Paxos;
use crate::{Expectation, Scope};
use quorate_spec::Tier::{self, Full, Quick};

/// Every scope, the smallest first.
pub fn all() -> Vec<Scope<Paxos>> {
    Full.select(tiered())
}

/// The same list as [`all`], with the tier of each element.
///
/// A pair such as `("PX-R1", 6)` is a `sometimes` claim that the search must reach, and the number of steps
/// in its shortest witness.
pub fn tiered() -> Vec<(Tier, Scope<Paxos>)> {
    let reached = |claims: &[(&'static str, u32)]| {
        claims.iter().map(|(claim, steps)| (*claim, Expectation::Reached { steps: *steps })).collect()
    };
    vec![
        (
            Quick,
            Scope {
                name: "two-ballots",
                says: "3 acceptors, 2 values, 2 ballots",
                model: Paxos::new(),
                depth: None,
                expect: reached(&[("PX-R1", 6), ("PX-R2", 9), ("PX-R3", 6)]),
            },
        ),
        (
            Full,
            Scope {
                name: "restart",
                says: "3 acceptors, 2 values, 2 ballots, 1 restart of an acceptor whose state is durable",
                model: Paxos { restarts: 1, ..Paxos::new() },
                depth: None,
                expect: reached(&[("PX-R1", 6), ("PX-R2", 9), ("PX-R3", 6), ("PX-R4", 6)]),
            },
        ),
        (
            Full,
            Scope {
                name: "three-ballots",
                says: "3 acceptors, 2 values, 3 ballots",
                model: Paxos { ballots: 3, ..Paxos::new() },
                depth: None,
                expect: reached(&[("PX-R1", 6), ("PX-R2", 9), ("PX-R3", 6)]),
            },
        ),
    ]
}
