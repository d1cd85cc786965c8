//! Applies an event to a world: the step of a replica, and what its outputs do to the network and the history.

use super::{
    Checkable, Connections, Envelope, Event, Ghost, Links, Network, NetworkKind, Observation, Partition,
    Shared, World, WorldModel, digest, interner::Operation, local::MessageStatus, node::Transition,
    pace::Pace, reducing::Reducer, remaining::Spent,
};
use quorate_machine::NodeId;
use quorate_spec::Spec;
use std::sync::Arc;

/// The result of an event.
pub(super) struct Outcome<M: Checkable, G: Ghost<M>> {
    pub(super) next: World<M, G>,
    step: Option<Arc<Transition<M>>>,
    /// The messages that the replica sent, but that were dropped at once because they can never have an effect.
    dropped: Vec<Shared<Envelope<M::Message>>>,
}

impl<M: Checkable, G: Ghost<M>> WorldModel<M, G> {
    /// The world after `event`; `None` if it violates the scope's custom bound. If the dead-message reduction
    /// is on, this also drops dead messages and checks the reduction's assumptions.
    pub(super) fn after(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
        reduction: Option<Arc<Reducer<M>>>,
    ) -> Option<World<M, G>> {
        let Outcome { mut next, step, mut dropped } = self.outcome(world, event, reduction.as_deref())?;
        if self.scope().bound.is_some_and(|(_, within)| !within(&next)) {
            self.excluded.note(self.kind(event));
            return None;
        }

        if next.left.next_request != world.left.next_request {
            self.sent_requests.note(next.left.next_request);
            let whole = if let Event::CrashDuring { event, .. } = event { event } else { event };
            if let Event::Request { request, .. } = whole {
                self.sent_variants.note(request);
            }
        }

        if let Some(step) = &step {
            self.out_of_scope.note(self.scope(), step.id, step, next.left.next_request);
        }
        if let Some(reduction) = &reduction {
            self.note_network_reads(world);
            if let Some(step) = &step {
                self.check_step(reduction, world, event, &next, (step.id, step));
            }
            self.drop_dead(reduction, world, &mut next, &mut dropped);
            self.check_drops(world, event, &next, &dropped);
        }
        Some(next)
    }

    /// Records a failure if a claim, a bound or a client has read the network. Reading it is unsound while the
    /// reduction drops messages from it.
    pub(super) fn note_network_reads(&self, world: &World<M, G>) {
        if world.network.was_read() {
            let looks =
                "a claim, a bound or a client reads the network, from which dead messages are dropped";
            self.reducing.fail(format!("{looks}: search the scope with `reduced: false`"));
        }
    }

    /// The outcome of `event`, ignoring the custom bound.
    #[inline]
    pub(super) fn outcome(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
        reduction: Option<&Reducer<M>>,
    ) -> Option<Outcome<M, G>> {
        if !self.possible(world, event) {
            return None;
        }

        let spent = self.spend(world, event)?;
        let step = self.transition(world, event);
        let mut dropped = Vec::new();
        let is_free = || spent.network.is_none() && spent.connections.is_none() && spent.left == world.left;
        if step.as_ref().is_some_and(|step| step.idle && is_free()) {
            return None;
        }

        let mut next = self.apply(world, spent, step.as_deref(), reduction, &mut dropped);
        match event {
            Event::Partition(split) => next.split = *split,
            Event::LinkDown { from, to } => next.down = next.down.with(*from, *to),
            Event::Heal => {
                next.split = Partition::NONE;
                next.down = Links::NONE;
            }
            _ => {}
        }
        Some(Outcome { next, step, dropped })
    }

    /// The world after an event has `spent` its budget and message, and caused `step`. With a reduction, messages that
    /// are already dead when they are sent go to `dropped` instead of the network.
    fn apply(
        &self,
        world: &World<M, G>,
        spent: Spent<M>,
        step: Option<&Transition<M>>,
        reduction: Option<&Reducer<M>>,
        dropped: &mut Vec<Shared<Envelope<M::Message>>>,
    ) -> World<M, G> {
        let Spent { left, network, connections } = spent;
        let mut uses_network = network.is_some();
        let mut uses_connections = connections.is_some();
        let mut next = World {
            nodes: world.nodes.clone(),
            network: network.unwrap_or_else(|| world.network.clone()),
            connections: connections.or_else(|| world.connections.clone()),
            clocks: world.clocks.clone(),
            ghost: step.map_or_else(|| world.ghost.clone(), |step| self.remember(&world.ghost, step)),
            left,
            ..*world
        };

        if let Some(step) = step {
            let id = step.id;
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
            uses_network |= self.send(&mut next, step, uses_network, reduction, dropped);
            uses_connections |= self.carry(&mut next, step);
            if let Some(clocks) = &world.clocks {
                let runs =
                    |id, kind| next.node(id).driver().is_some_and(|driver| driver.armed().contains(&kind));
                let clocks =
                    clocks.after((id, &step.set), 0..self.scope().replicas, &runs, &self.scope().outlasts);
                self.out_of_scope.note_clocks(self.scope(), &clocks, &left);
                next.clocks = Some(Shared::wrap(clocks, self.steps.is_some()));
            }
        }

        // A step that receives or sends is no stutter, even if interning leads back to the same allocation.
        if uses_network && next.network.same(&world.network) && next.left == world.left {
            next.network = Shared::new(Network::clone(&world.network));
        }

        if let (true, Some(before), Some(after)) =
            (uses_connections, &world.connections, &mut next.connections)
            && before.same(after)
        {
            *after = Shared::new(Connections::clone(before));
        }
        next
    }

    /// Adds the messages of `step` that travel on no connection to the network. Returns whether the network was used.
    fn send(
        &self,
        next: &mut World<M, G>,
        step: &Transition<M>,
        has_received: bool,
        reduction: Option<&Reducer<M>>,
        dropped: &mut Vec<Shared<Envelope<M::Message>>>,
    ) -> bool {
        let scope = self.scope();
        let mut key = Operation::Send.on(&next.network);
        let mut added = Vec::new();
        let is_monotone = scope.network == NetworkKind::Monotone;

        for sent in &step.sends {
            if scope.is_on_stream(&sent.message) || (is_monotone && next.network.contains(sent)) {
                continue;
            }

            if reduction.is_some_and(|reduction| self.status(reduction, next, sent) == MessageStatus::Dead) {
                dropped.push(sent.clone());
            } else {
                key = key.and(sent.serial());
                added.push(sent);
            }
        }

        let merges = scope.merges_messages();
        if added.is_empty() && !scope.is_fifo() && !(merges && has_received) {
            return false;
        }

        if scope.is_fifo() {
            key = key.and(step.outputs.serial());
        }
        if merges {
            key = key.and(digest(&(next.split, next.down)));
        }

        next.network = self.interner.result(key).unwrap_or_else(|| {
            let mut network = Network::clone(&next.network);
            for sent in added {
                network.add(sent.clone(), scope.network);
            }

            if scope.is_fifo() {
                network.enqueue(scope, step.id, step);
            }
            if merges {
                // An idle timer waits for all messages, except those that cannot arrive.
                let may_pile_up = scope.has_pace(Pace::Retry);
                network.merge_copies(&|from, to| may_pile_up || next.is_cut(from, to));
            }
            self.interner.computed(key, network)
        });
        true
    }

    /// Enqueues the messages that `step` sends on connections, and cuts the node's connections if it crashes. Returns
    /// whether it did either.
    fn carry(&self, next: &mut World<M, G>, step: &Transition<M>) -> bool {
        let (Some(streams), Some(before)) = (&self.scope().streams, &next.connections) else { return false };
        let is_up = |to: NodeId| next.nodes.get(usize::from(to.0)).is_some_and(|to| to.driver().is_some());
        let mut key = Operation::Carry.on(before).and(step.outputs.serial());
        let mut is_used = false;

        for seen in &step.seen {
            match seen {
                Observation::Crashed => is_used = true,
                Observation::Sent { to, message } if self.scope().is_on_stream(message) => {
                    (key, is_used) = (key.and(is_up(*to)), true)
                }
                _ => {}
            }
        }

        if !is_used {
            return false;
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
                    after.send(sent, is_up(*to), *streams);
                }
            }
            self.interner.computed(key, after)
        });
        next.connections = Some(after);
        true
    }

    /// The ghost after the observations of `step`. Returns the same allocation if the ghost did not change.
    fn remember(&self, ghost: &Shared<G>, step: &Transition<M>) -> Shared<G> {
        if step.seen.is_empty() || size_of::<G>() == 0 {
            return ghost.clone();
        }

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
