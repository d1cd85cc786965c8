//! A replica that rejoins after a partition must not depose a leader that the others can still reach (Ongaro,
//! *Consensus: Bridging Theory and Practice*, section 9.6). The successor in a leadership transfer may skip the pre-vote.
//!
//! The history learns that a replica has lost its leader when that replica asks for pre-votes. A stopped replica never
//! asks, so the history cannot judge its grants. The claim instead asks a copy of such a replica for a pre-vote, before
//! and after each of its steps.

use super::{Claims, Event, Model, Observation, QUORUM, Step, World, execution, replica, timers};
use quorate::world::Persistence;
use quorate_core::paxos::{Ballot, Message, Request, TimerKind};
use quorate_machine::{NodeId, Output};

pub(super) fn claims(claims: &mut Claims<Model>) {
    let text = "a replica campaigns only if a quorum has lost contact with the leader, or in a transfer; a leader that has stepped down counts as having lost contact until it answers another, and with slow disks every grant counts";
    claims
        .every_step("pre-vote", text, |step| is_granted(step).and(stopped_replica_waits(step)))
        .on(|step| started(step).is_some() || stopped_replica(step).is_some());
}

/// The ballot that a replica starts in this step.
fn started(step: &Step) -> Option<Ballot> {
    step.seen().iter().find_map(|seen| match seen {
        Observation::Sent { message: Message::Prepare { ballot, .. }, .. } => Some(*ballot),
        _ => None,
    })
}

fn is_granted(step: &Step) -> Result<(), String> {
    let (Some(ballot), Some(execution)) = (started(step), execution(step.after)) else { return Ok(()) };

    // A grant counts only if its sender had lost its leader. The history clears that flag when it sees the
    // sender promise or vote. With asynchronous disks it sees promises late, so the flag is
    // unreliable and every grant counts.
    let is_late = step.model.persistence == Persistence::Asynchronous;
    let counts = |(node, misses): &(&NodeId, &bool)| is_late || **misses || may_have_stopped(step, **node);
    let grants =
        1 + execution.granted.get(&ballot).map_or(0, |granted| granted.iter().filter(counts).count());

    if grants >= QUORUM || execution.successors.contains(&ballot.node) {
        return Ok(());
    }
    Err(format!(
        "replica {} starts ballot {ballot} with {grants} of the {QUORUM} pre-votes that it needs from replicas without a \
         leader",
        ballot.node
    ))
}

/// Whether the replica is stopped, or has crashed in a run in which some replica was asked to stop.
fn may_have_stopped(step: &Step, node: NodeId) -> bool {
    let sent = usize::from(step.after.left().next_request);
    let has_stop = step.model.requests.iter().take(sent).any(|request| *request == Request::Stop);
    let (_, starts) = step.after.ghost().life(node);
    has_stop && replica(step.after, node).is_none_or(|core| core.is_stopped() || starts > 1)
}

/// The replica that takes this step, if it is stopped afterwards.
fn stopped_replica(step: &Step) -> Option<NodeId> {
    step.event.node().filter(|node| replica(step.after, *node).is_some_and(|core| core.is_stopped()))
}

/// A stopped replica begins to grant pre-votes only at its election timeout, and ends that when it hears a leader.
fn stopped_replica_waits(step: &Step) -> Result<(), String> {
    let Some(node) = stopped_replica(step).filter(|node| would_grant(step.after, *node)) else {
        return Ok(());
    };

    let times_out = matches!(step.event, Event::Timer { kind: TimerKind::Election, .. });
    let keeps_granting = would_grant(step.before, node) && !timers::hears_of_leader(step);
    if times_out || keeps_granting {
        return Ok(());
    }
    Err(format!("replica {node} is stopped, and grants pre-votes although it has not lost its leader"))
}

/// Whether the replica would grant a pre-vote to a peer that has every chosen slot.
fn would_grant(world: &World, node: NodeId) -> bool {
    let Some(mut driver) = world.node(node).driver().cloned() else { return false };
    let core = driver.machine().inner();
    let peer = NodeId((node.0 + 1) % core.config().replicas);
    let ballot = Ballot { round: core.promised().round + 1, node: peer, incarnation: 1 };

    let mut outputs = Vec::new();
    driver.message(peer, Message::PreVote { ballot, from: core.chosen() }, &mut outputs);
    outputs.iter().any(|output| matches!(output, Output::Send { message: Message::PreGrant { .. }, .. }))
}
