//! Planted defects. Each names the property that it violates, and the length of the shortest counterexample.

use super::Queries;
use crate::{Expectation, Scope};

/// A planted defect. The ids are those of the table in [`crate::balance`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Defect {
    /// A replica installs a snapshot that is older than its state.
    Rewound,
    /// A lagging server returns an older list than the client already has.
    Backwards,
    /// A list's index advances for an entry that changed only another list.
    WrongIndex,
    /// A server stops applying the log.
    Stalled,
    /// A waiting client is not woken by a change.
    LostWake,
    /// Installing a snapshot wakes no watcher.
    BlindJump,
    /// Waiters are woken in a chain, each by the previous one, so a cancelled waiter leaves the rest asleep.
    C03,
}

/// One defect, in the smallest scope that exposes it.
pub struct Planted {
    /// The defect's id, such as `C03`.
    pub id: &'static str,
    /// The id of the property that the planted defect must violate.
    pub property: &'static str,
    /// The scope, with the expected results of its properties.
    pub scope: Scope<Queries>,
}

/// Every planted variant.
///
/// A pair such as `("RB-S17-replica", 4)` is a claim that the defect violates, and the number of steps in its
/// shortest counterexample. `Queries::new` takes the numbers of watchers and of log entries.
pub fn all() -> Vec<Planted> {
    let older = "a replica installs a snapshot that is older than its state";
    let back = "a lagging server returns an older list than the client already has";
    let index = "a list gets the index of an entry that has changed another list";
    let stalled = "a server stops following the log";
    let lost = "a waiting client is not woken by a change";
    let blind = "installing a snapshot wakes no watcher";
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

/// The scope in which `defect` must violate `property`, with a shortest counterexample of `steps` steps.
/// `says` describes the defect.
fn plant(
    id: &'static str,
    defect: Defect,
    says: &'static str,
    (property, steps): (&'static str, u32),
    model: Queries,
) -> Planted {
    let model = Queries { planted: Some(defect), ..model };
    let expect = vec![(property, Expectation::Violated { steps })];
    // Search one step deeper, so that the search can tell that a state has no successor.
    Planted { id, property, scope: Scope { name: id, says, model, depth: Some(steps + 1), expect } }
}
