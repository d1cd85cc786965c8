//! Planted defects. Each names the property that it violates, and the length of the shortest counterexample.

use super::Requests;
use crate::{Expectation, Scope};

/// A planted defect. The ids are those of the table in [`crate::balance`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// An attempt stays in flight after its client has disconnected.
    B11,
    /// A retry may go to any host, including the one that has just failed.
    B15,
    /// Retries are not charged to the budget.
    Unbounded,
    /// A request is retried even if it is not idempotent.
    Executed,
    /// The client gets the first failure, although a retry is allowed.
    Hasty,
    /// The client gets no reply after the last attempt fails.
    Forgotten,
}

/// One defect, in the smallest scope that exposes it.
pub struct Planted {
    /// The defect's id, such as `B15`.
    pub id: &'static str,
    /// The id of the property that the planted defect must violate.
    pub property: &'static str,
    /// The scope, with the expected results of its properties.
    pub scope: Scope<Requests>,
}

/// Every planted variant, in order.
///
/// A pair such as `("nothing-left", 3)` is a claim that the defect violates, and the number of steps in its
/// shortest counterexample.
pub fn all() -> Vec<Planted> {
    vec![
        plant(
            "B11-retry",
            Defect::B11,
            "an attempt stays in flight after its client has gone",
            ("nothing-left", 3),
        ),
        plant("B15", Defect::B15, "a retry goes to the host that has failed", ("RB-S10", 4)),
        // With an empty budget, one request adds less than a whole retry.
        with_burst(
            0,
            plant("B15-storm", Defect::Unbounded, "retries are not charged to the budget", ("RB-S10", 4)),
        ),
        plant(
            "executed-twice",
            Defect::Executed,
            "a non-idempotent request is retried",
            ("executed-once", 4),
        ),
        plant(
            "first-failure",
            Defect::Hasty,
            "the client gets the first failure although a retry is allowed",
            ("not-given-up", 4),
        ),
        plant(
            "last-failure",
            Defect::Forgotten,
            "the client gets no reply after the last attempt fails",
            ("answered", 3),
        ),
    ]
}

/// The scope in which `defect` must violate `property`, with a shortest counterexample of `steps` steps.
/// `says` describes the defect.
fn plant(id: &'static str, defect: Defect, says: &'static str, caught: (&'static str, u32)) -> Planted {
    let (property, steps) = caught;
    let model = Requests { planted: Some(defect), ..Requests::new(2, 2) };
    let expect = vec![(property, Expectation::Violated { steps })];
    Planted { id, property, scope: Scope { name: id, says, model, depth: Some(steps), expect } }
}

fn with_burst(burst: u8, mut planted: Planted) -> Planted {
    planted.scope.model.burst = burst;
    planted
}
