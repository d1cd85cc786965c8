//! Applies an event to a world: the step of a replica, and what its outputs do to the network and the history.
//!
//! * The *ghost* is the history that claims read. It is updated from a step's observations, `seen`.
//! * The *reduction* drops *dead* messages, whose delivery can never have an effect again.
//! * A *monotone* network keeps one copy of every message for redelivery. A *stream* is an ordered connection.
//! * The *interner* lets equal parts of worlds share an allocation, which `same` compares and a *serial* number
//!   identifies. It also caches operations on parts, under a key of such numbers.
//! * A *stutter* is a step that changes nothing. It is recognised by its unchanged allocations.

use super::network_change::Change;
use super::preconditions::Spent;
use crate::world::cache::interner::{Operation, Part};
use crate::world::reduction::reducer::Reducer;
use crate::world::state::node::Transition;
use crate::world::state::outage::Outage;
use crate::world::{Checkable, Connections, Event, Ghost, Network, Node, Observation, Scope, Shared, World};
use quorate_machine::NodeId;
use quorate_spec::Spec;
use std::sync::Arc;

/// What an event consumes, and the step of a replica that it causes.
type Prepared<M> = (Spent<M>, Option<Arc<Transition<M>>>);

/// The world after an event, and the step of a replica that the event has caused.
type Applied<M, G> = (World<M, G>, Option<Arc<Transition<M>>>);

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// The world after `event`; `None` if it violates the scope's custom bound. If the dead-message reduction
    /// is on, this also drops dead messages and checks the reduction's assumptions.
    pub(crate) fn after(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
        reduction: Option<Arc<Reducer<M>>>,
    ) -> Option<World<M, G>> {
        let (spent, step) = self.prepare(world, event)?;
        let step = step.as_deref();
        let mut change = self.change(world, &spent, step);
        if let Some(reduction) = &reduction {
            self.note_dead(reduction, world, spent.left.crashes, &mut change);
        }
        let next = self.apply(world, event, &spent, step, &change);
        for dropped in change.dropped() {
            for envelope in dropped {
                self.check_drop(world, event, &next, envelope);
            }
        }

        // The bound does not apply to the first starts of the nodes.
        if !self.is_within_bound(&next) && !world.is_starting() {
            self.cache.excluded.note(self.kind(event));
            return None;
        }

        self.note_coverage(world, event, step, next.left.next_request);
        if let Some(reduction) = &reduction {
            if let Some(step) = step {
                self.check_step(reduction, world, event, &next, step);
            }
            self.note_unforeseen(reduction, &next, &change.unforeseen);
        }
        Some(next)
    }

    /// Lets the result name requests that no run sends, timers that never fire, and effects that the scope does not model. `requests` is the number
    /// of requests sent after `event`.
    #[inline]
    pub(crate) fn note_coverage(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
        step: Option<&Transition<M>>,
        requests: u16,
    ) {
        if requests != world.left.next_request {
            self.cache.sent_requests.note(requests);
            if let Event::Request { request, .. } = event.uninterrupted() {
                self.cache.sent_variants.note(request);
            }
        }

        if let Some(budget) = self.first_firing(event) {
            self.cache.fired_timers.note(budget);
        }

        if let Some(step) = step.filter(|step| step.has_news()) {
            self.cache.out_of_scope.note(self, step.id, step, requests);
        }
    }

    /// The budget that `event` draws on, if it is the first firing of a timer with that budget.
    #[inline]
    pub(crate) fn first_firing(&self, event: &Event<M>) -> Option<usize> {
        let Event::Timer { node, kind } = event.uninterrupted() else { return None };
        self.timer_budget(*node, *kind).filter(|budget| !self.cache.fired_timers.has_fired(*budget))
    }

    #[inline]
    fn change<'a>(
        &self,
        world: &'a World<M, G>,
        spent: &'a Spent<M>,
        step: Option<&'a Transition<M>>,
    ) -> Change<'a, M> {
        let mut change = Change::new(spent.network.as_ref().unwrap_or(&world.network), spent.taken, step);
        self.note_sends(&mut change);
        change
    }

    /// The world after `event`, ignoring the custom bound; `None` if it is not enabled, or changes nothing.
    pub(crate) fn outcome(&self, world: &World<M, G>, event: &Event<M>) -> Option<World<M, G>> {
        self.outcome_with_step(world, event).map(|(next, _)| next)
    }

    /// Like [`Scope::outcome`], with the step of the replica that handles `event`.
    pub(crate) fn outcome_with_step(&self, world: &World<M, G>, event: &Event<M>) -> Option<Applied<M, G>> {
        let (spent, step) = self.prepare(world, event)?;
        let next =
            self.apply(world, event, &spent, step.as_deref(), &self.change(world, &spent, step.as_deref()));
        Some((next, step))
    }

    /// `None` if `event` is not enabled, or changes nothing.
    #[inline(always)]
    fn prepare(&self, world: &World<M, G>, event: &Event<M>) -> Option<Prepared<M>> {
        if !self.possible(world, event) {
            return None;
        }

        let spent = self.spend(world, event)?;
        let step = self.transition(world, event);

        // An event that has no effect and consumes nothing is not a step.
        let keeps_network = spent.network.is_none() && spent.taken.is_none();
        let is_free = || keeps_network && spent.connections.is_none() && spent.left == world.left;
        if step.as_ref().is_some_and(|step| step.idle && step.input.is_none() && is_free()) {
            return None;
        }
        Some((spent, step))
    }

    /// The world after `event` has `spent` its budget and message, and caused `step` and `change`.
    fn apply(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
        spent: &Spent<M>,
        step: Option<&Transition<M>>,
        change: &Change<'_, M>,
    ) -> World<M, G> {
        let network = self.changed_network(world, change).or_else(|| spent.network.clone());
        let uses_network = network.is_some();
        let mut uses_connections = spent.connections.is_some();

        // An equal node keeps its allocation, so that a stutter can be detected by pointer comparison.
        let node_after = |(id, node): (NodeId, &Shared<Node<M>>)| match step {
            Some(step) if step.id == id && (self.cache.steps.is_none() || !node.equals(&step.node)) => {
                step.node.clone()
            }
            _ => node.clone(),
        };
        let mut next = World {
            nodes: self.ids().zip(&world.nodes).map(node_after).collect(),
            network: network.unwrap_or_else(|| world.network.clone()),
            connections: spent.connections.clone().or_else(|| world.connections.clone()),
            clocks: world.clocks.clone(),
            left: spent.left.clone(),
            ghost: self.ghost_after(&world.ghost, step),
            follower: world.follower.as_ref().map(|follower| self.ghost_after(follower, step)),
            outage: self.outage_after(world, event),
        };

        if let Some(step) = step {
            if step.uses_connections {
                self.send_on_connections(&mut next, step);
                uses_connections = true;
            }

            self.order_timers(world, &mut next, step);
        }

        // A step that receives or sends is no stutter, even if interning leads back to the same allocation.
        if uses_network && next.network.same(&world.network) && next.left == world.left {
            next.network = Shared::new(Network::clone(&world.network));
        }

        if uses_connections
            && let (Some(before), Some(after)) = (&world.connections, &mut next.connections)
            && before.same(after)
        {
            *after = Shared::new(Connections::clone(before));
        }
        next
    }

    #[inline]
    fn outage_after(&self, world: &World<M, G>, event: &Event<M>) -> Option<Shared<Outage>> {
        let outage = match event {
            Event::Partition(split) => Outage { split: *split, down: world.down() },
            Event::LinkDown { from, to } => {
                Outage { split: world.split(), down: world.down().with(*from, *to) }
            }
            Event::Heal => return None,
            _ => return world.outage.clone(),
        };
        Some(self.cache.interner.share(Part::Outage, outage))
    }

    /// Updates `next.clocks`, which tracks the timers that wait for shorter ones.
    #[inline]
    fn order_timers(&self, world: &World<M, G>, next: &mut World<M, G>, step: &Transition<M>) {
        let Some(clocks) = &world.clocks else { return };
        let id = step.id;
        let is_running =
            |id, kind| next.node(id).driver().is_some_and(|driver| driver.armed().contains(&kind));

        // The nodes whose timers may delay those that this step sets. The first timers of different nodes fire in any order.
        let blockers = if world.node(id).is_unstarted { id.0..id.0 + 1 } else { 0..self.replicas };
        let clocks = clocks.after(id, &step.set, blockers, &is_running, &self.outlasts);
        self.cache.out_of_scope.note_clocks(self, &clocks, &next.left);
        next.clocks = Some(Shared::wrap(clocks, self.cache.steps.is_some()));
    }

    /// Enqueues the messages that `step` sends on connections, and cuts the node's connections if it crashes.
    fn send_on_connections(&self, next: &mut World<M, G>, step: &Transition<M>) {
        let Some(streams) = &self.streams else { return };
        let Some(before) = &next.connections else { return };

        // The cache key must cover everything on which the new connections depend.
        let mut key = Operation::SendOnConnections.on(before).and(step.outputs.serial());
        for sent in &step.sends {
            key = key.and(next.is_up(sent.to));
        }

        let after = self.cache.interner.result(key).unwrap_or_else(|| {
            let mut after = Connections::clone(before);
            let mut sends = step.sends.iter();
            for seen in &step.seen {
                if let Observation::Crashed = seen {
                    after.crashed(step.id, *streams);
                } else if let Observation::Sent { to, .. } = seen
                    && let Some(sent) = sends.next()
                {
                    after.send(sent, next.is_up(*to), *streams);
                }
            }
            self.cache.interner.computed(key, after)
        });

        next.connections = Some(after);
    }

    /// The ghost after the observations of `step`. Returns the same allocation if the ghost did not change.
    pub(super) fn ghost_after<H: Ghost<M>>(
        &self,
        ghost: &Shared<H>,
        step: Option<&Transition<M>>,
    ) -> Shared<H> {
        let Some(step) = step.filter(|step| step.is_observed() && size_of::<H>() > 0) else {
            return ghost.clone();
        };

        let after = self.cached_ghost(ghost, step).unwrap_or_else(|| {
            let key = Operation::Observe.on(ghost).and(step.outputs.serial());
            let mut next = H::clone(ghost);
            if let Some([before, after]) = &step.rollback {
                next.observe_rollback(step.id, before, after);
            }
            if let Some(input) = &step.input {
                next.observe_input(step.id, input);
            }
            for seen in &step.seen {
                next.observe(step.id, seen);
            }

            if next == **ghost {
                self.cache.interner.remember(key, ghost.clone())
            } else {
                self.cache.interner.computed(key, next)
            }
        });

        if self.cache.interner.is_active() && step.first_ghost.get().is_none() {
            step.first_ghost.set((ghost.serial(), after.to_any())).ok();
        }
        after
    }

    /// Tries two caches: the step's own slot for one ghost, and then the interner.
    pub(crate) fn cached_ghost<H: Ghost<M>>(
        &self,
        ghost: &Shared<H>,
        step: &Transition<M>,
    ) -> Option<Shared<H>> {
        match step.first_ghost.get() {
            Some((before, after)) if *before == ghost.serial() && self.cache.interner.is_active() => {
                Some(Shared::from_any(Arc::clone(after)))
            }
            _ => self.cache.interner.result(Operation::Observe.on(ghost).and(step.outputs.serial())),
        }
    }
}
