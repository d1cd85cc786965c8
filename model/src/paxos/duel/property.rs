//! The claims.

use super::Duel;
use super::state::{PAXOS, State};
use quorate_spec::Claims;

pub(super) fn claims(claims: &mut Claims<Duel>) {
    claims.eventually("PX-L4", "duelling proposers settle, and a value is chosen", is_chosen);
}

/// The goal of PX-L4. *Paxos Made Simple* §2.4.
pub(super) fn is_chosen(_: &Duel, state: &State) -> bool {
    !PAXOS.chosen(&state.paxos).is_empty()
}
