//! Variants known to be wrong, each with the property that catches it and the steps of the shortest run.

use super::Schedule;
use crate::{Expectation, Scope};

/// A rule broken on purpose. The ids are those of the table in [`crate::balance`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// The count of turns runs past the end of the cycle, where no host has a turn.
    B01,
    /// Hosts of weight zero take part.
    B05,
    /// The total counts the hosts that are down.
    B07,
    /// A turn costs no credit, so one host has them all.
    Unpaid,
}

/// One defect in the smallest scope in which it shows.
pub struct Planted {
    /// The defect's id: `B07`.
    pub id: &'static str,
    /// The property that must catch it.
    pub property: &'static str,
    /// The scope, with what is expected of its properties.
    pub scope: Scope<Schedule>,
}

/// Every planted variant, in order.
pub fn all() -> Vec<Planted> {
    vec![
        plant("B01", Defect::B01, "the count of turns overflows, and no host is found", ("RB-S3", 2)),
        plant("B05", Defect::B05, "all weights are zero, and the first host is picked", ("RB-S6", 1)),
        plant("B07", Defect::B07, "the total counts a host that is down", ("RB-S7", 1)),
        plant("unpaid", Defect::Unpaid, "a turn costs no credit", ("RB-L2", 2)),
    ]
}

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
