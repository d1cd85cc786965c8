//! The scopes and expected results for each variant of the naive Paxos.
//!
//! The variants themselves are the defects, so none have to be planted.

use super::{Naive, Variant};
use crate::{Expectation, Scope};

/// Every scope in which the variants are checked, N1 to N7 in order.
pub fn all() -> Vec<(Variant, Scope<Naive>)> {
    Variant::ALL
        .into_iter()
        .flat_map(|variant| scopes(variant).into_iter().map(move |scope| (variant, scope)))
        .collect()
}

/// The scopes of one variant, the simplest first. Each lists the claims that the variant violates, with the
/// number of steps in the shortest counterexample.
pub fn scopes(variant: Variant) -> Vec<Scope<Naive>> {
    let model = Naive::new(variant);
    let violated_in = |steps| Expectation::Violated { steps };
    let two_proposers =
        |says, expect| Scope { name: "two-proposers", says, model: model.clone(), depth: None, expect };

    match variant {
        Variant::N1 => vec![two_proposers(
            "a learner that takes the smallest agreed value can change what it has learned",
            vec![("PX-S1", violated_in(6)), ("PX-S4", violated_in(6))],
        )],
        Variant::N2 => vec![two_proposers(
            "waiting for two agreements lets a minority's value displace a majority's",
            vec![("PX-S1", violated_in(9)), ("PX-S4", violated_in(8))],
        )],
        Variant::N3 => vec![
            two_proposers(
                "a safe variant: write-once acceptors, and a learner waits for two equal agreements",
                vec![],
            ),
            stuck_by_crash(variant),
            Scope {
                name: "three-proposers",
                says: "three proposals split the write-once acceptors, so no value is ever learned",
                model: Naive { proposers: 3, learners: 1, ..model },
                depth: None,
                expect: vec![("PX-L1", violated_in(15))],
            },
        ],
        Variant::N4 => vec![two_proposers(
            "acceptors that overwrite let two majorities exist one after the other",
            vec![("PX-S1", violated_in(10)), ("PX-S4", violated_in(10))],
        )],
        Variant::N5 => vec![two_proposers(
            "acceptors with a fixed state agree to two values, or to none",
            vec![("PX-S1", violated_in(6)), ("PX-S4", violated_in(6)), ("PX-L1", violated_in(8))],
        )],
        Variant::N6 => vec![two_proposers(
            "acceptors that answer with their own state make learners learn values that were never proposed",
            vec![("PX-S1", violated_in(5)), ("PX-S2", violated_in(3)), ("PX-S4", violated_in(5))],
        )],
        Variant::N7 => vec![
            two_proposers(
                "a safe variant: write-once acceptors, and a learner waits for all three to agree",
                vec![],
            ),
            stuck_by_crash(variant),
        ],
    }
}

/// The scope in which one crash keeps a safe variant from terminating (PX-L1).
fn stuck_by_crash(variant: Variant) -> Scope<Naive> {
    Scope {
        name: "one-crash",
        says: "one acceptor crashes and the write-once others disagree, so no value is ever learned",
        model: Naive { crashes: 1, learners: 1, ..Naive::new(variant) },
        depth: None,
        expect: vec![("PX-L1", Expectation::Violated { steps: 9 })],
    }
}
