//! Sequence diagrams of the steps that belong to the optional parts of the model.

use super::{acceptor_id, in_slot, message, owner_lane, promise, proposal, replica_id};
use crate::paxos::log::Log;
use crate::paxos::log::action::Action;
use crate::paxos::log::state::{Acceptor, Ballot, Operation, Replica, Slot, State};
use quorate_spec::{Diagram, DiagramMessage, words::plural};

/// Completes the diagram of the step that `action` takes from `before` to `after`.
pub(super) fn picture(model: &Log, before: &State, action: Action, after: &State, diagram: &mut Diagram) {
    match action {
        Action::Sync { acceptor } => at_acceptor(diagram, acceptor, "has synced its disk"),
        Action::Tell { acceptor } => {
            at_acceptor(diagram, acceptor, "sends its promises and votes");
            diagram.sends = newly_sent(model, before, acceptor, after);
        }
        Action::Restart { replica } => {
            let has_snapshot =
                after.replicas.get(&replica).is_some_and(|execution| execution.snapshot.is_some());
            let from = if has_snapshot { " from its snapshot" } else { "" };
            at_replica(diagram, model, replica, &format!("crashes and restarts{from}"));
            diagram.fault = Some("restart".to_owned());
        }
        Action::Decide { ballot, slot } => decide(model, before, ballot, slot, diagram),
        Action::Execute { replica, slot } => {
            at_replica(diagram, model, replica, &format!("executes {}", decided(before, slot)));
            let ballot = before.decided.get(&slot).map_or(Ballot::NONE, |decision| decision.ballot);
            let from = owner_lane(before, ballot);
            let to = replica_id(model, replica);
            diagram.receives = Some(message("Decide", ballot, &decided(before, slot), from, to));
        }
        Action::Answer { replica, slot } => {
            // The reply to a command is the number of commands that were executed before it.
            let mut calls =
                after.calls.iter().filter(|(operation, _)| matches!(operation, Operation::Command(_)));
            let count = calls.find_map(|(_, call)| call.answers.get(&slot).copied()).unwrap_or_default();
            let command = decided(before, slot);
            let earlier = plural(count, "command");
            let what = format!("answers {command}: {earlier} ran before it");
            at_replica(diagram, model, replica, &what);
        }
        Action::Capture { replica } => at_replica(diagram, model, replica, "takes a snapshot"),
        Action::Install { replica, upto } => {
            at_replica(diagram, model, replica, &format!("installs the snapshot up to slot {}", upto.0));
        }
        Action::Compact { replica, upto } => {
            at_replica(diagram, model, replica, &format!("forgets its votes below slot {}", upto.0));
        }
        Action::ReadIndex { read, ballot, index } => {
            diagram.label = format!("ballot {} begins read {read}, index {}", ballot.0, index.0);
            let probe =
                |to| message("Probe", ballot, &format!("read {read}"), owner_lane(before, ballot), to);
            diagram.sends = before.acceptors().map(acceptor_id).map(probe).collect();
            diagram.actor = Some(owner_lane(before, ballot));
        }
        Action::Confirm { read, acceptor } => confirm(before, read, acceptor, diagram),
        Action::Read { read, replica } => {
            at_replica(diagram, model, replica, &format!("answers read {read}"));
        }
        // These are drawn in the parent module.
        Action::Submit { .. }
        | Action::Prepare { .. }
        | Action::Promise { .. }
        | Action::Propose { .. }
        | Action::Accept { .. }
        | Action::Learn { .. } => {}
    }
}

fn at_acceptor(diagram: &mut Diagram, acceptor: Acceptor, what: &str) {
    diagram.actor = Some(acceptor_id(acceptor));
    diagram.label = format!("acceptor {} {what}", acceptor.0);
}

fn at_replica(diagram: &mut Diagram, model: &Log, replica: Replica, what: &str) {
    diagram.actor = Some(replica_id(model, replica));
    diagram.label = match replica.0.checked_sub(model.acceptors) {
        None => format!("acceptor {0} (replica {0}) {what}", replica.0),
        Some(observer) => format!("observer {observer} {what}"),
    };
}

/// The promises and votes that `acceptor` sends for the first time in this step.
fn newly_sent(model: &Log, before: &State, acceptor: Acceptor, after: &State) -> Vec<DiagramMessage> {
    let mut sent = Vec::new();
    let (Some(old), Some(new)) = (before.disk(acceptor), after.disk(acceptor)) else { return sent };

    if new.sent.promised > old.sent.promised {
        sent.push(promise(model, before, acceptor, new.sent.promised));
    }
    for &(slot, ballot) in new.sent.votes.difference(&old.sent.votes) {
        let what = proposal(before, ballot, slot);
        for to in 0..before.learned.len() {
            sent.push(message("Accepted", ballot, &what, acceptor_id(acceptor), format!("l{to}")));
        }
    }
    sent
}

/// The decision in `slot`, in words; empty if there is none.
fn decided(state: &State, slot: Slot) -> String {
    state.decided.get(&slot).map_or_else(String::new, |decision| in_slot(slot, decision.value))
}

/// Completes the diagram of a `Decide` step: the leader announces the value to every replica.
fn decide(model: &Log, before: &State, ballot: Ballot, slot: Slot, diagram: &mut Diagram) {
    let what = proposal(before, ballot, slot);
    diagram.label = format!("ballot {} decides {what}", ballot.0);
    let announce =
        |to: &Replica| message("Decide", ballot, &what, owner_lane(before, ballot), replica_id(model, *to));
    diagram.sends = before.replicas.keys().map(announce).collect();
    diagram.actor = Some(owner_lane(before, ballot));
}

/// Completes the diagram of a `Confirm` step: the acceptor receives the leader's probe for a read, and
/// answers it.
fn confirm(before: &State, read: u8, acceptor: Acceptor, diagram: &mut Diagram) {
    let Some(begun) = before.reads.get(&read) else { return };
    let leader = owner_lane(before, begun.ballot);
    let lane = acceptor_id(acceptor);
    let what = format!("read {read}");

    at_acceptor(diagram, acceptor, &format!("confirms ballot {} for read {read}", begun.ballot.0));
    diagram.receives = Some(message("Probe", begun.ballot, &what, leader.clone(), lane.clone()));
    diagram.sends = vec![message("Confirm", begun.ballot, &what, lane, leader)];
}
