//! Planted defects. Each names the property that it violates, and the length of the shortest counterexample.

use super::Schedule;
use crate::{Expectation, Scope};

/// A planted defect. The ids are those of the table in [`crate::balance`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// The pick counter runs past the end of the cycle, so no host is found.
    B01,
    /// Hosts of weight zero are eligible.
    B05,
    /// The total weight includes hosts that are down.
    B07,
    /// A pick does not reduce the host's credit, so one host gets every pick.
    Unpaid,
}

/// One defect, in the smallest scope that exposes it.
pub struct Planted {
    /// The defect's id, such as `B07`.
    pub id: &'static str,
    /// The id of the property that the planted defect must violate.
    pub property: &'static str,
    /// The scope, with the expected results of its properties.
    pub scope: Scope<Schedule>,
}

/// Every planted variant, in order.
///
/// A pair such as `("RB-S3", 2)` is a claim that the defect violates, and the number of steps in its shortest
/// counterexample.
pub fn all() -> Vec<Planted> {
    vec![
        plant("B01", Defect::B01, "the pick counter overflows, and no host is found", ("RB-S3", 2)),
        plant("B05", Defect::B05, "all weights are zero, and the first host is picked", ("RB-S6", 1)),
        plant("B07", Defect::B07, "the total weight includes a host that is down", ("RB-S7", 1)),
        plant("unpaid", Defect::Unpaid, "a pick does not reduce the host's credit", ("RB-L2", 2)),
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
    let model = Schedule { planted: Some(defect), ..Schedule::new(2, 1) };
    let expect = vec![(property, Expectation::Violated { steps })];
    Planted { id, property, scope: Scope { name: id, says, model, depth: Some(steps), expect } }
}
