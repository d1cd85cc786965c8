//! PX-L5 to PX-L7 as progress: once faults stop, a leader is elected, snapshots arrive and requests are answered.
//!
//! The claims on steps say what one input does to one replica. They do not say that the cluster gets anywhere. The claims
//! here let a world run on without new faults ([`LivenessTimers`]): timers fire again and again, and failed links stay down. Then
//! the cluster must have recovered. This is the case that Jensen, Howard and Mortier describe in *Examining Raft's
//! behaviour during partial network failures*, where no leader may ever be elected although a quorum is connected.
//!
//! The claims about links are examined where a world *stands still*: nothing can happen any more, except that failed links
//! heal and that messages are lost on them. In a bounded scope these are the ends of all runs.

use super::{Claims, Core, Event, Model, QUORUM, World, execution, replica};
use crate::log::{
    history::{History, Scope, VOTERS},
    machine::Wrapped,
};
use quorate::world::LivenessTimers;
use quorate_core::paxos::{ReplicaRole, Slot, TimerKind};
use quorate_machine::NodeId;
use stateright::Model as _;

/// The number of rounds of timers after which a world must have recovered.
const ROUNDS: usize = 24;

/// Whether links can fail in the scope, with no crashes and no observers.
pub(super) fn has_links(scope: &Scope) -> bool {
    scope.links > 0 && scope.crashes == 0 && scope.replicas == VOTERS
}

pub(super) fn around_links(claims: &mut Claims<Model>) {
    claims
        .always(
            "PX-L5-end",
            "whichever links stay down, a leader with a quorum is elected, and its followers learn what is chosen",
            is_led,
        )
        .when(stands_still)
        .always("PX-L7-end", "whichever links stay down, every request is answered in the end", is_answered)
        .when(stands_still_after_a_request);
}

fn stands_still(model: &Model, world: &World) -> bool {
    let mut events = Vec::new();
    model.actions(world, &mut events);
    let nothing = |event: Event| {
        matches!(event, Event::Heal | Event::Drop(_)) || model.next_state(world, event).is_none()
    };
    events.into_iter().all(nothing)
}

fn stands_still_after_a_request(model: &Model, world: &World) -> bool {
    world.left().next_request > 0 && stands_still(model, world)
}

/// A run without new faults, in which failed links stay down.
fn calm(is_settled: fn(&Model, &World) -> bool) -> LivenessTimers<Wrapped, History> {
    LivenessTimers { rounds: ROUNDS, seldom: TimerKind::Election, links_stay_down: true, is_settled }
}

fn is_led(model: &Model, world: &World) -> bool {
    model.settles(world, &calm(has_a_leader))
}

/// Whether some leader is answered by a quorum, and every replica with working links to and from it knows all that it
/// knows to be chosen.
fn has_a_leader(model: &Model, world: &World) -> bool {
    let is_whole = |one, other| !world.is_cut(one, other) && !world.is_cut(other, one);
    let leads = |core: &&Core| core.standing() == ReplicaRole::Leader;
    model.ids().filter_map(|id| replica(world, id)).filter(leads).any(|leader| {
        let around = model.ids().filter(|id| is_whole(*id, leader.id()));
        let followers: Vec<&Core> = around.filter_map(|id| replica(world, id)).collect();
        let follows = |core: &&Core| {
            core.promised() <= leader.promised() && leader.answered().any(|answered| answered == core.id())
        };
        let knows = |core: &&Core| core.chosen() == leader.chosen();
        followers.iter().filter(|core| follows(core)).count() >= QUORUM && followers.iter().all(knows)
    })
}

fn is_answered(model: &Model, world: &World) -> bool {
    model.settles(world, &calm(no_request_waits))
}

/// The log answers a command at once with the slot that it will have. Such a command counts as answered when that slot is
/// chosen, or when its leader no longer leads.
fn no_request_waits(_: &Model, world: &World) -> bool {
    let Some(execution) = execution(world) else { return true };
    let named = execution.queued.iter().all(|(ballot, end)| {
        let leads = |core: &&Core| core.promised() == *ballot && core.standing() == ReplicaRole::Leader;
        replica(world, ballot.node).filter(leads).is_none_or(|core| core.chosen() >= *end)
    });
    named && execution.waiting.is_empty()
}

/// PX-L6: a snapshot that is being received is installed in the end, or is no longer needed because the receiver learned
/// its slots one by one. The scope has one replica that sends snapshots, and a network that loses messages. On a network
/// that never loses one, the claim would say little: the slots themselves would always arrive.
pub(super) fn of_snapshots(claims: &mut Claims<Model>) {
    claims
        .always(
            "PX-L6-end",
            "a snapshot that is being received is finished in the end, and no other is begun in its place",
            is_finished,
        )
        .when(a_snapshot_is_received);
}

/// The replicas that are receiving a snapshot, each with the slot up to which the snapshot goes.
fn received(world: &World) -> Vec<(NodeId, Slot)> {
    let ids = (0..world.nodes().len() as u16).map(NodeId);
    let received = ids.filter_map(|id| {
        let (core, partial) = (replica(world, id)?, world.node(id).durable().partial.as_ref()?);
        (partial.upto > core.chosen()).then_some((id, partial.upto))
    });
    received.collect()
}

fn a_snapshot_is_received(_: &Model, world: &World) -> bool {
    !received(world).is_empty()
}

fn is_finished(model: &Model, world: &World) -> bool {
    let Some(settled) = model.settled(world, &calm(no_snapshot_is_received)) else { return false };
    let installed = |world: &World, id| Some(execution(world)?.replica(id)?.installed);
    received(world).into_iter().all(|(id, upto)| {
        let last = installed(&settled, id);
        last == Some(upto) || last == installed(world, id)
    })
}

fn no_snapshot_is_received(model: &Model, world: &World) -> bool {
    !a_snapshot_is_received(model, world)
}
