//! Planted defects.

use super::Overload;
use super::scopes::Traffic::{Alternating, BadUrl, ShedReads, ShedWrites, SlowReads};
use crate::{Expectation, Scope};

/// A planted defect.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
#[non_exhaustive]
pub enum Defect {
    /// Any five failures in a row eject a host.
    FailuresCounted,
    /// A read that was shed is retried without budget.
    FreeRetries,
    /// A read moves on whenever a probe of its host times out.
    FreeCopies,
    /// An ejection outlasts a tick.
    LongEjection,
}

/// Every planted variant, with the property that it must violate. A scope's name is the id of its defect.
pub fn all() -> Vec<(&'static str, Scope<Overload>)> {
    use Defect::{FailuresCounted, FreeCopies, FreeRetries, LongEjection};
    let defects = [
        (
            "failures-counted",
            FailuresCounted,
            BadUrl,
            "RB-S47",
            5,
            "five requests for a bad URL eject a host",
        ),
        ("long-ejection", LongEjection, Alternating, "RB-S54", 10, "a wrong ejection lasts"),
        ("shedding-ejects", FailuresCounted, ShedWrites, "RB-S49", 7, "an ejection outlasts a burst"),
        ("free-retries", FreeRetries, ShedReads, "RB-S48", 3, "retries double an overload"),
        ("free-copies", FreeCopies, SlowReads, "RB-S48", 3, "a slow read runs three times"),
    ];

    let plant = |(name, defect, traffic, property, steps, says)| {
        let model = Overload::new(traffic, steps, Some(defect));
        let expect = vec![(property, Expectation::Violated { steps: steps.into() })];
        (property, Scope { name, says, model, depth: Some(steps.into()), expect })
    };
    defects.map(plant).into()
}
