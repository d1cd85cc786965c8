//! Variants known to be wrong, each with the property that catches it and the steps of the shortest run.

use super::Check;
use crate::{Expectation, Scope};

/// A rule broken on purpose. The ids are those of the table in [`crate::balance`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// The first result decides, whatever the thresholds.
    B17,
    /// Two layers each apply the threshold of failures.
    Layered,
    /// An instance that is critical stays so.
    B19,
    /// A result counts although its probe is over, or a deadline although the instance has reported since.
    B23,
    /// To be told of a registration twice begins it anew.
    Twice,
    /// To be told late of a registration that has ended begins it anew.
    Resurrected,
    /// The time in critical goes on although the instance was well in between.
    Unforgotten,
    /// The time until removal does not run for an instance that is critical from the start.
    Untimed,
}

/// One defect in the smallest scope in which it shows.
pub struct Planted {
    /// The defect's id: `B17`.
    pub id: &'static str,
    /// The property that must catch it.
    pub property: &'static str,
    /// The scope, with what is expected of its properties.
    pub scope: Scope<Check>,
}

/// Every planted variant, in order.
pub fn all() -> Vec<Planted> {
    let mut old_deadline =
        plant("B23-ttl", Defect::B23, "the deadline from before a report counts", ("RB-S14", 3));
    old_deadline.scope.model = Check { planted: Some(Defect::B23), ..Check::reporting() };
    vec![
        plant("B17", Defect::B17, "the first result decides, whatever the thresholds", ("RB-S12", 3)),
        plant("B17-twice", Defect::Layered, "the threshold is applied twice", ("RB-S12", 5)),
        plant("B19-check", Defect::B19, "an instance that was critical never returns", ("RB-L1", 5)),
        plant("B23", Defect::B23, "the result of an earlier probe counts", ("RB-S14", 4)),
        old_deadline,
        plant("notified-twice", Defect::Twice, "a check that is told twice begins anew", ("RB-S13", 2)),
        plant("notified-late", Defect::Resurrected, "an instance that was removed returns", ("RB-S16", 2)),
        plant(
            "critical-on-and-off",
            Defect::Unforgotten,
            "the time in critical is summed up",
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

fn plant(id: &'static str, defect: Defect, says: &'static str, caught: (&'static str, u32)) -> Planted {
    let (property, steps) = caught;
    let model = Check { planted: Some(defect), ..Check::probing() };
    let expect = vec![(property, Expectation::Violated { steps })];
    // To know that a state is an end, a search has to look one step further.
    let depth = Some(steps + u32::from(property == "RB-L4"));
    Planted { id, property, scope: Scope { name: id, says, model, depth, expect } }
}
