//! Variants with known defects.

use super::Reconfiguration;
use super::scopes::{handover, overtaking, replace, rivals};
use crate::{Expectation, Scope};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Defect {
    PastTheStop,
    OldMessage,
    VotesKept,
    AnyDisk,
    StaleStop,
    EarlyStop,
    StopSkippedTwice,
}

/// A scope for each defect, named after it, with the property that the defect violates first.
///
/// A pair such as `("RC-S2", 6)` is a claim that the defect violates, and the number of steps in its shortest
/// counterexample.
pub fn all() -> Vec<Scope<Reconfiguration>> {
    let planted = |name, says, defect, model, (property, steps)| Scope {
        name,
        says,
        model: Reconfiguration { defect: Some(defect), ..model },
        depth: Some(steps),
        expect: vec![(property, Expectation::Violated { steps })],
    };

    vec![
        planted(
            "past-the-stop",
            "a node executes what the old configuration chose after its stop",
            Defect::PastTheStop,
            handover(),
            ("RC-S2", 6),
        ),
        planted(
            "old-message",
            "a proposal of the old configuration is accepted in the new one",
            Defect::OldMessage,
            handover(),
            ("RC-S1", 13),
        ),
        planted(
            "votes-kept",
            "a node takes its votes into the next configuration",
            Defect::VotesKept,
            handover(),
            ("RC-S4", 4),
        ),
        planted(
            "any-disk",
            "a node that has lost its disk goes on voting",
            Defect::AnyDisk,
            replace(),
            ("RC-S1", 9),
        ),
        planted(
            "stale-stop",
            "a stop entry takes effect in any configuration",
            Defect::StaleStop,
            rivals(),
            ("RC-S3", 6),
        ),
        planted(
            "early-stop",
            "a stop entry takes effect ahead of its proposer's earlier command",
            Defect::EarlyStop,
            overtaking(),
            ("RC-S5", 8),
        ),
        planted(
            "stop-skipped-twice",
            "a stop entry that was skipped as out of order counts as a duplicate when it is repeated",
            Defect::StopSkippedTwice,
            overtaking(),
            ("RC-S5", 14),
        ),
    ]
}
