//! The reason for a violation of each claim.
//!
//! A function that takes a `Violation` explains a counterexample, or returns `None` if it finds no cause.
//! `run.when(condition)` is a phrase that names the step at which the condition last became true.

use super::*;
use crate::paxos::reasons::choosable;
use quorate_spec::words::{list, only, or_none};
use quorate_spec::{Step, Violation, property};

/// Explains a violation of PX-S1 (at most one value is chosen or learned).
pub(super) fn agreement(run: &Violation<Paxos>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    Some(quorums(model, state, |value| format!(" {}", run.when(|past| model.chosen(past).contains(&value)))))
}

/// Explains a violation of PX-S2 (a learned value was proposed).
pub(super) fn validity(run: &Violation<Paxos>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let is_proposed = |value: Value| state.proposals().any(|(_, proposal)| proposal.value == value);
    let value = model.learned(state).into_iter().find(|value| !is_proposed(*value))?;
    Some(format!("value {} is learned, but no proposer has proposed it", value.0))
}

/// Explains a violation of PX-S3 (a quorum voted for every learned value at a single ballot).
pub(super) fn integrity(run: &Violation<Paxos>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let value = *model.learned(state).difference(&model.chosen(state)).next()?;
    let votes = state
        .votes()
        .filter(|(_, vote)| vote.value == value)
        .map(|(acceptor, vote)| format!("acceptor {} at ballot {}", acceptor.0, vote.ballot.0));

    Some(format!(
        "value {} counts as learned, which takes {} votes at one ballot, but its only votes are by {}",
        value.0,
        model.quorum,
        list(votes)
    ))
}

/// Explains a violation of PX-S4 (a chosen value stays chosen).
pub(super) fn stability(run: &Violation<Paxos>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let model = run.model;
    let lost = |old: Set<Value>, new: Set<Value>| old.difference(&new).next().copied();
    let value = lost(model.chosen(before), model.chosen(after))
        .or(lost(model.learned(before), model.learned(after)))?;
    Some(format!("value {} was chosen or learned, and no longer is", value.0))
}

/// Explains a violation of PX-S5 (each ballot belongs to one proposer).
pub(super) fn ballot_unique(run: &Violation<Paxos>) -> Option<String> {
    let state = run.last;
    let started = state.messages.iter().filter_map(|message| match message {
        Message::Prepare { ballot, proposer } => Some((ballot.0, proposer.0)),
        _ => None,
    });
    started.clone().find_map(|(ballot, _)| {
        let owners = started.clone().filter(|(other, _)| *other == ballot).map(|(_, proposer)| proposer);
        property::mutual_exclusion("proposer", &format!("ballot {ballot}"), owners).err()
    })
}

/// Explains a violation of PX-S6 (all proposals at one ballot are of one value).
pub(super) fn one_value_per_ballot(run: &Violation<Paxos>) -> Option<String> {
    let state = run.last;
    state.proposals().find_map(|(first, one)| {
        let (second, other) =
            state.proposals().find(|(_, other)| other.ballot == one.ballot && *other != one)?;
        Some(format!(
            "at ballot {}, proposer {} proposed value {} and proposer {} proposed value {}",
            one.ballot.0, first.0, one.value.0, second.0, other.value.0
        ))
    })
}

/// The promised ballot of `acceptor`, in words.
fn promised(state: &State, acceptor: Acceptor) -> String {
    or_none(state.memory(acceptor).promised.map(|ballot| ballot.0))
}

/// Explains a violation of PX-S7 (an acceptor's promised ballot never decreases).
pub(super) fn promise_monotone(run: &Violation<Paxos>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let acceptor = after
        .acceptors()
        .find(|acceptor| after.memory(*acceptor).promised < before.memory(*acceptor).promised)?;
    let old = promised(before, acceptor);
    let new = promised(after, acceptor);
    Some(format!("the promised ballot of acceptor {} goes back from {old} to {new}", acceptor.0))
}

/// Explains a violation of PX-S8 (an acceptor never votes below its promised ballot).
pub(super) fn promise_respected(run: &Violation<Paxos>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    let Action::Accept { acceptor, vote, .. } = event else { return None };
    let old = promised(before, *acceptor);
    let new = promised(after, *acceptor);
    Some(format!(
        "acceptor {} votes at ballot {}, but its promise is {old} before the vote and {new} after it",
        acceptor.0, vote.ballot.0
    ))
}

/// Explains a violation of PX-S10 (if a ballot proposes a value, no other value can be chosen at a lower
/// ballot).
pub(super) fn safe_at(run: &Violation<Paxos>) -> Option<String> {
    let model = run.model;
    let state = run.last;

    // Find a proposal, and a lower ballot at which a quorum can still choose another value.
    let mut pairs = state
        .proposals()
        .flat_map(|(_, proposal)| (0..proposal.ballot.0).map(move |lower| (proposal, lower)));
    let (proposal, lower) = pairs
        .find(|(proposal, lower)| dissenters(state, *lower, proposal.value).count() >= model.quorum.into())?;

    let has_voted = |acceptor| state.votes().any(|(voter, vote)| voter == acceptor && vote.ballot.0 == lower);
    let quorum =
        dissenters(state, lower, proposal.value).map(|acceptor| (acceptor.0.into(), has_voted(acceptor)));
    let other = state.proposals().find(|(_, vote)| vote.ballot.0 == lower && vote.value != proposal.value);
    let other = other.map_or("another value".to_owned(), |(_, vote)| format!("value {}", vote.value.0));

    let when = run.when(|past| past.proposals().any(|(_, vote)| vote == proposal));
    let clash = choosable(&other, lower.into(), quorum);
    Some(format!("ballot {} proposed value {} {when}, but {clash}", proposal.ballot.0, proposal.value.0))
}

/// Explains a violation of PX-S12 (a proposal needs promises from a quorum of distinct acceptors).
pub(super) fn quorum_distinct(run: &Violation<Paxos>) -> Option<String> {
    let Step { before, event, .. } = run.step()?;
    let model = run.model;
    let Action::Propose { proposer, vote } = event else { return None };

    let promisers: Set<u8> =
        before.promises(vote.ballot, *proposer).map(|(acceptor, _)| acceptor.0).collect();
    Some(format!(
        "proposer {} proposes at ballot {}, which takes promises from {} different acceptors, but it \
         has heard from {}",
        proposer.0,
        vote.ballot.0,
        model.quorum,
        only("acceptor", promisers)
    ))
}
