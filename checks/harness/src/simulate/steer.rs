//! Building blocks for a [`pick`](crate::check::Sampling::pick) that steers random runs of a world. Each function proposes one
//! random event of a kind, or `None` if no such event is enabled.
//!
//! A protocol's `pick` adds its client requests, and chooses how often each kind is proposed.
//!
//! ```
//! use quorate::prelude::*;
//! use quorate::simulate::steer;
//!
#![doc = include_str!("../../snippets/tickets.rs")]
//!
//! let scope = World::of::<Tickets>(1).ghost::<Issued>().requests(vec![Take; 20]).slow_disk().crashes(3);
//! let world = scope.claim(|claims| {
//!     claims.always("unique", "no ticket is issued twice", |_, world| world.ghost().0.is_sorted_by(u8::lt));
//! });
//! // The disk syncs whenever it can. Otherwise a random enabled event is picked.
//! let runs = Sampling::new("tickets", "server", world, Form::serde()).seeds(0..20);
//! quorate::test::check(runs.pick(|_, world, random| steer::sync(world, random)));
//! ```

use super::Random;
use crate::world::{Checkable, Event, Ghost, Links, Partition, Scope, World};
use quorate_machine::NodeId;

/// One of `items`, each equally likely.
pub fn any<T>(items: impl Iterator<Item = T>, random: &mut Random) -> Option<T> {
    let mut items: Vec<T> = items.collect();
    if items.is_empty() { None } else { Some(items.swap_remove(random.below(items.len()))) }
}

/// The nodes that are up.
pub fn up<M: Checkable, G: Ghost<M>>(world: &World<M, G>) -> impl Iterator<Item = NodeId> {
    let nodes = (0..).map(NodeId).zip(world.nodes());
    nodes.filter(|(_, node)| node.driver().is_some()).map(|(id, _)| id)
}

/// Usually delivers a random message, and occasionally drops or duplicates it. A message that is blocked by a
/// partition or a failed link is eventually dropped.
pub fn message<M: Checkable, G: Ghost<M>>(world: &World<M, G>, random: &mut Random) -> Option<Event<M>> {
    let messages = world.network().messages();
    let message = messages.get(random.below(messages.len().max(1)))?.clone();
    let is_cut = world.is_cut(message.from, message.to);
    match random.below(32) {
        0..4 if is_cut => Some(Event::Drop(message)),
        _ if is_cut => None,
        0 => Some(Event::Drop(message)),
        1 => Some(Event::Duplicate(message)),
        _ => Some(Event::Deliver(message)),
    }
}

/// Fires a random armed timer. Timers of the kind `seldom`, such as the election timeout, fire a fifth as
/// often.
pub fn timer<M: Checkable, G: Ghost<M>>(
    world: &World<M, G>,
    seldom: M::TimerKind,
    random: &mut Random,
) -> Option<Event<M>> {
    let node = any(up(world), random)?;
    let kind = any(world.node(node).driver()?.armed().iter().copied(), random)?;
    (kind != seldom || random.below(5) == 0).then_some(Event::Timer { node, kind })
}

/// Syncs the disk of a random node that is up.
pub fn sync<M: Checkable, G: Ghost<M>>(world: &World<M, G>, random: &mut Random) -> Option<Event<M>> {
    any(up(world), random).map(|node| Event::Sync { node })
}

/// Crashes `node`, or a random node that is up. A random prefix of its unsynced writes survives.
pub fn crash<M: Checkable, G: Ghost<M>>(
    world: &World<M, G>,
    node: Option<NodeId>,
    random: &mut Random,
) -> Option<Event<M>> {
    let node = node.or_else(|| any(up(world), random))?;
    let keep = random.below(world.node(node).unsynced().len() + 1);
    Some(Event::Crash { node, keep })
}

/// Performs `event`, but crashes the acting node between two of the event's outputs.
pub fn crash_during<M: Checkable, G: Ghost<M>>(
    model: &Scope<M, G>,
    world: &World<M, G>,
    event: Event<M>,
    random: &mut Random,
) -> Option<Event<M>> {
    event.node()?;
    let unsynced = model.outputs(world, &event);
    let outputs = 1 + random.below(unsynced.len().checked_sub(1).filter(|outputs| *outputs > 0)?);
    let keep = random.below(unsynced[outputs] + 1);
    Some(Event::CrashDuring { event: Box::new(event), outputs, keep })
}

/// Restarts a random node that is down.
pub fn restart<M: Checkable, G: Ghost<M>>(world: &World<M, G>, random: &mut Random) -> Option<Event<M>> {
    let nodes = (0..).map(NodeId).zip(world.nodes());
    let down = nodes.filter(|(_, node)| node.driver().is_none()).map(|(id, _)| id);
    any(down, random).map(|node| Event::Restart { node })
}

/// Partitions the network, fails a link, or heals the network.
pub fn links<M: Checkable, G: Ghost<M>>(
    model: &Scope<M, G>,
    world: &World<M, G>,
    random: &mut Random,
) -> Option<Event<M>> {
    let replicas = model.replicas;
    let is_whole = world.split().is_none() && world.down().is_none();
    if !is_whole && random.below(2) == 0 {
        return Some(Event::Heal);
    }
    if world.split().is_none() && random.below(2) == 0 {
        return any(Partition::all(replicas), random).map(Event::Partition);
    }
    let works = |(from, to): &(NodeId, NodeId)| !world.down().is_down(*from, *to);
    let (from, to) = any(Links::all(replicas).filter(works), random)?;
    Some(Event::LinkDown { from, to })
}
