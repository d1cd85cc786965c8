//! The properties that the model `agreed` leaves open: it lets any request end without a result.

use super::machine::Replica;
use super::mapping::{Ghost, World};
use quorate::spec::Claims;
use quorate::world::{Event, LivenessTimers, Observation, WorldModel};
use quorate_core::paxos::member::Timer;
use quorate_core::paxos::{ReplicaRole, TimerKind};
use quorate_machine::NodeId;
use replica_service::Response;

pub(super) type Model = WorldModel<Replica, Ghost>;
type Step<'a> = quorate::world::Step<'a, Replica, Ghost>;

/// Enough for a new disk to wait for its peers, catch up and get a vote.
const ROUNDS: usize = 120;

pub(super) fn refusals(claims: &mut Claims<Model>) {
    let text = "a request is refused only after a drain or an eviction, and a drain leaves nothing pending";
    claims.every_step("refusals", text, has_reasons).on(|step| !responses(step).is_empty());
}

pub(super) fn forwards(claims: &mut Claims<Model>) {
    claims.sometimes("forwarded", "a query is answered at another replica than the first", |_, world| {
        world.ghost().reader.has_forwarded
    });
}

fn responses(step: &Step) -> Vec<<Replica as quorate_machine::Machine>::Response> {
    let response = |seen: &Observation<Replica>| match seen {
        Observation::Replied { response, .. } => Some(response.clone()),
        _ => None,
    };
    step.seen().iter().filter_map(response).collect()
}

fn has_reasons(step: &Step) -> Result<(), String> {
    let Some(node) = step.event.node() else { return Ok(()) };
    // A crash between two outputs has erased what the replica knew.
    let Some(replica) = step.after.machine(node) else { return Ok(()) };
    let ghost = step.after.ghost();

    for response in responses(step) {
        let fault = match response {
            Response::Full => "is full, with only a few requests",
            Response::Stopping if !ghost.reader.draining.contains(&node) => "stops without a drain",
            Response::Evicted if !ghost.reader.has_evicted => "reports an eviction that has not happened",
            Response::Drained if ghost.past.waiting_at(node).next().is_some() => {
                "drains with a request pending"
            }
            Response::Drained if replica.member().server().replica().standing() == ReplicaRole::Leader => {
                "drains while it leads"
            }
            _ => continue,
        };
        return Err(format!("replica {node} {fault}"));
    }
    Ok(())
}

pub(super) fn answers(claims: &mut Claims<Model>) {
    let text = "on one continuation from every eighth request, unless a replica drains: all requests are answered, and all replicas become equal";
    claims.every_step("answers-all", text, settles).on(is_sampled);
}

/// A continuation is long, so only every eighth request begins one. A draining replica cannot lead.
fn is_sampled(step: &Step) -> bool {
    matches!(step.event, Event::Request { id, .. } if id.0 % 8 == 7)
        && step.after.ghost().reader.draining.is_empty()
}

fn settles(step: &Step) -> bool {
    let seldom = Timer::Log(TimerKind::Election);
    let timers = LivenessTimers { rounds: ROUNDS, seldom, links_stay_down: false, is_settled };
    !is_sampled(step) || step.model.settles(step.after, &timers)
}

fn is_settled(model: &Model, world: &World) -> bool {
    let servers =
        (0..model.scope().replicas).map(|node| Some(world.machine(NodeId(node))?.member().server()));
    let Some(servers) = servers.collect::<Option<Vec<_>>>() else { return false };

    world.ghost().past.waiting.is_empty()
        && servers.iter().all(|server| server.state() == servers[0].state())
        && servers.iter().all(|server| server.replica().is_admitted() || server.replica().is_observer())
}
