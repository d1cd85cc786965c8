//! The reason for a violation of each claim.
//!
//! A function that takes a `Violation` explains a counterexample, or returns `None` if it finds no cause.
//! `run.when(condition)` is a phrase that names the step at which the condition last became true.

use super::*;
use crate::paxos::reasons::{choosable, disjoint};
use quorate_spec::words::{list, named, only};
use quorate_spec::{Step, Violation, property};

/// The acceptors with a durable vote for `value` in `slot` at `ballot`.
fn voters(model: &Log, state: &State, slot: Slot, ballot: Ballot, value: Value) -> String {
    let voters = acceptors(model).filter(|acceptor| state.vote(*acceptor, slot, ballot) == Some(value));
    named("acceptor", voters.map(|acceptor| acceptor.0))
}

/// Describes each value that is chosen or learned in `slot`. `when` returns the phrase that says at which
/// step a value was chosen.
pub(super) fn decided_in(model: &Log, state: &State, slot: Slot, when: impl Fn(Value) -> String) -> String {
    let values: Set<Value> = decisions(model, state)
        .filter(|(decided_in, _)| *decided_in == slot)
        .map(|(_, value)| value)
        .collect();
    let describe = |value: Value| {
        let has_quorum =
            |ballot: &&Ballot| votes_for(model, state, slot, **ballot, value) >= model.phase2.into();
        match state.owner.keys().find(has_quorum) {
            Some(ballot) => format!(
                "{value} was chosen{} (by {} at ballot {})",
                when(value),
                voters(model, state, slot, *ballot, value),
                ballot.0
            ),
            None => format!("{value} was learned"),
        }
    };

    let quorums = disjoint(model.phase1, model.phase2, model.acceptors);
    format!("in slot {}, {}{quorums}", slot.0, list(values.into_iter().map(describe)))
}

/// Describes the votes for a value that counts as decided without a quorum.
fn without_quorum(model: &Log, state: &State, slot: Slot, value: Value) -> String {
    let ballots = state.owner.keys().filter(|ballot| votes_for(model, state, slot, **ballot, value) > 0);
    let cast: Vec<_> = ballots
        .map(|ballot| format!("{} at ballot {}", voters(model, state, slot, *ballot, value), ballot.0))
        .collect();
    let cast = if cast.is_empty() {
        "no acceptor has a vote for it on disk".to_owned()
    } else {
        format!("the only votes on disk are those of {}", list(cast))
    };

    format!(
        "{value} counts as decided in slot {}, which takes {} acceptors' votes at one ballot, but \
         {cast}",
        slot.0, model.phase2
    )
}

/// Explains a violation of PX-S1 (in each slot at most one value is chosen or learned).
pub(super) fn agreement(run: &Violation<Log>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let differs = |(slot, value): &(Slot, Value)| {
        decisions(model, state).any(|(other_slot, other)| other_slot == *slot && other != *value)
    };
    let (slot, _) = decisions(model, state).find(differs)?;

    let when = |value| {
        format!(" {}", run.when(|past| chosen(model, past).any(|decision| decision == (slot, value))))
    };
    Some(decided_in(model, state, slot, when))
}

/// Explains a violation of PX-S2 (a chosen or learned value was submitted, or is the no-op).
pub(super) fn validity(run: &Violation<Log>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let (slot, value) = decisions(model, state)
        .find(|(_, value)| matches!(value, Value::Command(command) if !state.submitted.contains(command)))?;
    Some(format!("{value} is decided in slot {}, but no client has submitted it", slot.0))
}

/// Explains a violation of PX-S3 (a quorum voted for every learned value at a single ballot).
pub(super) fn integrity(run: &Violation<Log>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let (slot, value) =
        learned_or_decided(state).find(|decision| chosen(model, state).all(|other| other != *decision))?;
    Some(without_quorum(model, state, slot, value))
}

/// Explains a violation of PX-S4 (a chosen or learned value never changes).
pub(super) fn stability(run: &Violation<Log>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let model = run.model;
    for (learner, learned) in before.learned.iter().enumerate() {
        let learned_in = |state: &State, slot| state.learned[learner].get(slot).copied();
        if let Some((slot, old)) = learned.iter().find(|(slot, old)| learned_in(after, *slot) != Some(**old))
        {
            let when = run.when(|past| learned_in(past, slot) == Some(*old));
            return Some(format!(
                "learner {learner} learned {old} in slot {} {when}, and now has {} there",
                slot.0,
                list(learned_in(after, slot))
            ));
        }
    }

    // No learner has changed, so a value has lost its quorum, or a leader's decision has changed.
    let changed = before.decided.iter().find(|(slot, old)| after.decided.get(slot) != Some(old));
    let lost = chosen(model, before).find(|decision| chosen(model, after).all(|other| other != *decision));
    let (slot, value) = lost.or(changed.map(|(slot, old)| (*slot, old.value)))?;
    Some(format!("{value} was chosen in slot {}, and this step undoes that decision", slot.0))
}

/// Explains a violation of PX-S5 (each ballot belongs to one incarnation of one proposer).
pub(super) fn ballot_unique(run: &Violation<Log>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    let changed = before
        .owner
        .keys()
        .chain(after.owner.keys())
        .find(|ballot| before.owner.get(ballot) != after.owner.get(ballot));
    let (ballot, new_owner) = match (changed, event) {
        (Some(ballot), _) => (ballot, after.owner.get(ballot)),
        (None, Action::Prepare { ballot, owner }) => (ballot, Some(owner)),
        (None, _) => return None,
    };

    let old = named("proposer", before.owner.get(ballot).map(|owner| owner.0));
    let new = named("proposer", new_owner.map(|owner| owner.0));
    Some(format!("ballot {} passes from {old} to {new}", ballot.0))
}

/// Explains a violation of PX-S6 (in a slot, every vote is for the one value that its ballot proposed).
pub(super) fn one_value_per_ballot(run: &Violation<Log>) -> Option<String> {
    let state = run.last;
    let (slot, ballot, value) =
        votes(state).find(|(slot, ballot, value)| state.proposed.get(&(*ballot, *slot)) != Some(value))?;
    Some(format!(
        "ballot {} proposed {} in slot {}, but has a vote for {value}",
        ballot.0,
        list(state.proposed.get(&(ballot, slot))),
        slot.0
    ))
}

/// Explains a violation of PX-S7 (an acceptor's promised ballot never decreases).
pub(super) fn promise_monotone(run: &Violation<Log>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let changes = after
        .acceptors()
        .map(|acceptor| (acceptor.0, before.promised(acceptor).0, after.promised(acceptor).0));
    property::monotonicity("the promised ballot of acceptor", changes).err()
}

/// Explains a violation of PX-S8 (an acceptor never votes below its promised ballot).
pub(super) fn promise_respected(run: &Violation<Log>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    new_votes(before, after).find_map(|(acceptor, (_, ballot))| {
        // The ballot must lie between the old promise and the new one. Report the bound that it violates.
        let old = before.promised(acceptor);
        let new = after.promised(acceptor).max(old);
        let promised = ballot.clamp(old, new);
        (promised != ballot).then(|| {
            format!(
                "acceptor {} votes at ballot {}, but its promise is ballot {}",
                acceptor.0, ballot.0, promised.0
            )
        })
    })
}

/// Explains a violation of PX-S10 (if a ballot proposes a value, no other value can be chosen at a lower
/// ballot).
pub(super) fn safe_at(run: &Violation<Log>) -> Option<String> {
    let model = run.model;
    let state = run.last;

    for (&(ballot, slot), &value) in &state.proposed {
        for &lower in state.owner.keys().filter(|lower| **lower < ballot) {
            if dissenters(state, slot, lower, value).count() < model.phase2.into() {
                continue;
            }

            let other = match state.proposed.get(&(lower, slot)) {
                Some(other) if *other != value => other.to_string(),
                _ => "another value".to_owned(),
            };
            let has_voted = |acceptor| state.vote(acceptor, slot, lower).is_some();
            let quorum = dissenters(state, slot, lower, value)
                .map(|acceptor| (acceptor.0.into(), has_voted(acceptor)));
            let clash = choosable(&other, lower.0, quorum);

            let when = run.when(|past| past.proposed.contains_key(&(ballot, slot)));
            return Some(format!(
                "ballot {} proposed {value} in slot {} {when}, but {clash}",
                ballot.0, slot.0
            ));
        }
    }
    None
}

/// Explains a violation of PX-S12 (proposing and learning each need enough distinct acceptors at one ballot).
pub(super) fn quorum_distinct(run: &Violation<Log>) -> Option<String> {
    let Step { before, event, .. } = run.step()?;
    let model = run.model;
    Some(match *event {
        Action::Propose { ballot, .. } => {
            let promised = acceptors(model)
                .filter(|acceptor| before.promised(*acceptor) >= ballot)
                .map(|acceptor| acceptor.0);
            format!(
                "ballot {} proposes a value, which takes promises from {} acceptors{}, but its promise \
                 is on the disk of {}",
                ballot.0,
                model.phase1,
                if model.observers > 0 { " (an observer does not count)" } else { "" },
                only("acceptor", promised)
            )
        }
        Action::Learn { slot, value, .. } => without_quorum(model, before, slot, value),
        Action::Decide { ballot, slot } => {
            without_quorum(model, before, slot, *before.proposed.get(&(ballot, slot))?)
        }
        _ => return None,
    })
}

/// Explains a violation of PX-L2 (at the end of a run, no slot below a learned slot is unlearned).
pub(super) fn no_hole(run: &Violation<Log>) -> Option<String> {
    let state = run.last;
    (0..).zip(&state.learned).find_map(|(learner, learned)| {
        let hole = first_hole(learned)?;
        let slot = learned.keys().find(|slot| slot.0 > hole)?;
        Some(format!(
            "no further step is possible, and learner {learner} has learned slot {} but not slot {hole}",
            slot.0
        ))
    })
}
