//! Variants known to be wrong, each with the property that catches it and the steps of the shortest run.

use super::Queries;
use crate::{Expectation, Scope};

/// A rule broken on purpose. The ids are those of the table in [`crate::balance`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// A replica installs a snapshot that is older than its state.
    Rewound,
    /// A server that lags shows a client an earlier list than it has.
    Backwards,
    /// A list gets the index of an entry that has changed another list.
    WrongIndex,
    /// A server stops to follow the log.
    Stalled,
    /// A client that waits is not told of a change.
    LostWake,
    /// A snapshot wakes nobody.
    BlindJump,
    /// Each waiter wakes the next one, unless it is cancelled first.
    C03,
}

/// One defect in the smallest scope in which it shows.
pub struct Planted {
    /// The defect's id: `C03`.
    pub id: &'static str,
    /// The property that must catch it.
    pub property: &'static str,
    /// The scope, with what is expected of its properties.
    pub scope: Scope<Queries>,
}

/// Every planted variant.
pub fn all() -> Vec<Planted> {
    let older = "a replica installs a snapshot that is older than its state";
    let back = "a server that lags shows a client an earlier list than it has";
    let index = "a list gets the index of an entry that has changed another list";
    let stalled = "a server stops to follow the log";
    let lost = "a client that waits is not told of a change";
    let blind = "a snapshot wakes nobody";
    let cancelled = "each waiter wakes the next one, unless it is cancelled first";
    vec![
        plant("rewound", Defect::Rewound, older, ("RB-S17-replica", 4), Queries::new(1, 2)),
        plant("backwards", Defect::Backwards, back, ("RB-S17-watch", 7), Queries::new(1, 1)),
        plant("wrong-index", Defect::WrongIndex, index, ("RB-L3-index", 2), Queries::new(1, 1)),
        plant("stalled", Defect::Stalled, stalled, ("RB-L3", 8), Queries::new(1, 2)),
        plant("lost-wake", Defect::LostWake, lost, ("RB-L5", 7), Queries::new(1, 1)),
        plant("blind-wait", Defect::BlindJump, blind, ("RB-L5", 7), Queries::new(1, 1)),
        plant("C03", Defect::C03, cancelled, ("RB-L5", 17), Queries::new(2, 1)),
    ]
}

fn plant(
    id: &'static str,
    defect: Defect,
    says: &'static str,
    (property, steps): (&'static str, u32),
    model: Queries,
) -> Planted {
    let model = Queries { planted: Some(defect), ..model };
    let expect = vec![(property, Expectation::Violated { steps })];
    // To know that a state is an end, a search has to look one step further.
    Planted { id, property, scope: Scope { name: id, says, model, depth: Some(steps + 1), expect } }
}
