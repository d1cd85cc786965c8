//! The reason for a violation of each claim.

use super::*;
use crate::paxos::reasons::{choosable, disjoint};
use quorate_spec::words::{list, named, only};
use quorate_spec::{Step, Violation, property};

/// The acceptors with a durable vote for `value` in `slot` at `ballot`.
fn voters(model: &Log, state: &State, (slot, ballot, value): (Slot, Ballot, Value)) -> String {
    let voters = acceptors(model).filter(|acceptor| state.vote(*acceptor, slot, ballot) == Some(value));
    named("acceptor", voters.map(|acceptor| acceptor.0))
}

/// Describes each value that is chosen or learned in `slot`. `when` dates a chosen value.
pub(super) fn decided_in(model: &Log, state: &State, slot: Slot, when: impl Fn(Value) -> String) -> String {
    let values: Set<Value> = decisions(model, state).filter(|it| it.0 == slot).map(|it| it.1).collect();
    let describe = |value: Value| {
        let has_quorum =
            |ballot: &&Ballot| votes_for(model, state, slot, **ballot, value) >= model.phase2.into();
        match state.owner.keys().find(has_quorum) {
            Some(ballot) => format!(
                "{value} was chosen{} (by {} at ballot {})",
                when(value),
                voters(model, state, (slot, *ballot, value)),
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
        .map(|ballot| format!("{} at ballot {}", voters(model, state, (slot, *ballot, value)), ballot.0))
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

pub(super) fn agreement(run: &Violation<Log>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let differs =
        |one: &(Slot, Value)| decisions(model, state).any(|other| other.0 == one.0 && other != *one);
    let (slot, _) = decisions(model, state).find(differs)?;
    let when = |value| format!(" {}", run.when(|it| chosen(model, it).any(|one| one == (slot, value))));
    Some(decided_in(model, state, slot, when))
}

pub(super) fn validity(run: &Violation<Log>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let (slot, value) = decisions(model, state)
        .find(|it| matches!(it.1, Value::Command(command) if !state.submitted.contains(&command)))?;
    Some(format!("{value} is decided in slot {}, but no client has submitted it", slot.0))
}

pub(super) fn integrity(run: &Violation<Log>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let (slot, value) =
        learned_or_decided(state).find(|one| chosen(model, state).all(|other| other != *one))?;
    Some(without_quorum(model, state, slot, value))
}

pub(super) fn stability(run: &Violation<Log>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let model = run.model;
    for (learner, learned) in before.learned.iter().enumerate() {
        let at = |it: &State, slot| it.learned[learner].get(slot).copied();
        if let Some((slot, old)) = learned.iter().find(|(slot, old)| at(after, *slot) != Some(**old)) {
            let when = run.when(|it| at(it, slot) == Some(*old));
            return Some(format!(
                "learner {learner} learned {old} in slot {} {when}, and now has {} there",
                slot.0,
                list(at(after, slot))
            ));
        }
    }

    let changed = before.decided.iter().find(|(slot, old)| after.decided.get(slot) != Some(old));
    let lost = chosen(model, before).find(|one| chosen(model, after).all(|other| other != *one));
    let (slot, value) = lost.or(changed.map(|(slot, old)| (*slot, old.value)))?;
    Some(format!("{value} was chosen in slot {}, and this step undoes that decision", slot.0))
}

pub(super) fn ballot_unique(run: &Violation<Log>) -> Option<String> {
    let Step { before, event, after, .. } = run.step()?;
    let changed =
        before.owner.keys().chain(after.owner.keys()).find(|it| before.owner.get(it) != after.owner.get(it));
    let (ballot, new) = match event {
        Action::Prepare { ballot, owner } if changed.is_none() => (ballot, Some(owner)),
        _ => (changed?, after.owner.get(changed?)),
    };
    let [old, new] =
        [before.owner.get(ballot), new].map(|owner| named("proposer", owner.map(|owner| owner.0)));
    Some(format!("ballot {} passes from {old} to {new}", ballot.0))
}

pub(super) fn one_value_per_ballot(run: &Violation<Log>) -> Option<String> {
    let state = run.last;
    let (slot, ballot, value) = votes(state).find(|it| state.proposed.get(&(it.1, it.0)) != Some(&it.2))?;
    Some(format!(
        "ballot {} proposed {} in slot {}, but has a vote for {value}",
        ballot.0,
        list(state.proposed.get(&(ballot, slot))),
        slot.0
    ))
}

pub(super) fn promise_monotone(run: &Violation<Log>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    let changes = after.acceptors().map(|it| (it.0, before.promised(it).0, after.promised(it).0));
    property::monotonicity("the promised ballot of acceptor", changes).err()
}

pub(super) fn promise_respected(run: &Violation<Log>) -> Option<String> {
    let Step { before, after, .. } = run.step()?;
    new_votes(before, after).find_map(|(acceptor, (_, ballot))| {
        let promised = ballot
            .max(before.promised(acceptor))
            .min(after.promised(acceptor).max(before.promised(acceptor)));
        (promised != ballot).then(|| {
            format!(
                "acceptor {} votes at ballot {}, but its promise is ballot {}",
                acceptor.0, ballot.0, promised.0
            )
        })
    })
}

pub(super) fn safe_at(run: &Violation<Log>) -> Option<String> {
    let model = run.model;
    let state = run.last;
    let mut pairs = state.proposed.iter().flat_map(|it| state.owner.keys().map(move |lower| (it, *lower)));
    pairs.find_map(|((&(ballot, slot), &value), lower)| {
        let open: Vec<_> = dissenters(state, slot, lower, value).collect();
        (lower < ballot && open.len() >= model.phase2.into()).then_some(())?;
        let other = state.proposed.get(&(lower, slot)).filter(|other| **other != value);
        let other = other.map_or("another value".to_owned(), Value::to_string);
        let when = run.when(|it| it.proposed.contains_key(&(ballot, slot)));
        let quorum = open.into_iter().map(|it| (it.0.into(), state.vote(it, slot, lower).is_some()));
        let clash = choosable(&other, lower.0, quorum);
        Some(format!("ballot {} proposed {value} in slot {} {when}, but {clash}", ballot.0, slot.0))
    })
}

pub(super) fn quorum_distinct(run: &Violation<Log>) -> Option<String> {
    let Step { before, event, .. } = run.step()?;
    let model = run.model;
    Some(match *event {
        Action::Propose { ballot, .. } => {
            let promised = acceptors(model).filter(|it| before.promised(*it) >= ballot).map(|it| it.0);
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

pub(super) fn no_hole(run: &Violation<Log>) -> Option<String> {
    let state = run.last;
    (0..).zip(&state.learned).find_map(|(learner, learned)| {
        let (hole, slot) = (0..).zip(learned.keys()).find(|(expected, slot)| slot.0 != *expected)?;
        Some(format!(
            "no further step is possible, and learner {learner} has learned slot {} but not slot {hole}",
            slot.0
        ))
    })
}
