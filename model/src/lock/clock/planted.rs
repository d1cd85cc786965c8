//! Planted defects. Each names the property that it violates, and the length of the shortest counterexample.

use super::Sessions;
use crate::{Expectation, Scope};

/// A planted defect. The ids are those of the table in [`crate::lock`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// A new leader keeps its predecessor's deadlines.
    L15,
    /// The leader proposes the expiry one tick too early.
    Early,
    /// The leader accepts a heartbeat after it has proposed the session's expiry.
    Closing,
}

/// One defect, in the smallest scope that exposes it.
pub struct Planted {
    /// The defect's id, such as `L15`.
    pub id: &'static str,
    /// The id of the property that the planted defect must violate.
    pub property: &'static str,
    /// The scope, with the expected results of its properties.
    pub scope: Scope<Sessions>,
}

/// Every planted variant, in order.
///
/// A pair such as `("LK-S10", 7)` is a claim that the defect violates, and the number of steps in its
/// shortest counterexample.
pub fn all() -> Vec<Planted> {
    vec![
        plant(
            "L15",
            Defect::L15,
            "a new leader keeps the old deadlines and expires sessions too early",
            ("LK-S10", 7),
        ),
        plant("early", Defect::Early, "the leader waits one tick too few", ("LK-S10", 8)),
        plant(
            "closing",
            Defect::Closing,
            "a heartbeat is accepted, but the session still expires",
            ("LK-S10", 10),
        ),
    ]
}

/// The scope in which `defect` must violate `property`, with a shortest counterexample of `steps` steps.
/// `says` describes the defect. The search goes one step deeper, so that it can tell that a state has no
/// successor.
fn plant(
    id: &'static str,
    defect: Defect,
    says: &'static str,
    (property, steps): (&'static str, u32),
) -> Planted {
    let model = Sessions { planted: Some(defect), ..Sessions::new() };
    let expect = vec![(property, Expectation::Violated { steps })];
    Planted { id, property, scope: Scope { name: id, says, model, depth: Some(steps + 1), expect } }
}
