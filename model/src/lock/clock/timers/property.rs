//! The properties of the model. [`crate::lock::clock::property`] has their sources.

use super::{State, Timers};
use quorate_spec::Claims;
use quorate_spec::words::plural;

pub(super) fn claims(claims: &mut Claims<Timers>) {
    claims
        .always(
            "LK-S10",
            "no premature expiry: a session expires only after a full timeout without a heartbeat; a server's own heartbeat counts only if it is a member whose disk the leader has audited",
            no_premature_expiry,
        )
        .when(|_, state| !state.expired.is_empty())
        .always(
            "LK-L2",
            "timely expiry: the leader proposes a session's expiry at most one tick after its timeout",
            in_time,
        )
        .when(|_, state| state.leaders.values().any(|leader| !leader.timers.is_empty()));
}

fn no_premature_expiry(_: &Timers, state: &State) -> Result<(), String> {
    let Some((key, timer)) = state.expired.iter().find(|(_, timer)| !timer.is_due()) else { return Ok(()) };

    Err(format!(
        "timer {key} expires after {} of its leader without a heartbeat, but it takes {} to be sure that its timeout has passed",
        plural(timer.quiet, "tick"),
        timer.timeout + 1
    ))
}

/// A tick at which the leader had no room for the proposal does not count.
fn in_time(_: &Timers, state: &State) -> Result<(), String> {
    for (server, leader) in &state.leaders {
        if let Some((key, timer)) = leader.timers.iter().find(|(_, timer)| timer.quiet > timer.timeout + 1) {
            return Err(format!(
                "server {server} has not proposed the expiry of timer {key} after {} ticks without a heartbeat, although the timeout is {}",
                timer.quiet, timer.timeout
            ));
        }
    }
    Ok(())
}
