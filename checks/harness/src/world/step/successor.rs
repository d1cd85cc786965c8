//! Applies an event to a world: the step of a replica, and what its outputs do to the network and the history.
//!
//! * The *ghost* is the history that claims read. It is updated from a step's observations, `seen`.
//! * The *reduction* drops *dead* messages, whose delivery can never have an effect again.
//! * A *monotone* network keeps one copy of every message for redelivery. A *stream* is an ordered connection.
//! * The *interner* lets equal parts of worlds share an allocation, which `same` compares and a *serial* number
//!   identifies. It also caches operations on parts, under a key of such numbers.
//! * A *stutter* is a step that changes nothing. It is recognised by its unchanged allocations.

use super::preconditions::Spent;
use crate::world::cache::interner::Operation;
use crate::world::reduction::local::MessageStatus;
use crate::world::reduction::reducer::Reducer;
use crate::world::state::node::Transition;
use crate::world::{
    Checkable, Connections, Envelope, Event, Ghost, Links, Network, NetworkKind, Observation, Partition,
    Shared, World, WorldModel,
};
use quorate_spec::Spec;
use std::sync::Arc;

/// What an event consumes, and the step of a replica that it causes.
type Prepared<M> = (Spent<M>, Option<Arc<Transition<M>>>);

impl<M: Checkable, G: Ghost<M>> WorldModel<M, G> {
    /// The world after `event`; `None` if it violates the scope's custom bound. If the dead-message reduction
    /// is on, this also drops dead messages and checks the reduction's assumptions.
    pub(crate) fn after(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
        reduction: Option<Arc<Reducer<M>>>,
    ) -> Option<World<M, G>> {
        let (spent, step) = self.prepare(world, event)?;
        let mut next = world.clone();
        let mut dropped = self.apply(world, &mut next, event, spent, step.as_deref(), reduction.as_deref());

        // The bound does not apply to the first starts of the nodes.
        if self.scope().bound.is_some_and(|(_, within)| !within(&next)) && !world.is_starting() {
            self.excluded.note(self.kind(event));
            return None;
        }

        // These notes let the result name requests that no run sends, and effects that the scope does not model.
        if next.left.next_request != world.left.next_request {
            self.sent_requests.note(next.left.next_request);
            if let Event::Request { request, .. } = event.uninterrupted() {
                self.sent_variants.note(request);
            }
        }

        if let Some(step) = &step {
            self.out_of_scope.note(self.scope(), step.id, step, next.left.next_request);
        }

        if let Some(reduction) = &reduction {
            self.note_network_reads(world);
            if let Some(step) = &step {
                self.check_step(reduction, world, event, &next, step);
            }
            self.drop_dead(reduction, world, &mut next, &mut dropped);
            self.check_drops(world, event, &next, &dropped);
        }
        Some(next)
    }

    /// Records a failure if a claim, a bound or a client has read the network. Reading it is unsound while the
    /// reduction drops messages from it.
    pub(crate) fn note_network_reads(&self, world: &World<M, G>) {
        if world.network.was_read() {
            let problem =
                "a claim, a bound or a client reads the network, from which dead messages are dropped";
            self.reducing.fail(format!("{problem}: search the scope with `reduced: false`"));
        }
    }

    /// The world after `event`, ignoring the custom bound; `None` if it is not enabled, or changes nothing.
    pub(crate) fn outcome(&self, world: &World<M, G>, event: &Event<M>) -> Option<World<M, G>> {
        let (spent, step) = self.prepare(world, event)?;
        let mut next = world.clone();
        self.apply(world, &mut next, event, spent, step.as_deref(), None);
        Some(next)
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
        let is_free = || spent.network.is_none() && spent.connections.is_none() && spent.left == world.left;
        if step.as_ref().is_some_and(|step| step.idle && is_free()) {
            return None;
        }
        Some((spent, step))
    }

    /// Turns `next`, a copy of `world`, into the world after `event` has `spent` its budget and message, and caused `step`.
    /// With a reduction, messages that are already dead when they are sent are returned instead of entering the network.
    fn apply(
        &self,
        world: &World<M, G>,
        next: &mut World<M, G>,
        event: &Event<M>,
        spent: Spent<M>,
        step: Option<&Transition<M>>,
        reduction: Option<&Reducer<M>>,
    ) -> Vec<Shared<Envelope<M::Message>>> {
        let Spent { left, network, connections } = spent;
        let mut uses_network = network.is_some();
        let mut uses_connections = connections.is_some();
        next.left = left;
        if let Some(network) = network {
            next.network = network;
        }
        if uses_connections {
            next.connections = connections;
        }

        match event {
            Event::Partition(split) => next.split = *split,
            Event::LinkDown { from, to } => next.down = next.down.with(*from, *to),
            Event::Heal => {
                next.split = Partition::NONE;
                next.down = Links::NONE;
            }
            _ => {}
        }

        let mut dropped = Vec::new();
        if let Some(step) = step {
            let id = step.id;
            next.ghost = self.ghost_after(&world.ghost, step);

            // Keep the same allocation for an equal node, so that a stutter can be detected by pointer
            // comparison.
            let node = &mut next.nodes[usize::from(id.0)];
            let is_equal = match &self.steps {
                // Digests distinguish most nodes without a full comparison.
                Some(_) => node.digest() == step.node.digest() && *node == step.node,
                None => node.same(&step.node),
            };
            if !is_equal {
                *node = step.node.clone();
            }

            if self.send_on_network(next, step, reduction, &mut dropped) {
                uses_network = true;
            }
            if step.uses_connections {
                self.send_on_connections(next, step);
                uses_connections = true;
            }

            self.order_timers(world, next, step);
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
        dropped
    }

    /// Updates `next.clocks`, which tracks the timers that wait for shorter ones.
    #[inline]
    fn order_timers(&self, world: &World<M, G>, next: &mut World<M, G>, step: &Transition<M>) {
        let Some(clocks) = &world.clocks else { return };
        let id = step.id;
        let is_running =
            |id, kind| next.node(id).driver().is_some_and(|driver| driver.armed().contains(&kind));

        // The nodes whose timers may delay those that this step sets. The first timers of different nodes fire in any order.
        let blockers = if world.node(id).is_unstarted { id.0..id.0 + 1 } else { 0..self.scope().replicas };
        let clocks = clocks.after(id, &step.set, blockers, &is_running, &self.scope().outlasts);
        self.out_of_scope.note_clocks(self.scope(), &clocks, &next.left);
        next.clocks = Some(Shared::wrap(clocks, self.steps.is_some()));
    }

    /// Adds the messages of `step` that travel on no connection to the network. Returns whether the network was used.
    pub(crate) fn send_on_network(
        &self,
        next: &mut World<M, G>,
        step: &Transition<M>,
        reduction: Option<&Reducer<M>>,
        dropped: &mut Vec<Shared<Envelope<M::Message>>>,
    ) -> bool {
        let scope = self.scope();
        let is_monotone = scope.network == NetworkKind::Monotone;
        if step.sends.is_empty() && !scope.is_fifo() {
            return false;
        }

        let mut key = Operation::Send.on(&next.network);
        let mut added = Vec::new();

        for sent in &step.sends {
            if (step.uses_connections && scope.is_on_stream(&sent.message))
                || (is_monotone && next.network.has_allocation(sent))
            {
                continue;
            }

            if reduction.is_some_and(|reduction| self.status(reduction, next, sent) == MessageStatus::Dead) {
                if !next.network.contains(sent) {
                    dropped.push(sent.clone());
                }
            } else {
                key = key.and(sent.serial());
                added.push(sent);
            }
        }

        if added.is_empty() && !scope.is_fifo() {
            return false;
        }

        // The cache key must cover everything on which the new network depends.
        if scope.is_fifo() {
            key = key.and(step.outputs.serial());
        }
        // Copies of a message beyond the threshold become one entry, so that retries cannot pile up forever.
        let threshold = self.merging.threshold();
        if let Some(threshold) = threshold {
            key = key.and(threshold as u64);
        }

        let network: Shared<Network<M>> = self.interner.result(key).unwrap_or_else(|| {
            let mut network = Network::clone(&next.network);
            for sent in added {
                network.add(sent.clone(), scope.network);
            }

            if scope.is_fifo() {
                network.enqueue(scope, step.id, step);
            }
            if let Some(threshold) = threshold {
                network.merge_copies(threshold, &self.merging.was_read);
            }
            self.interner.computed(key, network)
        });

        // A monotone network may already have had equal messages in other allocations.
        if is_monotone && network.len() == next.network.len() {
            return false;
        }
        next.network = network;
        true
    }

    /// Enqueues the messages that `step` sends on connections, and cuts the node's connections if it crashes.
    fn send_on_connections(&self, next: &mut World<M, G>, step: &Transition<M>) {
        let Some(streams) = &self.scope().streams else { return };
        let Some(before) = &next.connections else { return };

        // The cache key must cover everything on which the new connections depend.
        let mut key = Operation::SendOnConnections.on(before).and(step.outputs.serial());
        for sent in &step.sends {
            key = key.and(next.is_up(sent.to));
        }

        let after = self.interner.result(key).unwrap_or_else(|| {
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
            self.interner.computed(key, after)
        });

        next.connections = Some(after);
    }

    /// The ghost after the observations of `step`. Returns the same allocation if the ghost did not change.
    fn ghost_after(&self, ghost: &Shared<G>, step: &Transition<M>) -> Shared<G> {
        if step.seen.is_empty() || size_of::<G>() == 0 {
            return ghost.clone();
        }

        // Two caches are tried: the step's own slot for one ghost, and then the interner.
        let is_cached = self.interner.is_active();
        if let Some((before, after)) = step.first_ghost.get()
            && is_cached
            && *before == ghost.serial()
        {
            return Shared::from_any(Arc::clone(after));
        }

        let key = Operation::Observe.on(ghost).and(step.outputs.serial());
        let after = self.interner.result(key).unwrap_or_else(|| {
            let mut next = G::clone(ghost);
            if let Some([before, after]) = &step.rollback {
                next.observe_rollback(step.id, before, after);
            }
            for seen in &step.seen {
                next.observe(step.id, seen);
            }

            if next == **ghost {
                self.interner.remember(key, ghost.clone())
            } else {
                self.interner.computed(key, next)
            }
        });

        if is_cached && step.first_ghost.get().is_none() {
            step.first_ghost.set((ghost.serial(), after.to_any())).ok();
        }
        after
    }
}
