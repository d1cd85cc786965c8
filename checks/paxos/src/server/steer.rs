//! Picks the events in random runs of servers. The weights roughly follow a real cluster, but rare events are
//! made frequent enough to be tested.

use super::{
    core::{Asked, Core},
    history::{Model, World},
    machine::Event,
};
use quorate::simulate::{
    Random,
    steer::{self, any, up},
};
use quorate_core::paxos::{Replica, ReplicaRole, TimerKind, server::Request};
use quorate_machine::{NodeId, Plain};

/// Picks the next event.
pub(super) fn pick(model: &Model, world: &World, random: &mut Random) -> Option<Event> {
    // Pick again if no event of the picked kind is enabled in this world (`None`).
    (0..100).find_map(|_| match random.below(1000) {
        0..5 => crash(world, random),
        5..10 if model.crash_within => crash_during(model, world, random),
        10..40 => steer::restart(world, random),
        40..50 => steer::links(model, world, random),
        _ => plain(model, world, random),
    })
}

fn crash_during(model: &Model, world: &World, random: &mut Random) -> Option<Event> {
    let event = plain(model, world, random)?;
    steer::crash_during(model, world, event, random)
}

fn plain(model: &Model, world: &World, random: &mut Random) -> Option<Event> {
    match random.below(100) {
        0..60 => steer::message(world, random),
        60..72 => steer::timer(world, TimerKind::Election, random),
        72..88 => steer::sync(world, random),
        _ => client(model, world, random),
    }
}

/// The running servers that satisfy the predicate `is`.
fn servers(world: &World, is: fn(&Core) -> bool) -> impl Iterator<Item = NodeId> {
    up(world).filter(move |id| world.node(*id).driver().is_some_and(|driver| is(driver.machine().inner())))
}

/// Picks a random client request. Most requests are commands, and most go to the leader.
fn client(model: &Model, world: &World, random: &mut Random) -> Option<Event> {
    let leading = servers(world, |server| server.replica().standing() == ReplicaRole::Leader);
    let leader = any(leading, random).filter(|_| random.below(4) > 0);
    let node = leader.or_else(|| any(up(world), random))?;
    let (id, requests) = model.asks(world);
    let wanted: fn(&Asked) -> bool = match random.below(400) {
        0..280 => |request| matches!(request, Request::Execute { .. }),
        280..360 => |request| matches!(request, Request::Read { .. }),
        360..372 => |request| matches!(request, Request::Open),
        372..398 => |request| matches!(request, Request::Transfer { .. }),
        _ => |request| matches!(request, Request::Stop),
    };
    let request = any(requests.into_iter().filter(wanted), random)?;
    Some(Event::Request { node, id, request })
}

/// Picks a server to crash. It prefers a stopped server, which is idle until it restarts, or a server that is
/// receiving a snapshot, to test that the transfer resumes.
fn crash(world: &World, random: &mut Random) -> Option<Event> {
    let due = servers(world, |server| server.replica().is_stopped() || receives(server.replica()));
    let node = any(due, random);
    steer::crash(world, node, random)
}

fn receives<C: Plain, S: Plain>(replica: &Replica<C, S>) -> bool {
    replica.durable().partial.as_ref().is_some_and(|partial| partial.upto > replica.chosen())
}
