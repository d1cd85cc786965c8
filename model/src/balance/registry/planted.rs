//! Planted defects. Each names the property that it violates, and the length of the shortest counterexample.

use super::Registry;
use crate::{Expectation, Scope};

/// A planted defect. The ids are those of the table in [`crate::balance`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// A registration takes effect even if it is stale.
    B21,
    /// A health report is applied to the current registration, even if it was meant for an earlier one.
    B23,
    /// A new instance counts as passing before its first health check.
    Unchecked,
    /// A repeated request creates a new registration.
    Anew,
    /// When a list becomes empty, its index is reset to that of a list that never existed.
    Vanished,
    /// Every request advances the index of every list.
    Crowd,
}

/// One defect, in the smallest scope that exposes it.
pub struct Planted {
    /// The defect's id, such as `B21`.
    pub id: &'static str,
    /// The id of the property that the planted defect must violate.
    pub property: &'static str,
    /// The scope, with the expected results of its properties.
    pub scope: Scope<Registry>,
}

/// Every planted variant, in order.
///
/// A pair such as `("RB-S16-register", 2)` is a claim that the defect violates, and the number of steps in
/// its shortest counterexample.
pub fn all() -> Vec<Planted> {
    vec![
        plant(
            "B21",
            Defect::B21,
            "a late registration brings back a removed instance",
            ("RB-S16-register", 2),
        ),
        plant(
            "B23-report",
            Defect::B23,
            "a health report for an earlier registration takes effect",
            ("RB-S14-report", 2),
        ),
        plant(
            "unchecked",
            Defect::Unchecked,
            "an instance passes before it was checked",
            ("RB-S13-checked", 1),
        ),
        plant("anew", Defect::Anew, "a repeated request creates a new registration", ("RB-S13-twice", 2)),
        plant(
            "vanished",
            Defect::Vanished,
            "the index of a list decreases when it becomes empty",
            ("RB-S17", 2),
        ),
        plant("crowd", Defect::Crowd, "clients are woken by changes of other lists", ("RB-S17-change", 1)),
    ]
}

/// The scope in which `defect` must violate `property`, with a shortest counterexample of `steps` steps.
/// `says` describes the defect.
fn plant(
    id: &'static str,
    defect: Defect,
    says: &'static str,
    (property, steps): (&'static str, u32),
) -> Planted {
    let model = Registry { planted: Some(defect), ..Registry::new(1, steps.into()) };
    let expect = vec![(property, Expectation::Violated { steps })];
    Planted { id, property, scope: Scope { name: id, says, model, depth: Some(steps), expect } }
}
