//! The clocks that machines read, and the steps in which they advance.
//!
//! Such a step is a *tick*. Its *target* is the node whose clock advances, or `None` if all advance together. The *drift*
//! is the number of ticks by which a clock may lead the slowest.

use super::Clock;
use crate::world::cache::interner::Part;
use crate::world::{Checkable, Ghost, Scope, World};
use quorate_machine::{Machine, NodeId};
use quorate_spec::Kind;
use std::time::Duration;

pub(in crate::world) const TICK: Kind = Kind("tick");

impl<M: Machine, G> World<M, G> {
    /// What the clock of the node `id` reads.
    ///
    /// # Panics
    /// If the scope has no [clock](crate::world::Scope::clock), or no such node.
    pub fn now(&self, id: NodeId) -> Duration {
        self.node(id).inputs.now().expect("the scope has no clock: add `.clock(…)`")
    }
}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// The `node` of each tick that the scope has.
    pub(super) fn tick_targets(&self) -> Vec<Option<NodeId>> {
        match self.settings.clock {
            None => Vec::new(),
            Some(Clock { drift: 0, .. }) => vec![None],
            Some(_) => self.ids().map(Some).collect(),
        }
    }

    /// The nodes whose clocks a tick advances.
    pub(crate) fn ticking(&self, target: Option<NodeId>) -> impl Iterator<Item = NodeId> {
        self.ids().filter(move |id| target.is_none_or(|target| target == *id))
    }

    /// Whether a tick would keep the clocks within their drift.
    pub(super) fn is_within_drift(&self, world: &World<M, G>, target: Option<NodeId>) -> bool {
        let Some(clock) = self.settings.clock else { return true };
        let Some(id) = target else { return true };
        let own = world.node(id).inputs.ticks();
        world.nodes.iter().all(|other| own.saturating_sub(other.inputs.ticks()) < clock.drift)
    }

    pub(super) fn may_tick(&self, world: &World<M, G>, target: Option<NodeId>) -> bool {
        let has_ticks =
            |id| self.settings.clock.is_some_and(|clock| world.node(id).inputs.ticks() < clock.ticks);
        !world.is_starting() && self.ticking(target).all(has_ticks) && self.is_within_drift(world, target)
    }

    /// The world after a tick; `None` if the tick is not enabled, or breaks the scope's custom bound.
    pub(super) fn after_tick(&self, world: &World<M, G>, target: Option<NodeId>) -> Option<World<M, G>> {
        if !self.tick_targets().contains(&target) || !self.may_tick(world, target) {
            return None;
        }

        self.watch_ignored_messages(world);

        let mut next = world.clone();
        let mut ghost = G::clone(&world.ghost);
        let mut follower = world.follower.as_deref().cloned();
        for id in self.ticking(target) {
            next.nodes[usize::from(id.0)] = self.edited(world.node(id), &|inputs| inputs.ticks += 1);
            ghost.observe_tick(id, next.now(id));
            if let Some(follower) = &mut follower {
                follower.observe_tick(id, next.now(id));
            }
        }
        next.ghost = self.cache.interner.share(Part::Ghost, ghost);
        next.follower = follower.map(|follower| self.cache.interner.share(Part::Ghost, follower));
        self.within_bound(next, TICK)
    }
}
