//! Sequence diagrams of the steps, with one arrow per message. Ballots and slots have the same numbers as in
//! the state. `remark.rs` ends a label with what is unusual about its step.

mod execution;
mod remark;

use quorate_spec::{Actor, Diagram, DiagramMessage};

use super::action::Action;
use super::state::{Acceptor, Ballot, Incarnation, Learner, Replica, Slot, State, Value};
use super::{Log, kinds};

/// The lane of all clients.
pub const CLIENTS: &str = "clients";

/// The diagram's lanes: the clients, the proposers, the acceptors with their replicas, the observers, the learners.
pub(super) fn actors(model: &Log) -> Vec<Actor> {
    let proposers = (1..=model.proposers).map(|number| Actor::new(format!("p{number}"), "proposer", number));
    let acceptors = (0..model.acceptors).map(|number| Actor::new(format!("a{number}"), "acceptor", number));
    let learners = (0..model.learners).map(|number| Actor::new(format!("l{number}"), "learner", number));
    let observers = (0..model.observers).map(|number| Actor::new(format!("o{number}"), "observer", number));
    let clients = Actor { id: CLIENTS.to_owned(), name: CLIENTS.to_owned(), role: "client".to_owned() };
    [clients].into_iter().chain(proposers).chain(acceptors).chain(observers).chain(learners).collect()
}

/// The diagram of the step that `action` takes from `before` to `after`.
pub(super) fn picture(model: &Log, before: &State, action: &Action, after: &State) -> Diagram {
    let mut diagram = Diagram { kind: kinds::of(action).to_string(), ..Diagram::default() };
    let acceptors = || after.acceptors().map(|acceptor| replica_id(model, Replica(acceptor.0)));

    match *action {
        Action::Submit { command } => {
            diagram.actor = Some(CLIENTS.to_owned());
            diagram.label = format!("a client submits command {command}");
        }
        Action::Prepare { ballot, owner } => {
            let prepare = |to| message("Prepare", ballot, "", proposer_id(owner), to);
            diagram.actor = Some(proposer_id(owner));
            diagram.label = format!("proposer {} starts ballot {}", owner.0, ballot.0);
            diagram.sends = acceptors().map(prepare).collect();
        }
        Action::Promise { acceptor, ballot } => {
            let lane = replica_id(model, Replica(acceptor.0));
            let owner = owner_lane(before, ballot);
            let promise = promise(model, before, acceptor, ballot);
            let verb = if after.disks.is_empty() { "answers" } else { "writes" };
            diagram.label = format!("{} {verb} {}", voter(model, acceptor), promise.label);
            diagram.receives = Some(message("Prepare", ballot, "", owner, lane.clone()));
            // With slow disks, a separate step sends the promise.
            if after.disks.is_empty() {
                diagram.sends = vec![promise];
            }
            diagram.actor = Some(lane);
        }
        Action::Propose { ballot, slot, value } => {
            let owner = owner_lane(before, ballot);
            let what = in_slot(slot, value);
            diagram.label = format!("ballot {} proposes {what}", ballot.0);
            diagram.reads =
                before.acceptors().map(|acceptor| promise(model, before, acceptor, ballot)).collect();
            diagram.sends =
                acceptors().map(|to| message("Propose", ballot, &what, owner.clone(), to)).collect();
            diagram.actor = Some(owner);
        }
        Action::Accept { acceptor, ballot, slot } => {
            accept(model, before, acceptor, ballot, slot, &mut diagram)
        }
        Action::Learn { learner, slot, value } => learn(before, learner, slot, value, &mut diagram),
        _ => execution::picture(model, before, *action, after, &mut diagram),
    }

    for remark in remark::all(model, before, *action, after) {
        diagram.label += &format!(", {remark}");
    }
    diagram
}

/// Completes the diagram of an `Accept` step: the acceptor receives the proposal, and sends its vote to the
/// learners.
fn accept(
    model: &Log,
    before: &State,
    acceptor: Acceptor,
    ballot: Ballot,
    slot: Slot,
    diagram: &mut Diagram,
) {
    let lane = replica_id(model, Replica(acceptor.0));
    let voter = voter(model, acceptor);
    let what = proposal(before, ballot, slot);
    diagram.label = format!("{voter} votes for {what} at ballot {}", ballot.0);
    diagram.receives = Some(message("Propose", ballot, &what, owner_lane(before, ballot), lane.clone()));

    // With slow disks, a separate step sends the vote.
    if before.disks.is_empty() {
        for to in 0..before.learned.len() {
            diagram.sends.push(message("Accepted", ballot, &what, lane.clone(), format!("l{to}")));
        }
    }
    diagram.actor = Some(lane);
}

/// Completes the diagram of a `Learn` step.
fn learn(before: &State, learner: Learner, slot: Slot, value: Value, diagram: &mut Diagram) {
    let lane = format!("l{}", learner.0);
    let what = in_slot(slot, value);
    diagram.label = format!("learner {} learns {what}", learner.0);

    // The learner reads the votes of every ballot that has proposed this value.
    for (&(ballot, proposed_in), &proposed) in &before.proposed {
        if proposed_in == slot && proposed == value {
            for acceptor in before.acceptors() {
                diagram.reads.push(message("Accepted", ballot, &what, acceptor_id(acceptor), lane.clone()));
            }
        }
    }
    diagram.actor = Some(lane);
}

/// The proposal of `ballot` in `slot`, in words; empty if there is none.
fn proposal(state: &State, ballot: Ballot, slot: Slot) -> String {
    state.proposed.get(&(ballot, slot)).map_or_else(String::new, |value| in_slot(slot, *value))
}

fn message(kind: &str, ballot: Ballot, what: &str, from: String, to: String) -> DiagramMessage {
    let label =
        if what.is_empty() { format!("{kind} {}", ballot.0) } else { format!("{kind} {}: {what}", ballot.0) };
    DiagramMessage { key: format!("{label} {from} {to}"), kind: kind.to_owned(), label, from, to }
}

/// The promise of `ballot` by `acceptor`, with its report: its last vote in each slot.
fn promise(model: &Log, state: &State, acceptor: Acceptor, ballot: Ballot) -> DiagramMessage {
    let base =
        message("Promise", ballot, "", replica_id(model, Replica(acceptor.0)), owner_lane(state, ballot));
    // A faulty implementation may report a promise from a node that is not an acceptor. The diagram must
    // still be drawn, to explain the violation.
    let votes = state.votes.get(acceptor.0 as usize).into_iter().flat_map(|votes| votes.keys());
    let mut slots: Vec<Slot> = votes.map(|(slot, _)| *slot).collect();
    slots.dedup();

    // The acceptor has compacted its votes in the slots before this one.
    let first = state.reports_from(acceptor, ballot);
    let mut clauses = Vec::new();
    if first > Slot(0) {
        clauses.push(format!("votes below slot {} are forgotten", first.0));
    }
    for slot in slots {
        if slot >= first
            && let Some((voted, value)) = state.report(acceptor, slot, ballot)
        {
            clauses.push(format!("{} at ballot {}", in_slot(slot, value), voted.0));
        }
    }
    let report = if clauses.is_empty() { "no vote".to_owned() } else { clauses.join(", ") };

    // Only the label includes the reported votes. The message's key must not change when the acceptor votes
    // again.
    DiagramMessage { label: format!("{} ({report})", base.label), ..base }
}

/// The name of an acceptor. A defect may let an observer act as one.
fn voter(model: &Log, acceptor: Acceptor) -> String {
    match acceptor.0.checked_sub(model.acceptors) {
        None => format!("acceptor {}", acceptor.0),
        Some(observer) => format!("observer {observer}"),
    }
}

fn in_slot(slot: Slot, value: Value) -> String {
    match value {
        Value::Noop => format!("no-op in slot {}", slot.0),
        Value::Command(command) => format!("command {command} in slot {}", slot.0),
    }
}

fn owner_lane(state: &State, ballot: Ballot) -> String {
    state.owner.get(&ballot).map_or_else(String::new, |owner| proposer_id(*owner))
}

fn proposer_id(owner: Incarnation) -> String {
    format!("p{}", owner.0)
}

fn acceptor_id(acceptor: Acceptor) -> String {
    format!("a{}", acceptor.0)
}

/// The diagram lane of a replica. A replica shares the lane of its acceptor, and an observer has its own.
fn replica_id(model: &Log, replica: Replica) -> String {
    match replica.0.checked_sub(model.acceptors) {
        None => acceptor_id(Acceptor(replica.0)),
        Some(observer) => format!("o{observer}"),
    }
}
