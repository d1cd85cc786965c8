//! The reason for a violation of each claim.

use super::*;
use quorate_spec::words::{list, or_none};
use quorate_spec::{Step, Violation};

/// Every vote: its acceptor, ballot and value.
fn votes(state: &State) -> impl Iterator<Item = (Acceptor, Ballot, Value)> {
    State::acceptors()
        .flat_map(move |by| State::ballots().filter_map(move |at| Some((by, at, state.vote(by, at)?))))
}

pub(super) fn agreement(run: &Violation<Voting>) -> Option<String> {
    let state = run.last;
    let chosen = State::values().filter(|value| is_chosen(state, *value));
    let both = list(chosen.map(|value| {
        let voters = votes(state).filter(|it| it.2 == value);
        let voters = list(voters.map(|(by, at, _)| format!("acceptor {} at ballot {}", by.0, at.0)));
        format!("value {} was chosen {} (votes: {voters})", value.0, run.when(|it| is_chosen(it, value)))
    }));
    Some(format!("at most one value may be chosen, but {both}"))
}

pub(super) fn stability(run: &Violation<Voting>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let value = State::values().find(|value| is_chosen(before, *value) && !is_chosen(after, *value))?;
    Some(format!("value {} was chosen, and no longer is", value.0))
}

pub(super) fn one_value_per_ballot(run: &Violation<Voting>) -> Option<String> {
    let state = run.last;
    votes(state).find_map(|(first, ballot, one)| {
        let (second, _, other) = votes(state).find(|it| it.1 == ballot && it.2 != one)?;
        Some(format!(
            "at ballot {}, acceptor {} has voted for value {} and acceptor {} for value {}",
            ballot.0, first.0, one.0, second.0, other.0
        ))
    })
}

pub(super) fn promise(run: &Violation<Voting>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    let voter =
        if let Action::VoteFor { acceptor, ballot, .. } = *event { Some((acceptor, ballot)) } else { None };
    let acceptor =
        State::acceptors().find(|it| after.promised(*it) < before.promised(*it)).or(voter.map(|it| it.0))?;
    let [old, new] = [before, after].map(|it| or_none(it.promised(acceptor).map(|ballot| ballot.0)));
    let vote = voter.map_or(String::new(), |(_, ballot)| format!(" with a vote at ballot {}", ballot.0));
    Some(format!("the promised ballot of acceptor {} goes from {old} to {new}{vote}", acceptor.0))
}

pub(super) fn votes_safe(run: &Violation<Voting>) -> Option<String> {
    let state = run.last;
    votes(state).find_map(|(acceptor, ballot, value)| {
        let lower = (0..ballot.0).find(|lower| !none_other_choosable_at(state, Ballot(*lower), value))?;
        let cast = votes(state)
            .filter(|it| it.1.0 == lower)
            .map(|it| format!("acceptor {} for value {}", it.0.0, it.2.0));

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
