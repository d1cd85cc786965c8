//! Planted defects. Each names the property that it violates, and the length of the shortest counterexample.

use super::Check;
use crate::{Expectation, Scope};

/// A planted defect. The ids are those of the table in [`crate::balance`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// The first result changes the status, regardless of the thresholds.
    B17,
    /// The failure threshold is applied twice, so an instance becomes critical too late.
    Layered,
    /// A critical instance never recovers.
    B19,
    /// A stale result is recorded: the result of a probe that has timed out, or a TTL expiry although the
    /// instance has reported since.
    B23,
    /// A duplicate notification of a registration resets the check.
    Twice,
    /// A late notification of a registration that has already ended restarts the check.
    Resurrected,
    /// The removal timer is not reset when the instance recovers, so separate critical periods add up.
    Unforgotten,
    /// The removal timer never starts for an instance that is critical from its registration on.
    Untimed,
}

/// One defect, in the smallest scope that exposes it.
pub struct Planted {
    /// The defect's id, such as `B17`.
    pub id: &'static str,
    /// The id of the property that the planted defect must violate.
    pub property: &'static str,
    /// The scope, with the expected results of its properties.
    pub scope: Scope<Check>,
}

/// Every planted variant, in order.
///
/// A pair such as `("RB-S14", 3)` is a claim that the defect violates, and the number of steps in its
/// shortest counterexample.
pub fn all() -> Vec<Planted> {
    let mut old_deadline = plant(
        "B23-ttl",
        Defect::B23,
        "a TTL deadline from before the last report takes effect",
        ("RB-S14", 3),
    );

    old_deadline.scope.model = Check { planted: Some(Defect::B23), ..Check::reporting() };
    vec![
        plant("B17", Defect::B17, "the first result decides, whatever the thresholds", ("RB-S12", 3)),
        plant("B17-twice", Defect::Layered, "the threshold is applied twice", ("RB-S12", 5)),
        plant("B19-check", Defect::B19, "an instance that was critical never returns", ("RB-L1", 5)),
        plant("B23", Defect::B23, "the result of an earlier probe takes effect", ("RB-S14", 4)),
        old_deadline,
        plant("notified-twice", Defect::Twice, "a duplicate notification resets the check", ("RB-S13", 2)),
        plant("notified-late", Defect::Resurrected, "an instance that was removed returns", ("RB-S16", 2)),
        plant(
            "critical-on-and-off",
            Defect::Unforgotten,
            "separate periods in critical are added up",
            ("RB-S15", 10),
        ),
        plant(
            "never-reaped",
            Defect::Untimed,
            "an instance that never passed is never removed",
            ("RB-L4", 13),
        ),
    ]
}

/// The scope in which `defect` must violate `property`, with a shortest counterexample of `steps` steps.
/// `says` describes the defect.
fn plant(id: &'static str, defect: Defect, says: &'static str, caught: (&'static str, u32)) -> Planted {
    let (property, steps) = caught;
    let model = Check { planted: Some(defect), ..Check::probing() };
    let expect = vec![(property, Expectation::Violated { steps })];
    // Search one step deeper, so that the search can tell that a state has no successor.
    let depth = Some(steps + u32::from(property == "RB-L4"));
    Planted { id, property, scope: Scope { name: id, says, model, depth, expect } }
}
