//! The reasons why a step of the code does not refine the model.

use super::{
    action::Action,
    state::{Fate, RETRY_COST, State},
};

/// Why the model does not allow `action`, if the cause is a known one.
pub(super) fn refusal(state: &State, action: &Action) -> Option<String> {
    match *action {
        Action::Try { request, host } => {
            let retried = state.requests.get(usize::from(request))?;
            let last = retried.tries.last()?;
            let objection = match last.fate {
                Fate::Running => format!("its attempt on host {} is still in flight", last.host.0),
                Fate::Broken | Fate::Late if !retried.is_safe => {
                    format!("it is not idempotent, and host {} may have executed it", last.host.0)
                }
                _ if retried.has_tried(host) => {
                    "it has already failed there, and a retry must go to another host".to_owned()
                }
                Fate::Broken | Fate::Late if state.left < RETRY_COST => {
                    "the retry budget is spent".to_owned()
                }
                _ => return None,
            };
            Some(format!("request {request} is retried on host {}, although {objection}", host.0))
        }
        // `End` with the fate `Running` is an attempt that the code ended without an outcome.
        Action::End { request, fate: Fate::Running } => {
            let host = state.requests.get(usize::from(request))?.running()?;
            Some(format!(
                "the attempt of request {request} on host {} is ended by this step, although that attempt has \
         neither failed nor been answered",
                host.0
            ))
        }
        _ => None,
    }
}

/// How the code's state `found` differs from the model's state `expected`.
pub(super) fn difference(expected: &State, found: &State) -> Option<String> {
    expected.requests.iter().zip(&found.requests).enumerate().find_map(|(number, (in_model, in_code))| {
        if in_model.running().is_some() {
            return None;
        }

        let host = in_code.running()?;
        Some(format!(
            "the attempt of request {number} on host {} should end with this step, but the code keeps it \
         in flight",
            host.0
        ))
    })
}
