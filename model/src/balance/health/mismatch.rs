//! The reasons why a step of the code does not refine the model.

use super::{
    Check,
    action::Action,
    diagram::status_name,
    state::{State, Status},
};
use quorate_spec::words::{named, plural};

pub(in crate::balance) fn status(state: &State) -> &'static str {
    state.status.map_or("unregistered", status_name)
}

/// The latest run of equal results: `2 failures in a row`.
pub(super) fn streak(state: &State) -> String {
    let mut failed = state.results.iter().rev().map(|counted| counted.result == Status::Critical).peekable();
    let is_failing = failed.peek() == Some(&true);
    let count = failed.take_while(|failed| *failed == is_failing).count();
    let noun = if is_failing { "failure" } else { "success" };
    format!("{} in a row", plural(count, noun))
}

/// Why the model does not allow `action`, if the cause is a known one.
pub(super) fn refusal(model: &Check, state: &State, action: &Action) -> Option<String> {
    let awaited = named("probe", state.is_awaited.then_some(state.sent));
    Some(match *action {
        Action::Count { .. } | Action::Probe if state.status.is_none() => {
            "an unregistered instance is checked".to_owned()
        }
        Action::Count { probe: Some(deadline), .. } if model.reports => format!(
            "the TTL deadline that was set after {} counts as a failure, although result {} has replaced it",
            plural(deadline, "result"),
            state.results.len()
        ),
        Action::Count { probe: Some(probe), .. } if !state.is_awaited => format!(
            "the late result of probe {probe} is counted, although the check of registration {} is not waiting for a probe",
            state.incarnation
        ),
        Action::Count { .. } => format!(
            "the late result of an earlier probe is counted, although the check is waiting for {awaited}"
        ),
        Action::Probe if state.is_awaited => format!("a probe is sent while {awaited} is in flight"),
        Action::Reap => format!("removal is requested for an instance that is {}", status(state)),
        _ => return None,
    })
}

/// How the code's state `found` differs from the model's state `expected`.
pub(super) fn difference(model: &Check, expected: &State, found: &State) -> Option<String> {
    if expected.status == found.status {
        return None;
    }

    Some(format!(
        "after {} the instance should be {}, but the code has it {}; it takes {} to become critical \
         and {} to recover",
        streak(expected),
        status(expected),
        status(found),
        plural(model.failures, "failure"),
        plural(model.successes, "success")
    ))
}
