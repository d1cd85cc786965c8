//! The claims, and the invariant that implies them.

mod reason;

use quorate_spec::Claims;

use super::Voting;
use super::action::Action;
use super::state::{Acceptor, BALLOTS, Ballot, QUORUM, State, VALUES, Value};

/// Adds the claims.
pub(super) fn claims(claims: &mut Claims<Voting>) {
    claims
        .always("PX-S1", "agreement: at most one value is chosen", agreement)
        .because(reason::agreement)
        .when(a_value_is_chosen)
        .always_step("PX-S4", "stability: a chosen value stays chosen", stability)
        .because(reason::stability)
        .when_step(a_value_was_chosen)
        .always(
            "PX-S6",
            "one value per ballot: all votes at one ballot are for one value",
            one_value_per_ballot,
        )
        .because(reason::one_value_per_ballot)
        .when(a_vote_is_cast)
        .always_step(
            "PX-S7",
            "monotonic promises: an acceptor's promised ballot never decreases",
            promise_monotone,
        )
        .because(reason::promise)
        .always_step(
            "PX-S8",
            "promises are kept: an acceptor never votes below its promised ballot",
            promise_respected,
        )
        .because(reason::promise)
        .when_step(is_vote)
        .always(
            "PX-S10",
            "SafeAt: if a value has a vote at a ballot, no other value can be chosen at a lower ballot",
            votes_safe,
        )
        .because(reason::votes_safe)
        .when(a_vote_is_cast)
        .sometimes("PX-R1", "a value is chosen", a_value_is_chosen)
        .sometimes("PX-R2", "a value is adopted from an earlier ballot", a_value_is_adopted);
}

/// The inductive invariant: `Inv` of the TLA+ `Voting`, without `TypeOK`. It holds initially, is preserved by
/// every step, and implies [`agreement`]. So agreement follows without a search of the reachable states.
pub fn inductive_invariant(model: &Voting, state: &State) -> bool {
    one_value_per_ballot(model, state) && votes_safe(model, state)
}

/// `TypeOK` of the TLA+ `Voting`: every ballot and every value is within the bounds. Exactly the states of
/// [`State::all`] satisfy it.
pub fn type_ok(_: &Voting, state: &State) -> bool {
    let ballot_ok = |ballot: Ballot| (ballot.0 as usize) < BALLOTS;
    let value_ok = |value: Value| (1..=VALUES).contains(&value.0);
    state.acceptors.iter().all(|memory| {
        memory.promised.is_none_or(ballot_ok) && memory.votes.iter().flatten().all(|value| value_ok(*value))
    })
}

/// PX-S1. `Consistency` of the TLA+ `Consensus`, which `Voting` implements: `Cardinality(chosen) <= 1`.
pub fn agreement(_: &Voting, state: &State) -> bool {
    State::values().filter(|value| is_chosen(state, *value)).count() <= 1
}

/// PX-S4. A chosen value stays chosen.
pub fn stability(_: &Voting, before: &State, _: &Action, after: &State) -> bool {
    State::values().all(|value| !is_chosen(before, value) || is_chosen(after, value))
}

/// PX-S6: all votes at one ballot are for one value. `OneValuePerBallot` of the TLA+ `Voting`.
pub fn one_value_per_ballot(_: &Voting, state: &State) -> bool {
    State::ballots().all(|ballot| {
        let voted_for =
            |value: &Value| State::acceptors().any(|acceptor| state.vote(acceptor, ballot) == Some(*value));
        State::values().filter(voted_for).count() <= 1
    })
}

/// PX-S7: an acceptor's promised ballot (`maxBal`) never decreases.
pub fn promise_monotone(_: &Voting, before: &State, _: &Action, after: &State) -> bool {
    State::acceptors().all(|acceptor| before.promised(acceptor) <= after.promised(acceptor))
}

/// PX-S8: an acceptor never votes below its promise. `VoteFor(a, b, v)` requires `maxBal[a] <= b`, and sets
/// `maxBal[a] = b`.
pub fn promise_respected(_: &Voting, before: &State, action: &Action, after: &State) -> bool {
    let Action::VoteFor { acceptor, ballot, .. } = action else { return true };
    before.promised(*acceptor) <= Some(*ballot) && Some(*ballot) <= after.promised(*acceptor)
}

/// PX-S10, `VotesSafe` of the TLA+ `Voting`: if a value has a vote at a ballot, it is safe at that ballot
/// ([`is_safe_at`]).
pub fn votes_safe(_: &Voting, state: &State) -> bool {
    State::acceptors().all(|acceptor| {
        let safe = |ballot| state.vote(acceptor, ballot).is_none_or(|value| is_safe_at(state, ballot, value));
        State::ballots().all(safe)
    })
}

/// `SafeAt(b, v)`: no value other than `v` has been or can be chosen at a ballot below `b`.
pub fn is_safe_at(state: &State, ballot: Ballot, value: Value) -> bool {
    (0..ballot.0).all(|lower| none_other_choosable_at(state, Ballot(lower), value))
}

/// `NoneOtherChoosableAt(b, v)`: whether there is a quorum in which each acceptor has voted for `v` at `b`,
/// or cannot vote at `b`.
pub fn none_other_choosable_at(state: &State, ballot: Ballot, value: Value) -> bool {
    let harmless = |acceptor: &Acceptor| match state.vote(*acceptor, ballot) {
        Some(vote) => vote == value,
        None => state.promised(*acceptor) > Some(ballot),
    };
    State::acceptors().filter(harmless).count() >= QUORUM
}

/// `v \in chosen`: whether a quorum has voted for `value` at one ballot.
pub fn is_chosen(state: &State, value: Value) -> bool {
    State::ballots().any(|ballot| {
        State::acceptors().filter(|acceptor| state.vote(*acceptor, ballot) == Some(value)).count() >= QUORUM
    })
}

/// PX-R1: a quorum has voted for a value at one ballot.
pub fn a_value_is_chosen(_: &Voting, state: &State) -> bool {
    State::values().any(|value| is_chosen(state, value))
}

/// PX-R2: a value has votes at two ballots.
pub fn a_value_is_adopted(_: &Voting, state: &State) -> bool {
    State::values().any(|value| {
        let voted_for =
            |ballot: &Ballot| State::acceptors().any(|acceptor| state.vote(acceptor, *ballot) == Some(value));
        State::ballots().filter(voted_for).count() >= 2
    })
}

fn a_vote_is_cast(_: &Voting, state: &State) -> bool {
    state.acceptors.iter().any(|memory| memory.votes.iter().any(Option::is_some))
}

fn a_value_was_chosen(model: &Voting, before: &State, _: &Action, _: &State) -> bool {
    a_value_is_chosen(model, before)
}

fn is_vote(_: &Voting, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::VoteFor { .. })
}
