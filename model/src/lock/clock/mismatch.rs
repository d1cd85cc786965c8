//! The reasons why a step of the code does not refine the model.

use super::{Sessions, action::Action, state::State};
use quorate_spec::words::plural;

/// Why the model does not allow `action`, if the cause is a known one.
pub(super) fn refusal(model: &Sessions, state: &State, action: &Action) -> Option<String> {
    let (Action::Tick(server) | Action::Hear(server) | Action::Propose(server)) = *action else {
        return None;
    };

    let watch = state.servers.get(usize::from(server.0))?;
    if !state.leads(server) {
        return Some("a server that is not the leader times the session".to_owned());
    }

    let quiet = plural(watch.quiet, "tick");
    Some(match action {
        // `closing` says that the leader has proposed the expiry.
        Action::Hear(_) if watch.closing => format!(
            "the leader accepts a heartbeat, although it has already proposed to expire the session after \
         {quiet} of silence"
        ),
        Action::Propose(_) if watch.quiet <= model.timeout => format!(
            "the leader proposes to expire the session after {quiet} without a heartbeat, but it takes {} \
         to be sure that a full timeout of {} has passed",
            model.timeout + 1,
            plural(model.timeout, "tick")
        ),
        Action::Tick(_) => {
            format!("the leader has not proposed to expire the session after {quiet} without a heartbeat")
        }
        _ => return None,
    })
}
