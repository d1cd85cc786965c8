//! Liveness, PX-L5 to PX-L7: once faults stop, a leader is elected, snapshot transfers finish and requests
//! are answered. These claims are bounded; `fair.rs` has those under fairness, for smaller scopes.
//!
//! Step claims say what one input does to one replica, but not that the cluster makes progress. The claims
//! here let a world run on without new faults ([`LivenessTimers`]): timers keep firing, and failed links stay
//! down. After that the cluster must have recovered. Jensen, Howard and Mortier show in *Examining Raft's
//! behaviour during partial network failures* how such links can prevent any election although a quorum is
//! connected.
//!
//! The claims about links are evaluated in *terminal* worlds, where the only enabled events heal a failed
//! link or lose a message on one. In a bounded scope every run ends in such a world.

use super::{Claims, Core, Event, Model, QUORUM, World, execution, replica};
use crate::log::{
    history::{History, Scope, VOTERS},
    machine::Wrapped,
};
use quorate::world::LivenessTimers;
use quorate_core::paxos::{ReplicaRole, Slot, TimerKind};
use quorate_machine::NodeId;
use quorate_spec::Violation;
use quorate_spec::words::{list, named};
use stateright::Model as _;

/// The number of timer rounds after which a world must have recovered.
const ROUNDS: usize = 24;

/// Whether the scope has link failures, but no crashes and no observers.
pub(super) fn has_links(scope: &Scope) -> bool {
    scope.links > 0 && scope.crashes == 0 && scope.replicas == VOTERS
}

pub(super) fn with_failed_links(claims: &mut Claims<Model>) {
    claims
        .always(
            "PX-L5-end",
            "whichever links stay down, a leader with a quorum is elected, and its followers learn what is \
             chosen",
            is_led,
        )
        .because(why_not_led)
        .when(is_terminal)
        .always("PX-L7-end", "whichever links stay down, every request is eventually answered", is_answered)
        .because(why_not_answered)
        .when(is_terminal_after_a_request);
}

fn is_terminal(model: &Model, world: &World) -> bool {
    let mut events = Vec::new();
    model.actions(world, &mut events);
    let nothing = |event: Event| {
        matches!(event, Event::Heal | Event::Drop(_)) || model.next_state(world, event).is_none()
    };
    events.into_iter().all(nothing)
}

fn is_terminal_after_a_request(model: &Model, world: &World) -> bool {
    world.left().next_request > 0 && is_terminal(model, world)
}

/// The settings for continuing a run without new faults. Links that have already failed stay down.
pub(super) fn fault_free(is_settled: fn(&Model, &World) -> bool) -> LivenessTimers<Wrapped, History> {
    LivenessTimers { rounds: ROUNDS, seldom: TimerKind::Election, links_stay_down: true, is_settled }
}

fn is_led(model: &Model, world: &World) -> bool {
    model.settles(world, &fault_free(has_a_leader))
}

/// Whether some leader is answered by a quorum, and its followers have caught up. Every replica with a
/// working two-way link to the leader must have the leader's chosen prefix.
fn has_a_leader(model: &Model, world: &World) -> bool {
    let is_connected = |one, other| !world.is_cut(one, other) && !world.is_cut(other, one);
    let leads = |core: &&Core| core.standing() == ReplicaRole::Leader;
    model.ids().filter_map(|id| replica(world, id)).filter(leads).any(|leader| {
        let peers = model.ids().filter(|id| is_connected(*id, leader.id()));
        let followers: Vec<&Core> = peers.filter_map(|id| replica(world, id)).collect();
        let follows = |core: &&Core| {
            core.promised() <= leader.promised() && leader.answered().any(|answered| answered == core.id())
        };
        let knows = |core: &&Core| core.chosen() == leader.chosen();
        followers.iter().filter(|core| follows(core)).count() >= QUORUM && followers.iter().all(knows)
    })
}

fn is_answered(model: &Model, world: &World) -> bool {
    model.settles(world, &fault_free(no_request_waits))
}

/// Whether every request is answered. The core's immediate reply to a command only assigns a slot, so a
/// command counts as answered when that slot is chosen or its leader has stepped down.
fn no_request_waits(_: &Model, world: &World) -> bool {
    let Some(execution) = execution(world) else { return true };
    let named = execution.queued.iter().all(|(ballot, end)| {
        let leads = |core: &&Core| core.promised() == *ballot && core.standing() == ReplicaRole::Leader;
        replica(world, ballot.node).filter(leads).is_none_or(|core| core.chosen() >= *end)
    });
    named && execution.waiting.is_empty()
}

/// PX-L6: a snapshot that is being received is eventually installed, unless the receiver learns the same
/// slots from the log first.
///
/// The scope has one replica that sends snapshots, and a network that loses messages. Without message loss
/// the claim would say little, because the slots themselves would always arrive.
pub(super) fn of_snapshots(claims: &mut Claims<Model>) {
    claims
        .always(
            "PX-L6-end",
            "a snapshot transfer eventually finishes, and is not replaced by another",
            is_finished,
        )
        .because(why_not_finished)
        .when(a_snapshot_is_received);
}

/// The replicas that are receiving a snapshot, each with the snapshot's end slot.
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
    let Some(settled) = model.settled(world, &fault_free(no_snapshot_is_received)) else { return false };
    let installed = |world: &World, id| Some(execution(world)?.replica(id)?.installed);
    received(world).into_iter().all(|(id, upto)| {
        let last = installed(&settled, id);
        last == Some(upto) || last == installed(world, id)
    })
}

fn no_snapshot_is_received(model: &Model, world: &World) -> bool {
    !a_snapshot_is_received(model, world)
}

fn why_not_led(run: &Violation<Model>) -> Option<String> {
    let (model, world) = (run.model, run.last);
    let links = model.ids().flat_map(|from| model.ids().map(move |to| (from, to)));
    let down = links.filter(|(from, to)| world.is_cut(*from, *to)).map(|(from, to)| format!("{from} → {to}"));
    Some(format!(
        "with {} down, {ROUNDS} more rounds of timers yield no leader whose followers are a quorum and up \
         to date",
        named("link", down)
    ))
}

fn why_not_answered(run: &Violation<Model>) -> Option<String> {
    let world = run.last;
    Some(format!(
        "in {ROUNDS} more rounds of timers, at least one of these persists: {}",
        super::pending(world)?
    ))
}

fn why_not_finished(run: &Violation<Model>) -> Option<String> {
    let world = run.last;
    let transfers = received(world)
        .into_iter()
        .map(|(id, upto)| format!("the snapshot up to slot {upto} for replica {id}"));
    Some(format!("{ROUNDS} more rounds of timers without a fault do not install {}", list(transfers)))
}
