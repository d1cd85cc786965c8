//! The claims about Multi-Paxos. The main one is agreement; most others are the reasons why it holds.
//!
//! Each is a pure function of the configuration and of a state or step, so it also applies to states that were mapped
//! from production code. `claims` gives each its id and sentence. A claim's `when` must occur in some run, so that the
//! claim cannot hold vacuously.

mod durable;
mod execution;
mod linear;
mod reason;

pub use durable::{acknowledged_is_durable, restart_before_vote, told_is_synced};
pub use execution::{
    a_retry_is_answered, a_snapshot_is_installed, exactly_once, executed_prefix, snapshot_exact,
};
pub use linear::linearizable;

use quorate_flat::{Map, Set};
use quorate_spec::{Claims, Reason};

use super::Log;
use super::action::Action;
use super::state::{Acceptor, Ballot, Slot, State, Value};

/// PX-S1. *Paxos Made Simple* §2.1, per slot (§3): at most one value is chosen, and learners agree with it.
pub fn agreement(model: &Log, state: &State) -> Result<(), String> {
    let all = Vec::from_iter(decisions(model, state));
    let differs = |(slot, value): &&(Slot, Value)| {
        all.iter().any(|(other_slot, other)| other_slot == slot && other != value)
    };
    match all.iter().find(differs) {
        Some((slot, _)) => Err(reason::decided_in(model, state, *slot, |_| String::new())),
        None => Ok(()),
    }
}

/// Adds the claims that apply to the configured model.
pub(super) fn claims(model: &Log, claims: &mut Claims<Log>) {
    decision_claims(model, claims);
    ballot_claims(model, claims);
    execution::claims(model, claims);
    durable::claims(model, claims);
    linear::claims(model, claims);

    claims.sometimes("PX-R1", "a value is chosen", something_is_chosen);
    if model.ballots > 1 {
        claims.sometimes("PX-R2", "a value is adopted from an earlier ballot", a_value_is_adopted).sometimes(
            "PX-R3",
            "a proposal is refused by an acceptor that has promised a higher ballot",
            a_proposal_is_refused,
        );
    }

    claims.sometimes("PX-R5", "a no-op is chosen", a_noop_is_chosen);
    // Proposers own the ballots round-robin, so only then does one of them have a second ballot.
    if model.ballots > model.proposers {
        claims.sometimes("PX-R7", "a leader steps down and is elected again", a_leader_returns);
    }

    if model.learners > 0 {
        claims
            .at_end(
                "PX-L2",
                "holes are filled: at the end of a run, no slot below a learned slot is unlearned",
                no_hole,
            )
            .because(reason::no_hole);
    }
}

/// The claims about chosen, learned and decided values.
fn decision_claims(model: &Log, claims: &mut Claims<Log>) {
    claims
        .always("PX-S1", "agreement: in each slot at most one value is chosen or learned", agreement)
        .because(reason::agreement)
        .when(something_is_chosen)
        .always("PX-S2", "validity: a chosen or learned value was submitted, or is the no-op", validity)
        .because(reason::validity)
        .when(something_is_chosen);
    if model.learners > 0 || model.executes() {
        claims
            .always(
                "PX-S3",
                "integrity: a quorum voted for every learned value at a single ballot",
                integrity,
            )
            .because(reason::integrity)
            .when(something_is_learned);
    }

    claims
        .always_step("PX-S4", "stability: a chosen or learned value never changes", stability)
        .because(reason::stability)
        .when_step(something_was_chosen);
}

/// The claims about ballots, promises and votes.
fn ballot_claims(model: &Log, claims: &mut Claims<Log>) {
    claims
        .always_step(
            "PX-S5",
            "unique ballots: each ballot belongs to one incarnation of one proposer",
            ballot_unique,
        )
        .because(reason::ballot_unique)
        .when_step(is_prepare)
        .always(
            "PX-S6",
            "one value per ballot: in a slot, every vote is for the one value that its ballot proposed",
            one_value_per_ballot,
        )
        .because(reason::one_value_per_ballot)
        .when(something_is_voted_for)
        .always_step(
            "PX-S7",
            "monotonic promises: an acceptor's promised ballot never decreases",
            promise_monotone,
        )
        .because(reason::promise_monotone)
        .when_step(is_promise_or_accept)
        .always_step(
            "PX-S8",
            "promises are kept: an acceptor never votes below its promised ballot",
            promise_respected,
        )
        .because(reason::promise_respected)
        .when_step(is_vote);
    if model.ballots > 1 {
        claims
            .always_step(
                "PX-S9",
                "monotonic votes: an acceptor's successive votes in a slot have increasing ballots",
                accepted_ballot_monotone,
            )
            .when_step(is_second_vote)
            .always(
                "PX-S10",
                "SafeAt: if a ballot proposes a value, no other value can be chosen at a lower ballot",
                safe_at,
            )
            .because(reason::safe_at)
            .when(proposed_above_another_ballot);
    }

    claims
        .always_step(
            "PX-S12",
            "distinct quorums: proposing and learning each need enough distinct acceptors at one ballot",
            quorum_distinct,
        )
        .because(reason::quorum_distinct)
        .when_step(is_propose_or_learn);
}

/// PX-S2. *Paxos Made Simple* §2.1: only a proposed value is chosen; §3: or the no-op.
pub fn validity(model: &Log, state: &State) -> bool {
    decisions(model, state).all(|(_, value)| match value {
        Value::Noop => true,
        Value::Command(command) => state.submitted.contains(&command),
    })
}

/// PX-S3. *Paxos Made Simple* §2.3: a learner learns that a majority has accepted *one* proposal.
pub fn integrity(model: &Log, state: &State) -> bool {
    learned_or_decided(state).all(|decision| is_chosen(model, state, decision))
}

/// PX-S4. *Paxos Made Simple* §2.1: a learned value has been chosen, and so never changes.
pub fn stability(model: &Log, before: &State, _: &Action, after: &State) -> bool {
    let still_learned = before
        .learned
        .iter()
        .zip(&after.learned)
        .all(|(before, after)| before.iter().all(|(slot, value)| after.get(slot) == Some(value)));

    let still_decided =
        before.decided.iter().all(|(slot, decision)| after.decided.get(slot) == Some(decision));

    // Only the votes decide what is chosen, and most steps cast none.
    let still_chosen = before.votes == after.votes
        || chosen(model, before).all(|decision| is_chosen(model, after, decision));
    still_learned && still_decided && still_chosen
}

/// PX-S5. *Paxos Made Simple* §2.2: "different proposers choose their numbers from disjoint sets". With restarts, this
/// also holds for the incarnations of one proposer.
pub fn ballot_unique(_: &Log, before: &State, action: &Action, after: &State) -> bool {
    let Action::Prepare { ballot, owner } = action else { return before.owner == after.owner };
    let unused = before.owner.get(ballot).is_none_or(|earlier| earlier == owner);
    unused && before.owner.iter().all(|(ballot, owner)| after.owner.get(ballot) == Some(owner))
}

/// PX-S6: in a slot, all votes at one ballot are for one value. `OneValuePerBallot` in Lamport's `Voting`.
pub fn one_value_per_ballot(_: &Log, state: &State) -> bool {
    votes(state).all(|(slot, ballot, value)| state.proposed.get(&(ballot, slot)) == Some(&value))
}

/// PX-S7. *Paxos Made Simple* §2.2: an acceptor remembers the highest-numbered prepare that it answered.
pub fn promise_monotone(_: &Log, before: &State, _: &Action, after: &State) -> bool {
    before.promised.iter().zip(&after.promised).all(|(before, after)| before <= after)
}

/// PX-S8: an acceptor never votes below its promised ballot (*Paxos Made Simple* §2.2, P1a). A vote also
/// raises the promise to the vote's ballot (`Phase2b` in Lamport's `Paxos`).
pub fn promise_respected(_: &Log, before: &State, _: &Action, after: &State) -> bool {
    new_votes(before, after).all(|(acceptor, (_, ballot))| {
        before.promised(acceptor) <= ballot && ballot <= after.promised(acceptor)
    })
}

/// PX-S9. *Paxos Made Simple* §2.2: an acceptor remembers the highest-numbered proposal that it accepted. Its votes
/// rise in ballot, so the last is the highest.
pub fn accepted_ballot_monotone(_: &Log, before: &State, _: &Action, after: &State) -> Result<(), String> {
    for (acceptor, (slot, ballot)) in new_votes(before, after) {
        let votes = before.votes[acceptor.0 as usize].keys();
        let last = votes.filter(|(voted_in, _)| *voted_in == slot).map(|(_, ballot)| *ballot).max();
        if let Some(last) = last
            && last >= ballot
        {
            return Err(format!(
                "acceptor {} votes in slot {} at ballot {}, after it has voted in that slot at ballot {}",
                acceptor.0, slot.0, ballot.0, last.0
            ));
        }
    }
    Ok(())
}

/// PX-S10, `SafeAt` in Lamport's `Voting`: no other value can be chosen below a proposal's ballot. At each
/// lower ballot, less than a quorum has voted or can still vote for another value.
pub fn safe_at(model: &Log, state: &State) -> bool {
    state.proposed.iter().all(|((ballot, slot), value)| {
        let mut below = state.owner.keys().take_while(|lower| *lower < ballot);
        below.all(|lower| dissenters(state, *slot, *lower, *value).count() < model.phase2 as usize)
    })
}

/// The acceptors that have voted, or can still vote, for another value than `value` in `slot` at `ballot`.
fn dissenters(state: &State, slot: Slot, ballot: Ballot, value: Value) -> impl Iterator<Item = Acceptor> {
    state.acceptors().filter(move |acceptor| match state.vote(*acceptor, slot, ballot) {
        Some(vote) => vote != value,
        None => state.promised(*acceptor) <= ballot,
    })
}

/// PX-S11. Every phase-1 quorum intersects every phase-2 quorum, which is arithmetic as long as the membership is
/// fixed. Howard, Malkhi and Spiegelman, *Flexible Paxos* §3.
pub fn quorums_intersect(model: &Log) -> bool {
    model.phase1 + model.phase2 > model.acceptors
}

/// PX-S12: a proposal needs promises of its ballot or a higher one from a majority of distinct acceptors.
/// Choosing a value needs votes at one ballot from such a majority. *Paxos Made Simple* §2.2.
pub fn quorum_distinct(model: &Log, before: &State, action: &Action, _: &State) -> bool {
    match action {
        Action::Propose { ballot, .. } => {
            let promised = |acceptor: &Acceptor| before.promised(*acceptor) >= *ballot;
            acceptors(model).filter(promised).count() >= model.phase1 as usize
        }
        Action::Learn { slot, value, .. } => is_chosen(model, before, (*slot, *value)),
        Action::Decide { ballot, slot } => {
            let Some(value) = before.proposed.get(&(*ballot, *slot)) else { return false };
            votes_for(model, before, *slot, *ballot, *value) >= model.phase2 as usize
        }
        _ => true,
    }
}

/// PX-L2: at the end of a run the log has no hole. *Paxos Made Simple* §3 fills gaps with no-ops.
pub fn no_hole(_: &Log, state: &State) -> Result<(), Reason> {
    for (learner, learned) in state.learned.iter().enumerate() {
        if let Some(slot) = first_hole(learned) {
            let why = format!(
                "no further step is possible, and learner {learner} has learned nothing in slot {slot}"
            );
            return Err(Reason::new(why).rests_on(format!("learned.{learner}")));
        }
    }
    Ok(())
}

/// The first slot that is not learned although a later one is.
fn first_hole(learned: &Map<Slot, Value>) -> Option<u64> {
    let (last, _) = learned.last_key_value()?;
    (0..last.0).find(|slot| !learned.contains_key(&Slot(*slot)))
}

/// PX-R1: some value is chosen. This is also the trigger of the claims about chosen values.
pub fn something_is_chosen(model: &Log, state: &State) -> bool {
    something_is_learned(model, state) || chosen(model, state).next().is_some()
}

/// PX-R2: a proposed value already had a vote in the same slot at a lower ballot.
pub fn a_value_is_adopted(_: &Log, state: &State) -> bool {
    state.proposed.iter().any(|((ballot, slot), value)| {
        votes(state).any(|(voted_in, lower, vote)| voted_in == *slot && lower < *ballot && vote == *value)
    })
}

/// PX-R3: an acceptor can no longer vote for a proposal, because it has promised a higher ballot. The model
/// has no explicit rejection message.
pub fn a_proposal_is_refused(_: &Log, state: &State) -> bool {
    state.proposed.keys().any(|(ballot, slot)| {
        let refuses =
            |acceptor| state.promised(acceptor) > *ballot && state.vote(acceptor, *slot, *ballot).is_none();
        state.acceptors().any(refuses)
    })
}

/// PX-R7: a proposer led at one ballot, another proposer led at a higher ballot, and the first led again at a
/// still higher one. A proposer has led at a ballot if it proposed a value at that ballot.
pub fn a_leader_returns(_: &Log, state: &State) -> bool {
    let terms = || state.proposed.keys().filter_map(|(ballot, _)| Some((*ballot, *state.owner.get(ballot)?)));
    terms().any(|(first, leader)| {
        terms().any(|(last, last_leader)| {
            let is_other_term_between = |(ballot, other)| first < ballot && ballot < last && other != leader;
            last_leader == leader && terms().any(is_other_term_between)
        })
    })
}

/// PX-R5: the no-op is chosen in some slot.
pub fn a_noop_is_chosen(model: &Log, state: &State) -> bool {
    decisions(model, state).any(|(_, value)| value == Value::Noop)
}

/// The chosen values: those that a phase-2 quorum has voted for at one ballot. Each value is listed once per
/// voter.
pub fn chosen(model: &Log, state: &State) -> impl Iterator<Item = (Slot, Value)> {
    let quorum = model.phase2 as usize;
    let voted = votes(state)
        .filter(move |(slot, ballot, value)| votes_for(model, state, *slot, *ballot, *value) >= quorum);
    voted.map(|(slot, _, value)| (slot, value))
}

fn is_chosen(model: &Log, state: &State, decision: (Slot, Value)) -> bool {
    votes(state).any(|(slot, ballot, value)| {
        (slot, value) == decision && votes_for(model, state, slot, ballot, value) >= model.phase2 as usize
    })
}

/// The number of acceptors that voted for `value` in `slot` at `ballot`. Observers never count.
fn votes_for(model: &Log, state: &State, slot: Slot, ballot: Ballot, value: Value) -> usize {
    acceptors(model).filter(|acceptor| state.vote(*acceptor, slot, ballot) == Some(value)).count()
}

fn acceptors(model: &Log) -> impl Iterator<Item = Acceptor> {
    (0..model.acceptors).map(Acceptor)
}

/// The values that are chosen, learned or decided, with repetitions.
fn decisions(model: &Log, state: &State) -> impl Iterator<Item = (Slot, Value)> {
    chosen(model, state).chain(learned_or_decided(state))
}

/// The values that learners have learned and leaders have decided.
fn learned_or_decided(state: &State) -> impl Iterator<Item = (Slot, Value)> {
    let learned = state.learned.iter().flatten().map(|(slot, value)| (*slot, *value));
    learned.chain(state.decided.iter().map(|(slot, decision)| (*slot, decision.value)))
}

fn votes(state: &State) -> impl Iterator<Item = (Slot, Ballot, Value)> {
    state.votes.iter().flatten().map(|((slot, ballot), value)| (*slot, *ballot, *value))
}

/// The votes that became durable in a step, each with its acceptor.
fn new_votes(before: &State, after: &State) -> impl Iterator<Item = (Acceptor, (Slot, Ballot))> {
    after.acceptors().flat_map(|acceptor| {
        let earlier = &before.votes[acceptor.0 as usize];
        let votes = after.votes[acceptor.0 as usize].keys();
        votes.filter(|vote| !earlier.contains_key(vote)).map(move |vote| (acceptor, *vote))
    })
}

fn something_is_learned(_: &Log, state: &State) -> bool {
    learned_or_decided(state).next().is_some()
}

fn something_is_voted_for(_: &Log, state: &State) -> bool {
    votes(state).next().is_some()
}

fn something_was_chosen(model: &Log, before: &State, _: &Action, _: &State) -> bool {
    something_is_chosen(model, before)
}

fn proposed_above_another_ballot(_: &Log, state: &State) -> bool {
    let lowest = state.owner.keys().next();
    state.proposed.keys().any(|(ballot, _)| lowest.is_some_and(|lowest| lowest < ballot))
}

fn is_prepare(_: &Log, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Prepare { .. })
}

fn is_promise_or_accept(_: &Log, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Promise { .. } | Action::Accept { .. } | Action::Sync { .. })
}

fn is_vote(_: &Log, before: &State, _: &Action, after: &State) -> bool {
    new_votes(before, after).next().is_some()
}

fn is_second_vote(_: &Log, before: &State, _: &Action, after: &State) -> bool {
    new_votes(before, after).any(|(acceptor, (slot, _))| {
        before.votes[acceptor.0 as usize].keys().any(|(voted_in, _)| *voted_in == slot)
    })
}

fn is_propose_or_learn(_: &Log, _: &State, action: &Action, _: &State) -> bool {
    matches!(action, Action::Propose { .. } | Action::Learn { .. } | Action::Decide { .. })
}
