//! The reasons why a step of the code does not refine the model.

use super::{action::Action, state::State};
use quorate_spec::words::{named, plural};

/// Why the model does not allow `action`, if the cause is a known one.
pub(super) fn refusal(state: &State, action: &Action) -> Option<String> {
    let Action::Look { request, is_behind, hosts } = action else { return None };
    if *is_behind && state.is_announced {
        return Some(format!(
            "request {request} picks from the previous snapshot, although a newer one was announced \
         before it began"
        ));
    }

    Some(format!(
        "request {request} considers {}, which its policy cannot draw from that snapshot",
        named("host", hosts.iter().map(|host| host.0))
    ))
}

/// How the code's state `found` differs from the model's state `expected`.
pub(super) fn difference(expected: &State, found: &State) -> Option<String> {
    let mut counters = expected.in_flight.iter().zip(&found.in_flight).enumerate();
    let (host, (served, counted)) = counters.find(|(_, (served, counted))| served != counted)?;
    Some(format!(
        "h{host} is serving {}, but the code's in-flight counter for it is {counted}",
        plural(served, "request")
    ))
}
