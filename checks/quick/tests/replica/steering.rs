//! The weights with which a case of the property test chooses its steps.

use super::case::{Case, Fault};
use super::incidents::{Envelope, Event, awaits_a_vote, is_between_clusters};
use super::machine::{Config, Write};
use super::mapping::{self, World};
use super::property::Model;
use quorate::simulate::Random;
use quorate::simulate::steer::{self, any, up};
use quorate::spec::{Counterpart, Spec};
use quorate_core::paxos::TimerKind;
use quorate_core::paxos::member::Timer;
use quorate_core::paxos::service::{Read, Request};
use quorate_machine::NodeId;

const ELECTION: Timer = Timer::Log(TimerKind::Election);

/// The events among which a step is chosen.
const PROPOSALS: usize = 2;

/// Bounds the search for enabled events.
const MAX_PICKS: usize = 400;

pub(super) fn propose(case: &Case, model: &Model, world: &World, random: &mut Random) -> Vec<Event> {
    if let Some(event) = forced(case, &model.config, world) {
        return vec![event];
    }

    let is_enabled = |event: &Event| matches!(model.again(world, event), Counterpart::Here(_));
    (0..MAX_PICKS)
        .filter_map(|_| pick(case, model, world, random))
        .filter(is_enabled)
        .take(PROPOSALS)
        .collect()
}

/// Whether [`propose`] can draw this event, which is enabled.
pub(super) fn allows(case: &Case, model: &Model, world: &World, event: &Event) -> bool {
    let config = &model.config;
    if let Some(forced) = forced(case, config, world) {
        return *event == forced;
    }

    match event {
        Event::Crash { node, .. } => {
            case.has(Fault::Crashes)
                || case.has(Fault::Upgrade)
                || world.ghost().reader.draining.contains(node)
        }
        Event::Wipe { node } => {
            case.incident.is_some_and(|incident| incident.first_victims(config, world).contains(node))
        }
        Event::Partition(_) | Event::LinkDown { .. } | Event::Heal => !case.has_twin(),
        Event::Deliver(sent) | Event::Duplicate(sent) | Event::Drop(sent) => {
            case.incident.is_none_or(|incident| !incident.holds_back(config, world, sent))
        }
        Event::Request { node, request, .. } if is_between_clusters(config, world) => {
            matches!(request, Request::Execute(_)) && idle_stranger(case, world) == Some(*node)
        }
        Event::Request { node, request, .. } => {
            is_running(world, *node) && (*request != Request::Drain || case.has(Fault::Drains))
        }
        _ => true,
    }
}

/// The step that must come next, if any.
fn forced(case: &Case, config: &Config, world: &World) -> Option<Event> {
    // The count of starts is synced first, so that no crash loses it.
    if let Some(node) = up(world).find(|node| world.node(*node).unsynced().contains(&Write::Start)) {
        return Some(Event::Sync { node });
    }
    case.incident?.sequel(config, world)
}

fn pick(case: &Case, model: &Model, world: &World, random: &mut Random) -> Option<Event> {
    let config = &model.config;
    match random.below(2_000) {
        0..6 if case.has(Fault::Crashes) || case.has(Fault::Upgrade) => steer::crash(world, None, random),
        // A drained replica is idle until it restarts.
        6..40 => steer::crash(world, Some(*world.ghost().reader.draining.iter().next()?), random),
        40..46 if !case.has_twin() => steer::links(model, world, random),
        46..62 => case.incident?.begin(config, world, random),
        // A second founding takes much of a run, so it begins early, and little else happens meanwhile.
        62..120 if case.loses_majority() && !world.ghost().reader.has_lost_majority => {
            case.incident?.begin(config, world, random).or_else(|| steer::restart(world, random))
        }
        62..120 => steer::restart(world, random),
        120..220 if is_between_clusters(config, world) => {
            stranger_request(case, model, world).or_else(|| steer::restart(world, random))
        }
        120..220 => request(case, model, world, random),
        220..420 => timer(world, random),
        420..720 => steer::sync(world, random),
        // A new disk needs several ticks to get a vote.
        720..800 if (0..case.voters).any(|node| awaits_a_vote(world, NodeId(node))) => {
            Some(Event::Timer { node: any(up(world), random)?, kind: Timer::Tick })
        }
        _ => message(case, config, world, random),
    }
}

/// The messages that an incident holds back are drawn again, or they would crowd out the others.
fn message(case: &Case, config: &Config, world: &World, random: &mut Random) -> Option<Event> {
    let Some(incident) = case.incident else { return steer::message(world, random) };
    let is_free = |sent: &Envelope| !incident.holds_back(config, world, sent);
    if !world.network().messages().iter().any(|sent| is_free(sent)) {
        return None;
    }

    (0..MAX_PICKS).filter_map(|_| steer::message(world, random)).find(|event| match event {
        Event::Deliver(sent) | Event::Duplicate(sent) | Event::Drop(sent) => is_free(sent),
        _ => true,
    })
}

/// An election timer fires seldom only at a replica that knows a leader.
fn timer(world: &World, random: &mut Random) -> Option<Event> {
    let node = any(up(world), random)?;
    let driver = world.node(node).driver()?;
    let kind = any(driver.armed().iter().copied(), random)?;

    let has_leader = driver.machine().member().server().replica().leader().is_some();
    (kind != ELECTION || !has_leader || random.below(4) == 0).then_some(Event::Timer { node, kind })
}

fn request(case: &Case, model: &Model, world: &World, random: &mut Random) -> Option<Event> {
    let request = match random.below(100) {
        0..3 if case.has(Fault::Drains) => Request::Drain,
        3..6 => Request::Status,
        6..16 => Request::Read(Read::View),
        16..45 => Request::Read(Read::Query(())),
        _ => mapping::command(world),
    };
    let running = up(world).filter(|node| is_running(world, *node));
    Some(Event::Request { node: any(running, random)?, id: model.asks(world).0, request })
}

/// Whether the node stands for a process. The runtime ends one that finds itself in another cluster.
fn is_running(world: &World, node: NodeId) -> bool {
    let has_started = world.machine(node).is_some_and(|replica| !replica.is_dormant());
    has_started && !world.ghost().reader.stopped.contains(&node)
}

fn stranger_request(case: &Case, model: &Model, world: &World) -> Option<Event> {
    let node = idle_stranger(case, world)?;
    Some(Event::Request { node, id: model.asks(world).0, request: mapping::command(world) })
}

/// The observer of a lost cluster, unless a request is waiting there.
fn idle_stranger(case: &Case, world: &World) -> Option<NodeId> {
    let node = NodeId(case.voters);
    let is_idle = is_running(world, node) && world.ghost().past.waiting_at(node).next().is_none();
    is_idle.then_some(node)
}
