//! Repeats a run with labels, and finds its deviations again by them.

use super::platform::execute;
use super::run::{Choice, Detail, Failure, Position, Run};
use super::setup::Subject;

/// An endless run is described for this many steps after its last deviation.
const ENDLESS_TAIL: u64 = 100;

/// Executes `plan` with labels.
pub(super) fn describe(subject: &Subject, plan: &[Choice]) -> Run {
    let silence = quorate::logs::silence();
    let last_step = match execute(subject, plan, Detail::Verdict).failure {
        Some(Failure::Unfinished(_)) => plan.last().map_or(0, |choice| choice.at.step) + ENDLESS_TAIL,
        _ => u64::MAX,
    };
    drop(silence);
    execute(subject, plan, Detail::Labels { last_step })
}

/// The plan whose deviations have these labels, each as near to its position as possible. It ends early if a
/// run fails.
pub(super) fn follow(subject: &Subject, wanted: &[(Position, String)]) -> Option<Vec<Choice>> {
    let mut plan = Vec::new();
    for (at, label) in wanted {
        let run = describe(subject, &plan);
        let alike = run.offers.iter().filter(|offer| offer.label == *label).map(|offer| offer.choice);
        let distance = |Choice { at: found, .. }: &Choice| {
            let within_point = (found.call.abs_diff(at.call), found.listing.abs_diff(at.listing));
            (found.step.abs_diff(at.step), found.point.abs_diff(at.point), within_point)
        };
        match alike.min_by_key(distance) {
            Some(choice) => plan.push(choice),
            None => return run.failure.map(|_| plan),
        }
    }
    Some(plan)
}
