//! The claims.

use super::{CatchUp, state::State};
use quorate_spec::Claims;

pub(super) fn claims(claims: &mut Claims<CatchUp>) {
    claims
        .always_eventually(
            "PX-L3",
            "a lagging replica catches up, from the log or a snapshot",
            has_reached_target,
        )
        .leads_to(
            "PX-L6-fair",
            "a snapshot transfer finishes: even if newer snapshots keep overtaking it",
            is_receiving,
            |model, state| !is_receiving(model, state),
        );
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
