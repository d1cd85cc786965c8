//! The reasons why a step of the code does not refine the model.

use super::{action::Action, state::State};
use quorate_spec::words::{named, plural};

pub(super) fn refusal(state: &State, action: &Action) -> Option<String> {
    let Action::Look { request, is_behind, hosts } = action else { return None };
    Some(match *is_behind && state.is_announced {
        true => format!(
            "request {request} picks from the previous snapshot, although a newer one was announced \
         before it began"
        ),
        false => format!(
            "request {request} considers {}, which its policy cannot draw from that snapshot",
            named("host", hosts.iter().map(|host| host.0))
        ),
    })
}

pub(super) fn difference(expected: &State, found: &State) -> Option<String> {
    let (host, (due, counted)) =
        (0..).zip(expected.in_flight.iter().zip(&found.in_flight)).find(|(_, it)| it.0 != it.1)?;
    Some(format!(
        "h{host} is serving {}, but the code's in-flight counter for it is {counted}",
        plural(due, "request")
    ))
}
