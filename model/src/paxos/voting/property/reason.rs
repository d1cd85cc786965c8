//! The reason for a violation of each claim.
//!
//! A function that takes a `Violation` explains a counterexample, or returns `None` if it finds no cause.
//! `run.when(condition)` is a phrase that names the step at which the condition last became true.

use super::*;
use quorate_spec::words::{list, or_none};
use quorate_spec::{Step, Violation};

/// A vote that an acceptor has cast.
struct Vote {
    acceptor: Acceptor,
    ballot: Ballot,
    value: Value,
}

/// Every vote, by acceptor and then by ballot.
fn votes(state: &State) -> impl Iterator<Item = Vote> {
    State::acceptors().flat_map(move |acceptor| {
        State::ballots().filter_map(move |ballot| {
            let value = state.vote(acceptor, ballot)?;
            Some(Vote { acceptor, ballot, value })
        })
    })
}

/// Explains a violation of PX-S1 (at most one value is chosen).
pub(super) fn agreement(run: &Violation<Voting>) -> Option<String> {
    let state = run.last;
    let chosen = State::values().filter(|value| is_chosen(state, *value));
    let both = list(chosen.map(|value| {
        let cast = votes(state).filter(|vote| vote.value == value);
        let voters =
            list(cast.map(|vote| format!("acceptor {} at ballot {}", vote.acceptor.0, vote.ballot.0)));
        format!("value {} was chosen {} (votes: {voters})", value.0, run.when(|past| is_chosen(past, value)))
    }));
    Some(format!("at most one value may be chosen, but {both}"))
}

/// Explains a violation of PX-S4 (a chosen value stays chosen).
pub(super) fn stability(run: &Violation<Voting>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let value = State::values().find(|value| is_chosen(before, *value) && !is_chosen(after, *value))?;
    Some(format!("value {} was chosen, and no longer is", value.0))
}

/// Explains a violation of PX-S6 (all votes at one ballot are for one value).
pub(super) fn one_value_per_ballot(run: &Violation<Voting>) -> Option<String> {
    let state = run.last;
    votes(state).find_map(|first| {
        let second = votes(state).find(|vote| vote.ballot == first.ballot && vote.value != first.value)?;
        Some(format!(
            "at ballot {}, acceptor {} has voted for value {} and acceptor {} for value {}",
            first.ballot.0, first.acceptor.0, first.value.0, second.acceptor.0, second.value.0
        ))
    })
}

/// Explains a violation of PX-S7 (an acceptor's promised ballot never decreases) or PX-S8 (an acceptor never
/// votes below its promised ballot).
pub(super) fn promise(run: &Violation<Voting>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    let regressed =
        State::acceptors().find(|acceptor| after.promised(*acceptor) < before.promised(*acceptor));
    let (acceptor, vote) = match *event {
        Action::VoteFor { acceptor: voter, ballot, .. } => {
            (regressed.unwrap_or(voter), format!(" with a vote at ballot {}", ballot.0))
        }
        Action::IncreaseMaxBal { .. } => (regressed?, String::new()),
    };

    let old = or_none(before.promised(acceptor).map(|ballot| ballot.0));
    let new = or_none(after.promised(acceptor).map(|ballot| ballot.0));
    Some(format!("the promised ballot of acceptor {} goes from {old} to {new}{vote}", acceptor.0))
}

/// Explains a violation of PX-S10 (if a value has a vote at a ballot, no other value can be chosen at a lower
/// ballot).
pub(super) fn votes_safe(run: &Violation<Voting>) -> Option<String> {
    let state = run.last;
    votes(state).find_map(|Vote { acceptor, ballot, value }| {
        let lower = (0..ballot.0).find(|lower| !none_other_choosable_at(state, Ballot(*lower), value))?;
        let cast = votes(state)
            .filter(|vote| vote.ballot == Ballot(lower))
            .map(|vote| format!("acceptor {} for value {}", vote.acceptor.0, vote.value.0));

        Some(format!(
            "acceptor {} has voted for value {} at ballot {}, which is safe only if no other value can be chosen at a \
             lower ballot, but one can at ballot {lower} (votes there: {})",
            acceptor.0,
            value.0,
            ballot.0,
            list(cast)
        ))
    })
}
