//! The claims.

use super::{CatchUp, state::State};
use quorate_spec::{Claims, Violation};

/// Adds the claims, each with its id and its statement.
pub(super) fn claims(claims: &mut Claims<CatchUp>) {
    claims
        .always_eventually(
            "PX-L3",
            "a lagging replica catches up, from the log or a snapshot",
            has_reached_target,
        )
        .because(why_behind)
        .leads_to(
            "PX-L6-fair",
            "a snapshot transfer finishes: even if newer snapshots keep overtaking it",
            is_receiving,
            |model, state| !is_receiving(model, state),
        )
        .because(why_receiving);
}

/// The goal of PX-L3. The target moves to the end of the log whenever it is reached. So if this holds again and again,
/// the follower learns every chosen slot.
pub(super) fn has_reached_target(_: &CatchUp, state: &State) -> bool {
    state.learned >= state.target
}

/// The premise of PX-L6-fair. It keeps holding when a transfer starts again with another snapshot.
pub(super) fn is_receiving(_: &CatchUp, state: &State) -> bool {
    state.partial.is_some()
}

/// Explains a violation of PX-L3 (a lagging replica catches up, from the log or a snapshot).
fn why_behind(run: &Violation<CatchUp>) -> Option<String> {
    let state = run.last;
    Some(format!(
        "the follower's log stays at position {} and never reaches position {}, which the leader has \
         chosen",
        state.learned, state.target
    ))
}

/// Explains a violation of PX-L6-fair (a snapshot transfer finishes).
fn why_receiving(run: &Violation<CatchUp>) -> Option<String> {
    Some(format!(
        "the follower began to receive a snapshot {}, but never has more than the first chunk of one",
        run.when(|past| past.partial.is_some())
    ))
}
