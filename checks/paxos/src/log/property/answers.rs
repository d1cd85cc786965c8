//! The claims about reads, and about the pending requests that a leader must answer when it steps down.
//!
//! A read takes no slot in the log. The leader records a read index, asks a quorum whether it still leads,
//! and answers with the index (Ongaro, *Consensus: Bridging Theory and Practice*, section 6.4). That is
//! linearizable under two conditions. The index covers everything that was announced before the read
//! (`read-index`). And the quorum answered a probe that was sent after the read arrived (PX-S20), because an
//! older answer says nothing about a leader that was elected in between.

use super::{Claims, Model, Observation, QUORUM, Response, Step, World, execution, replica};
use quorate_core::paxos::ReplicaRole;

pub(super) fn confirms(claims: &mut Claims<Model>) {
    claims
        .every_step("read-index", "the index of a read covers every slot announced before the read", covers)
        .on(confirmed)
        .every_step(
            "PX-S20",
            "a read is confirmed by a round of probes that began after the read arrived",
            is_of_later_round,
        )
        .on(confirmed);
}

fn confirmed(step: &Step) -> bool {
    let is_confirmed = |seen: &Observation| {
        matches!(seen, Observation::Replied { response: Response::Confirmed { .. }, .. })
    };
    step.seen().iter().any(is_confirmed)
}

fn covers(step: &Step) -> Result<(), String> {
    let Some(execution) = execution(step.after) else { return Ok(()) };
    for seen in step.seen() {
        if let Observation::Replied { id, response: Response::Confirmed { index } } = seen
            && let Some(read) = execution.reads.get(&id.0)
            && read.known > index
        {
            return Err(format!(
                "read {} gets the index {index}, but the slots up to {} were announced before it",
                id.0, read.known
            ));
        }
    }
    Ok(())
}

/// PX-S20: a majority, including the leader, has answered a round of probes that began after the read
/// arrived.
fn is_of_later_round(step: &Step) -> Result<(), String> {
    let Some(execution) = execution(step.after) else { return Ok(()) };
    for seen in step.seen() {
        if let Observation::Replied { id, response: Response::Confirmed { .. } } = seen
            && let Some(read) = execution.reads.get(&id.0)
            && read.later.len() + 1 < QUORUM
        {
            return Err(format!(
                "read {} is confirmed by {} of the {QUORUM} replicas that must answer after it arrived",
                id.0,
                read.later.len() + 1
            ));
        }
    }
    Ok(())
}

/// Adds the claim that a leader answers every pending read and leadership transfer when it steps down.
/// Otherwise the client would wait for a replica that can no longer serve it.
pub(super) fn owed_by_leaders(claims: &mut Claims<Model>) {
    claims
        .always(
            "steps-down",
            "a request stays pending only at a leader, or for a disk sync",
            waits_for_a_leader,
        )
        .when(a_request_waits);
}

fn a_request_waits(_: &Model, world: &World) -> bool {
    execution(world).is_some_and(|execution| !execution.waiting.is_empty())
}

fn waits_for_a_leader(_: &Model, world: &World) -> Result<(), String> {
    let Some(execution) = execution(world) else { return Ok(()) };
    execution.waiting.iter().try_for_each(|(id, asked)| {
        let held =
            world.node(asked.at).driver().is_some_and(|driver| driver.writes_to_next_release().is_some());
        if held || replica(world, asked.at).is_some_and(|core| core.standing() == ReplicaRole::Leader) {
            return Ok(());
        }
        Err(format!(
            "request {id} is pending at replica {}, which neither leads nor waits for its disk",
            asked.at
        ))
    })
}
