//! Liveness under fairness, for the scopes of `livelocks.rs` and `pairs.rs`. Their timers fire without limit, so each
//! claim covers endless runs.

use super::liveness::fault_free;
use super::{AddClaims, Claims, Core, Model, QUORUM, World, execution, keeps_execution, replica};
use quorate_core::paxos::{ReplicaRole, Request};
use quorate_machine::NodeId;
use quorate_spec::Violation;
use quorate_spec::words::{list, named, plural};

/// Adds the claims that apply to the model's scope.
pub(in crate::log) fn claims(mut model: Model) -> Model {
    let scope = &model;
    let submits = scope.requests.iter().any(|request| matches!(request, Request::Submit(_)));
    let has_new_disks = (0..scope.replicas).any(|id| !(scope.disk)(NodeId(id), 0).may_vote());
    let wanted: [(bool, AddClaims); 7] = [
        (submits && scope.config.core.resend, commands_are_chosen),
        (submits && scope.config.core.heartbeats, replicas_catch_up),
        (submits && scope.config.core.window == 1 && keeps_execution(scope), queues_drain),
        (scope.config.chunks > 1, transfers_finish),
        (scope.requests.iter().any(waits), requests_are_answered),
        (scope.config.core.pre_vote, a_leader_is_elected),
        (has_new_disks, new_disks_are_admitted),
    ];
    for (_, claims) in wanted.into_iter().filter(|(is_wanted, _)| *is_wanted) {
        model = model.claim(claims);
    }
    model
}

/// The replicas that are up.
fn cores<'w>(model: &Model, world: &'w World) -> impl Iterator<Item = &'w Core> + use<'w> {
    model.ids().filter_map(move |id| replica(world, id))
}

fn commands_are_chosen(claims: &mut Claims<Model>) {
    let text = "with a stable leader, a submitted command is chosen";
    claims
        .leads_to("PX-L1-fair", text, a_slot_is_open, |model, world| !a_slot_is_open(model, world))
        .because(why_open);
}

fn a_slot_is_open(model: &Model, world: &World) -> bool {
    cores(model, world).any(|core| core.proposed().is_some_and(|(_, next)| core.chosen() < next))
}

fn queues_drain(claims: &mut Claims<Model>) {
    let text = "a leader proposes each command that it has queued, unless it steps down";
    claims
        .leads_to("queue-fair", text, a_command_is_queued, |model, world| !a_command_is_queued(model, world))
        .because(why_queued);
}

pub(in crate::log) fn a_command_is_queued(model: &Model, world: &World) -> bool {
    queueing_leader(model, world).is_some()
}

/// A leader that has named a slot to a client, but has not proposed it.
fn queueing_leader<'w>(model: &Model, world: &'w World) -> Option<&'w Core> {
    let queued = &execution(world)?.queued;
    cores(model, world).find(|core| {
        let ends = core.proposed().zip(queued.get(&core.promised()));
        ends.is_some_and(|((_, next), named)| next < *named)
    })
}

fn why_queued(run: &Violation<Model>) -> Option<String> {
    let core = queueing_leader(run.model, run.last)?;
    Some(format!("replica {} stays the leader, but never proposes a command in its queue", core.id()))
}

fn replicas_catch_up(claims: &mut Claims<Model>) {
    let text = "a lagging replica catches up, from the log or a snapshot";
    claims
        .leads_to("PX-L3", text, a_replica_lags, |model, world| !a_replica_lags(model, world))
        .because(why_lagging);
}

fn a_replica_lags(model: &Model, world: &World) -> bool {
    let chosen = || cores(model, world).map(Core::chosen);
    chosen().min() < chosen().max()
}

fn transfers_finish(claims: &mut Claims<Model>) {
    let text = "a snapshot transfer finishes";
    claims
        .leads_to("PX-L6-fair", text, is_receiving, |model, world| !is_receiving(model, world))
        .because(why_receiving);
}

fn is_receiving(model: &Model, world: &World) -> bool {
    cores(model, world)
        .any(|core| core.durable().partial.as_ref().is_some_and(|part| part.upto > core.chosen()))
}

/// Whether the response to such a request waits for other replicas.
fn waits(request: &Request<u8>) -> bool {
    matches!(request, Request::Confirm | Request::Transfer { .. })
}

fn requests_are_answered(claims: &mut Claims<Model>) {
    let text = "every request is answered";
    claims
        .leads_to("PX-L7-fair", text, a_request_waits, |model, world| !a_request_waits(model, world))
        .because(why_waiting);
}

fn a_request_waits(_: &Model, world: &World) -> bool {
    execution(world).is_some_and(|execution| !execution.waiting.is_empty())
}

fn a_leader_is_elected(claims: &mut Claims<Model>) {
    claims
        .always_eventually("PX-L5-fair", "a connected quorum elects a leader", is_led)
        .because(why_not_led)
        .eventually_always("LK-L3", "a stable quorum settles on one leader", is_settled)
        .because(why_not_led);
}

/// The second claim follows one schedule from each state, so it also suits scopes without fairness.
fn new_disks_are_admitted(claims: &mut Claims<Model>) {
    claims
        .eventually("joins-fair", "a replica with a new disk is eventually admitted", all_are_admitted)
        .because(why_not_admitted)
        .always("joins-end", "once faults end, a replica with a new disk is admitted", |model, world| {
            model.settles(world, &fault_free(all_are_admitted))
        })
        .because(why_not_admitted)
        .when(|model, world| !all_are_admitted(model, world));
}

fn all_are_admitted(model: &Model, world: &World) -> bool {
    cores(model, world).all(Core::is_admitted)
}

fn why_not_admitted(run: &Violation<Model>) -> Option<String> {
    let core = cores(run.model, run.last).find(|core| !core.is_admitted())?;
    Some(format!("replica {} never hears that the others have recorded its disk", core.id()))
}

fn leaders<'w>(model: &Model, world: &'w World) -> impl Iterator<Item = &'w Core> + use<'w> {
    cores(model, world).filter(|core| core.standing() == ReplicaRole::Leader)
}

/// Whether a quorum follows some leader, over links that work in both directions.
fn is_led(model: &Model, world: &World) -> bool {
    leaders(model, world).any(|leader| {
        let is_connected = |id| !world.is_cut(id, leader.id()) && !world.is_cut(leader.id(), id);
        let follows = |core: &&Core| core.follows() == leader.promised() && is_connected(core.id());
        cores(model, world).filter(follows).count() >= QUORUM
    })
}

/// Whether there is one leader, and a quorum follows it. Ballots grow with each new leader, so the leader is the same
/// throughout a cycle.
fn is_settled(model: &Model, world: &World) -> bool {
    leaders(model, world).count() == 1 && is_led(model, world)
}

fn why_open(run: &Violation<Model>) -> Option<String> {
    let (model, world) = (run.model, run.last);
    let core =
        cores(model, world).find(|core| core.proposed().is_some_and(|(_, next)| core.chosen() < next))?;
    Some(format!(
        "replica {} stays the leader and has proposed slot {}, but never receives a quorum of votes \
         for it",
        core.id(),
        core.chosen()
    ))
}

fn why_lagging(run: &Violation<Model>) -> Option<String> {
    let (model, world) = (run.model, run.last);
    let (last, first) = (
        cores(model, world).min_by_key(|it| it.chosen())?,
        cores(model, world).max_by_key(|it| it.chosen())?,
    );
    Some(format!(
        "replica {} knows {}, but replica {} stays at {}",
        first.id(),
        plural(first.chosen(), "chosen slot"),
        last.id(),
        last.chosen()
    ))
}

fn why_receiving(run: &Violation<Model>) -> Option<String> {
    let (model, world) = (run.model, run.last);
    cores(model, world).find_map(|core| {
        let part = core.durable().partial.as_ref().filter(|part| part.upto > core.chosen())?;
        Some(format!(
            "replica {} began to receive the snapshot of {} {}, but never gets all its chunks",
            core.id(),
            plural(part.upto, "slot"),
            run.when(|it| is_receiving(model, it))
        ))
    })
}

fn why_waiting(run: &Violation<Model>) -> Option<String> {
    let world = run.last;
    let (id, asked) = execution(world)?.waiting.iter().next()?;
    let when = run.when(|it| execution(it).is_some_and(|it| it.waiting.contains_key(id)));
    Some(format!("replica {} never answers the request that it got {when}", asked.at))
}

fn why_not_led(run: &Violation<Model>) -> Option<String> {
    let (model, world) = (run.model, run.last);
    let leading = leaders(model, world).map(|leader| {
        let is_connected = |id| !world.is_cut(id, leader.id()) && !world.is_cut(leader.id(), id);
        let followers = cores(model, world).filter(|it| {
            it.id() != leader.id() && it.follows() == leader.promised() && is_connected(it.id())
        });
        format!("replica {} leads with {}", leader.id(), plural(followers.count(), "connected follower"))
    });
    let leading: Vec<_> = leading.collect();
    let up = named("replica", cores(model, world).map(Core::id));
    Some(if leading.is_empty() {
        format!("{up} are up, but none of them becomes the leader")
    } else {
        list(leading)
    })
}
