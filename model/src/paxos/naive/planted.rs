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
            "each acceptor agrees to the first value that it receives, and one agreement is enough for a learner",
            vec![("PX-S1", violated_in(6)), ("PX-S4", violated_in(6))],
        )],
        Variant::N2 => vec![two_proposers(
            "a learner waits for two agreements, even to different values, and takes the smallest value",
            vec![("PX-S1", violated_in(9)), ("PX-S4", violated_in(8))],
        )],
        Variant::N3 => vec![
            two_proposers(
                "a safe variant: write-once acceptors, and a learner waits for two equal agreements",
                vec![],
            ),
            stuck_by_crash(variant, "one acceptor may crash, and the two write-once others may disagree"),
            Scope {
                name: "three-proposers",
                says: "three proposals can split the write-once acceptors, so that no value gets a majority",
                model: Naive { proposers: 3, learners: 1, ..model },
                depth: None,
                expect: vec![("PX-L1", violated_in(15))],
            },
        ],
        Variant::N4 => vec![two_proposers(
            "acceptors agree to every value that they receive, so two values can each get a majority",
            vec![("PX-S1", violated_in(10)), ("PX-S4", violated_in(10))],
        )],
        Variant::N5 => vec![two_proposers(
            "each acceptor agrees only to its own fixed value, and one agreement is enough for a learner",
            vec![("PX-S1", violated_in(6)), ("PX-S4", violated_in(6)), ("PX-L1", violated_in(8))],
        )],
        Variant::N6 => vec![two_proposers(
            "each acceptor answers any proposal with its own fixed value, and one answer is enough for a learner",
            vec![("PX-S1", violated_in(5)), ("PX-S2", violated_in(3)), ("PX-S4", violated_in(5))],
        )],
        Variant::N7 => vec![
            two_proposers(
                "a safe variant: write-once acceptors, and a learner waits for all three to agree",
                vec![],
            ),
            stuck_by_crash(variant, "one acceptor may crash, but a learner waits for all three"),
        ],
    }
}

/// The scope in which one crash keeps a safe variant from terminating (PX-L1).
fn stuck_by_crash(variant: Variant, says: &'static str) -> Scope<Naive> {
    Scope {
        name: "one-crash",
        says,
        model: Naive { crashes: 1, learners: 1, ..Naive::new(variant) },
        depth: None,
        expect: vec![("PX-L1", Expectation::Violated { steps: 9 })],
    }
}
