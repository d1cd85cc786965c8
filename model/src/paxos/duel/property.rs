//! The claims.

use super::Duel;
use super::state::{PAXOS, State};
use quorate_spec::words::named;
use quorate_spec::{Claims, Violation};

pub(super) fn claims(claims: &mut Claims<Duel>) {
    claims
        .eventually("PX-L4", "duelling proposers settle, and a value is chosen", is_chosen)
        .because(why_not_chosen);
}

/// The goal of PX-L4. *Paxos Made Simple* §2.4.
pub(super) fn is_chosen(_: &Duel, state: &State) -> bool {
    !PAXOS.chosen(&state.paxos).is_empty()
}

/// Explains a violation of PX-L4 (duelling proposers settle, and a value is chosen).
fn why_not_chosen(run: &Violation<Duel>) -> Option<String> {
    let state = run.last;
    let ballots = named("ballot", state.ballots().iter().map(|ballot| ballot.0));
    Some(format!(
        "the proposers keep outbidding each other, now with {ballots}, so no ballot gets the {} votes \
         that choose a value",
        PAXOS.quorum
    ))
}
