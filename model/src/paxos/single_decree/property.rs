//! The properties of the model.

mod reason;

use crate::paxos::reasons::disjoint;
use quorate_flat::Set;
use quorate_spec::Claims;
use quorate_spec::words::named;

use super::Paxos;
use super::action::Action;
use super::state::{Acceptor, Message, State, Value, Vote};

/// Adds the claims that apply to the configured model.
pub(super) fn claims(model: &Paxos, claims: &mut Claims<Paxos>) {
    claims
        .always("PX-S1", "agreement: at most one value is chosen or learned", agreement)
        .because(reason::agreement)
        .when(a_value_is_learned)
        .always("PX-S2", "validity: a learned value was proposed", validity)
        .because(reason::validity)
        .when(a_value_is_learned)
        .always("PX-S3", "integrity: a quorum voted for every learned value at a single ballot", integrity)
        .because(reason::integrity)
        .when(a_value_is_learned)
        .always_step("PX-S4", "stability: a chosen value stays chosen", stability)
        .because(reason::stability)
        .when_step(a_value_was_learned)
        .always("PX-S5", "unique ballots: each ballot belongs to one proposer", ballot_unique)
        .because(reason::ballot_unique)
        .when(a_ballot_is_started)
        .always(
            "PX-S6",
            "one value per ballot: all proposals at one ballot are of one value",
            one_value_per_ballot,
        )
        .because(reason::one_value_per_ballot)
        .when(a_value_is_proposed)
        .always_step(
            "PX-S7",
            "monotonic promises: an acceptor's promised ballot never decreases",
            promise_monotone,
        )
        .because(reason::promise_monotone)
        .when_step(an_acceptor_acts)
        .always_step(
            "PX-S8",
            "promises are kept: an acceptor never votes below its promised ballot",
            promise_respected,
        )
        .because(reason::promise_respected)
        .when_step(is_accept)
        .always_step(
            "PX-S9",
            "monotonic votes: an accepted ballot never decreases, and promises report only real votes",
            vote_honest,
        )
        .when_step(an_acceptor_acts)
        .always(
            "PX-S10",
            "SafeAt: if a ballot proposes a value, no other value can be chosen at a lower ballot",
            safe_at,
        )
        .because(reason::safe_at)
        .when(proposed_above_the_first_ballot)
        .always_step(
            "PX-S12",
            "distinct quorums: a proposal needs promises from a quorum of distinct acceptors",
            quorum_distinct,
        )
        .because(reason::quorum_distinct)
        .when_step(is_propose)
        .sometimes("PX-R1", "a value is chosen", a_value_is_chosen)
        .sometimes("PX-R2", "a value is adopted from an earlier ballot", a_value_is_adopted)
        .sometimes(
            "PX-R3",
            "a proposal is refused by an acceptor that has promised a higher ballot",
            a_proposal_is_refused,
        );
    if model.restarts > 0 {
        claims.sometimes("PX-R4", "an acceptor restarts between promise and vote", restart_before_vote);
    }
}

/// PX-S1: at most one value is chosen or learned. *Paxos Made Simple* §2.1; `Consistency` of the TLA+
/// `Voting`.
pub fn agreement(model: &Paxos, state: &State) -> Result<(), String> {
    let mut decided = model.learned(state);
    decided.extend(model.chosen(state));
    if decided.len() <= 1 { Ok(()) } else { Err(quorums(model, state, |_| String::new())) }
}

/// Describes each value that is chosen, with its votes, and each value that is learned but not chosen. `when`
/// returns the phrase that says at which step a value was chosen.
fn quorums(model: &Paxos, state: &State, when: impl Fn(Value) -> String) -> String {
    let quorum = model.quorum;
    let mut clauses = Vec::new();

    let votes: Set<Vote> = state.votes().map(|(_, vote)| vote).collect();
    for vote in votes {
        let voters: Vec<Acceptor> =
            state.acceptors().filter(|acceptor| state.voted(*acceptor, vote)).collect();
        if voters.len() >= quorum as usize {
            clauses.push(format!(
                "value {} was chosen{} (by {} at ballot {})",
                vote.value.0,
                when(vote.value),
                named("acceptor", voters.iter().map(|acceptor| acceptor.0)),
                vote.ballot.0
            ));
        }
    }

    let learned = model.learned(state);
    let chosen = model.chosen(state);
    let only_learned: Vec<_> = learned.difference(&chosen).map(|value| value.0).collect();
    if !only_learned.is_empty() {
        let values = named("value", only_learned);
        clauses.push(format!(
            "the learner learns {values} without {quorum} votes for the same value at one ballot"
        ));
    }

    clauses.join(", and ") + &disjoint(quorum, quorum, model.acceptors)
}

/// PX-S2. *Paxos Made Simple* §2.1: only a value that has been proposed is learned.
pub fn validity(model: &Paxos, state: &State) -> bool {
    model.learned(state).iter().all(|value| state.proposals().any(|(_, proposal)| proposal.value == *value))
}

/// PX-S3. *Paxos Made Simple* §2.3: a learner learns that a majority has accepted *one* proposal.
pub fn integrity(model: &Paxos, state: &State) -> bool {
    model.learned(state).is_subset(&model.chosen(state))
}

/// PX-S4. *Paxos Made Simple* §2.1: a chosen value stays chosen.
pub fn stability(model: &Paxos, before: &State, _: &Action, after: &State) -> bool {
    model.chosen(before).is_subset(&model.chosen(after))
        && model.learned(before).is_subset(&model.learned(after))
}

/// PX-S5. *Paxos Made Simple* §2.2: "different proposers choose their numbers from disjoint sets".
pub fn ballot_unique(_: &Paxos, state: &State) -> bool {
    let started = || {
        state.messages.iter().filter_map(|message| match message {
            Message::Prepare { ballot, proposer } => Some((*ballot, *proposer)),
            _ => None,
        })
    };
    started().all(|(ballot, proposer)| started().all(|(other, owner)| other != ballot || owner == proposer))
}

/// PX-S6: all proposals at one ballot are of one value. `OneValuePerBallot` of the TLA+ `Voting`.
pub fn one_value_per_ballot(_: &Paxos, state: &State) -> bool {
    state.proposals().all(|(_, proposal)| {
        state.proposals().all(|(_, other)| other.ballot != proposal.ballot || other.value == proposal.value)
    })
}

/// PX-S7. *Paxos Made Simple* §2.2: an acceptor remembers the highest-numbered prepare that it answered.
pub fn promise_monotone(_: &Paxos, before: &State, _: &Action, after: &State) -> bool {
    before.acceptors.iter().zip(&after.acceptors).all(|(before, after)| before.promised <= after.promised)
}

/// PX-S8: an acceptor never votes below its promised ballot (*Paxos Made Simple* §2.2, P1a). A vote also
/// raises the promise to the vote's ballot (`Phase2b`).
pub fn promise_respected(_: &Paxos, before: &State, action: &Action, after: &State) -> bool {
    let Action::Accept { acceptor, vote, .. } = action else { return true };
    let ballot = Some(vote.ballot);
    before.memory(*acceptor).promised <= ballot && ballot <= after.memory(*acceptor).promised
}

/// PX-S9. *Paxos Made Simple* §2.2: an acceptor remembers the highest-numbered proposal that it accepted, and answers
/// a prepare with it.
pub fn vote_honest(_: &Paxos, before: &State, _: &Action, after: &State) -> Result<(), String> {
    let describe = |vote: Option<Vote>| match vote {
        Some(vote) => format!("value {} at ballot {}", vote.value.0, vote.ballot.0),
        None => "none".to_owned(),
    };

    for acceptor in after.acceptors() {
        let last = before.memory(acceptor).accepted;
        let now = after.memory(acceptor).accepted;
        if now.map(|vote| vote.ballot) < last.map(|vote| vote.ballot) {
            return Err(format!(
                "the last vote of acceptor {} goes back from {} to {}",
                acceptor.0,
                describe(last),
                describe(now)
            ));
        }
    }

    for message in after.messages.difference(&before.messages) {
        if let Message::Promise { acceptor, reported: Some(vote), .. } = message
            && !before.voted(*acceptor, *vote)
        {
            let reported = describe(Some(*vote));
            let last = describe(before.memory(*acceptor).accepted);
            return Err(format!(
                "acceptor {} reports a vote for {reported}, but its last vote is {last}",
                acceptor.0
            ));
        }
    }
    Ok(())
}

/// PX-S10, `SafeAt` of the TLA+ `Voting`: no other value can be chosen below a proposal's ballot. At each
/// lower ballot, less than a quorum has voted or can still vote for another value.
pub fn safe_at(model: &Paxos, state: &State) -> bool {
    state.proposals().all(|(_, proposal)| {
        (0..proposal.ballot.0)
            .all(|lower| dissenters(state, lower, proposal.value).count() < model.quorum as usize)
    })
}

/// The acceptors that have voted, or can still vote, for another value than `value` at `ballot`.
fn dissenters(state: &State, ballot: u8, value: Value) -> impl Iterator<Item = Acceptor> {
    state.acceptors().filter(move |acceptor| {
        let mut votes_at_ballot =
            state.votes().filter(|(voter, vote)| voter == acceptor && vote.ballot.0 == ballot);
        match votes_at_ballot.next() {
            // Two votes at one ballot differ in their values, so one of them is for another value.
            Some((_, vote)) => vote.value != value || votes_at_ballot.next().is_some(),
            None => state.memory(*acceptor).promised.is_none_or(|promised| promised.0 <= ballot),
        }
    })
}

/// PX-S11: any two quorums intersect. This depends only on the quorum size, not on a state.
pub fn quorums_intersect(model: &Paxos) -> bool {
    2 * model.quorum > model.acceptors
}

/// PX-S12. *Paxos Made Simple* §2.2: a proposal needs answers from a majority of acceptors.
pub fn quorum_distinct(model: &Paxos, before: &State, action: &Action, _: &State) -> bool {
    let Action::Propose { proposer, vote } = action else { return true };
    let promised =
        |acceptor: &Acceptor| before.promises(vote.ballot, *proposer).any(|(sender, _)| sender == *acceptor);
    before.acceptors().filter(promised).count() >= model.quorum as usize
}

/// PX-R1: a quorum has voted for a value at one ballot.
pub fn a_value_is_chosen(model: &Paxos, state: &State) -> bool {
    !model.chosen(state).is_empty()
}

/// PX-R2: a proposed value already has a vote at a lower ballot.
pub fn a_value_is_adopted(_: &Paxos, state: &State) -> bool {
    state.proposals().any(|(_, proposal)| {
        state.votes().any(|(_, vote)| vote.ballot < proposal.ballot && vote.value == proposal.value)
    })
}

/// PX-R3: an acceptor can no longer vote for a proposal, because it has promised a higher ballot. The model
/// has no explicit rejection message.
pub fn a_proposal_is_refused(_: &Paxos, state: &State) -> bool {
    state.proposals().any(|(_, proposal)| {
        let refuses = |acceptor| {
            state.memory(acceptor).promised > Some(proposal.ballot) && !state.voted(acceptor, proposal)
        };
        state.acceptors().any(refuses)
    })
}

/// PX-R4: an acceptor votes at a ballot that it had promised before it restarted.
pub fn restart_before_vote(_: &Paxos, state: &State) -> bool {
    let voted = |memory: &super::state::Memory| {
        memory.accepted.is_some_and(|vote| Some(vote.ballot) == memory.promised_at_restart)
    };
    state.acceptors.iter().any(voted)
}

fn a_value_is_learned(model: &Paxos, state: &State) -> bool {
    !model.learned(state).is_empty()
}

fn a_value_was_learned(model: &Paxos, before: &State, _: &Action, _: &State) -> bool {
    a_value_is_learned(model, before)
}

fn a_ballot_is_started(_: &Paxos, state: &State) -> bool {
    !state.messages.is_empty()
}

fn a_value_is_proposed(_: &Paxos, state: &State) -> bool {
    state.proposals().next().is_some()
}

fn proposed_above_the_first_ballot(_: &Paxos, state: &State) -> bool {
    state.proposals().any(|(_, proposal)| proposal.ballot.0 > 0)
}

fn an_acceptor_acts(_: &Paxos, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Promise { .. } | Action::Accept { .. } | Action::Restart { .. })
}

fn is_accept(_: &Paxos, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Accept { .. })
}

fn is_propose(_: &Paxos, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Propose { .. })
}
