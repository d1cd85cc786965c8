//! The cache of replica steps.
//!
//! A machine is deterministic, so a step is a function of the replica's state and the input. A search meets the same
//! pair in many global states, and computes it once. A sample of the hits is computed again.
//!
//! A delivery is *idle*, or *ignored*, if it has no effect. A *stage* is a performed step whose result is not yet packed
//! into a transition. `repeats` collects steps that are run again after the search, as a further test of determinism.
//! Crashes are *foretold* if the scope assigns them to replicas in advance.

use super::node_input::step_of;
use super::node_step;
use crate::world::model::recorded_steps::Recorded;
use crate::world::state::node::{CrashPoint, Node, Step, Transition, Writes};
use crate::world::{
    Checkable, Envelope, Event, Ghost, Memo, Observation, Persistence, Scope, Shared, World, digest, mix,
};
use quorate_machine::NodeId;
use std::sync::Arc;

/// The key of a delivery, from the cached digests of the node and the message.
#[inline]
fn delivery_key(node: u128, envelope: u128, writes: Writes) -> u128 {
    mix(node, envelope ^ u128::from(writes.now == Persistence::Atomic))
}

#[inline]
fn key_of<M: Checkable>(
    id: NodeId,
    node: &Shared<Node<M>>,
    step: &Step<M>,
    writes: Writes,
    crash_point: Option<CrashPoint>,
) -> u128 {
    match (step, crash_point) {
        (Step::Message(envelope), None) => delivery_key(node.digest(), envelope.digest(), writes),
        _ => digest(&(id, node, step, writes, crash_point)),
    }
}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// The key of the replica's step in `event`; `None` if no replica handles the event.
    #[inline]
    pub(crate) fn step_key(&self, world: &World<M, G>, event: &Event<M>) -> Option<u128> {
        let id = event.node()?;
        let node = world.nodes.get(usize::from(id.0))?;
        let writes = self.writes(world.left.crashes.of(id));
        if let Event::Deliver(envelope) = event {
            return Some(delivery_key(node.digest(), envelope.digest(), writes));
        }

        let (_, step, crash_point) = step_of(self, world, event)?;
        Some(key_of(id, node, &step, writes, crash_point))
    }

    /// The result of the replica's step in `event`; `None` if no replica handles the event.
    pub(crate) fn transition(&self, world: &World<M, G>, event: &Event<M>) -> Option<Arc<Transition<M>>> {
        let (id, step, crash_point) = step_of(self, world, event)?;
        let node = world.nodes.get(usize::from(id.0))?;
        let writes = self.writes(world.left.crashes.of(id));
        Some(self.local_transition(id, node, &step, writes, crash_point))
    }

    /// When the writes of a replica become durable, given that it may crash `crashes` more times. Writes are
    /// atomic if no crash could lose them.
    #[inline]
    pub(crate) fn writes(&self, crashes: u8) -> Writes {
        let persistence = |crashes: u8| {
            if self.foretold && crashes == 0 { Persistence::Atomic } else { self.write_mode() }
        };
        Writes { now: persistence(crashes), after_crash: persistence(crashes.saturating_sub(1)) }
    }

    /// Performs `step` on `node`, or looks its result up in the cache.
    pub(crate) fn local_transition(
        &self,
        id: NodeId,
        node: &Shared<Node<M>>,
        step: &Step<M>,
        writes: Writes,
        crash_point: Option<CrashPoint>,
    ) -> Arc<Transition<M>> {
        let compute = || {
            node_step::perform(self, &self.cache.interner, id, Node::clone(node), step, writes, crash_point)
                .finish(node)
        };
        let Some(steps) = &self.cache.steps else { return Arc::new(compute()) };

        let key = key_of(id, node, step, writes, crash_point);
        let Some(transition) = steps.get(key) else {
            let transition = steps.keep(key, compute());
            self.cache.repeats.record(key, &|| {
                let result = Some(Arc::clone(&transition));
                Recorded { id, node: node.clone(), step: step.clone(), writes, crash_point, result }
            });
            if let Step::Request { id, request } = step
                && self.clients.is_some()
                && self.may_omit_deliveries()
                && self.cache.interner.is_active()
            {
                self.cache.reducing.trial().requests.insert(digest(step), (*id, request.clone()));
            }
            return transition;
        };

        if let Step::Request { request, .. } = step {
            self.compare_requests(&transition, request);
        }

        // A sample of the hits is recomputed, to detect a nondeterministic machine.
        if self.cache.reducing.is_sampled(key) {
            self.cache.reducing.compare(&transition, &compute(), step);
        }
        transition
    }

    /// Notes a collision unless the `cached` step belongs to `request`. Requests are not interned.
    pub(super) fn compare_requests(&self, cached: &Transition<M>, request: &M::Request) {
        if let Some(Observation::Requested { request: known, .. }) = cached.seen.first()
            && known != request
        {
            self.cache.interner.note_collision([known, request]);
        }
    }

    /// Like [`Scope::idle_delivery`], for the messages of one world in turn. `spare` is the copy of a receiver that
    /// the last delivery left unchanged, which saves the next one a clone.
    #[inline]
    pub(crate) fn is_ignored(
        &self,
        world: &World<M, G>,
        envelope: &Shared<Envelope<M::Message>>,
        spare: &mut Option<(NodeId, Node<M>)>,
    ) -> bool {
        let id = envelope.to;
        let Some(node) = world.nodes.get(usize::from(id.0)) else { return true };
        // A node's record of ignored messages covers only interned ones, whose serial numbers are
        // dense.
        let steps = match &self.cache.steps {
            Some(steps) if envelope.is_numbered_densely() => steps,
            _ => return self.idle_delivery(world, envelope),
        };

        let writes = self.writes(world.left.crashes.of(id));
        let key = delivery_key(node.digest(), envelope.digest(), writes);
        // The answer also depends on the model, and on whether writes are atomic.
        let context = self.cache.serial * 2 + u64::from(writes.now == Persistence::Atomic);
        let known = node.ignored.get(context, envelope.serial());
        if let Some(is_idle) = known
            && !self.cache.reducing.is_sampled(key)
        {
            return is_idle;
        }

        let is_idle = self.try_delivery(steps, node, envelope, writes, spare);
        match known {
            None => node.ignored.set(context, envelope.serial(), is_idle),
            Some(was_idle) if was_idle != is_idle => {
                self.cache.reducing.fail_determinism(&Step::Message(envelope.clone()))
            }
            Some(_) => {}
        }
        is_idle
    }

    /// Performs a delivery, and returns whether it had no effect. Its large stack frame would slow down every cache hit.
    #[inline(never)]
    fn try_delivery(
        &self,
        steps: &Memo<Transition<M>>,
        node: &Shared<Node<M>>,
        envelope: &Shared<Envelope<M::Message>>,
        writes: Writes,
        spare: &mut Option<(NodeId, Node<M>)>,
    ) -> bool {
        let id = envelope.to;
        let key = delivery_key(node.digest(), envelope.digest(), writes);
        let step = Step::Message(envelope.clone());
        let copy = match spare.take() {
            Some((owner, copy)) if owner == id => copy,
            _ => Node::clone(node),
        };
        let stage = node_step::perform(self, &self.cache.interner, id, copy, &step, writes, None);
        let is_idle = stage.is_idle(node);

        // A random run takes only one of the deliveries with an effect, so it would not use their results.
        if !is_idle && !self.cache.interner.is_active() {
            return false;
        }

        // A delivery with an effect is about to be taken, so its result goes into the step cache.
        let result = if is_idle {
            *spare = Some((id, stage.node));
            None
        } else if let Some(cached) = steps.get(key) {
            self.cache.reducing.compare(&cached, &stage.finish(node), &step);
            Some(cached)
        } else {
            Some(steps.keep(key, stage.finish(node)))
        };
        self.cache.repeats.record(key, &|| {
            let result = result.clone();
            Recorded { id, node: node.clone(), step: step.clone(), writes, crash_point: None, result }
        });
        is_idle
    }

    /// Identifies the history that a mapping reads in `world` together with the outputs of `event`; `None` unless both are interned.
    pub(crate) fn observed(&self, world: &World<M, G>, event: &Event<M>) -> Option<u128> {
        if !self.cache.interner.is_active() {
            return None;
        }

        // `u64::MAX` stands for an event that no replica handles.
        let outputs = self.transition(world, event).map_or(u64::MAX, |step| step.outputs.serial());
        let history = world.follower.as_ref().map_or(world.ghost.serial(), Shared::serial);
        Some((u128::from(history) << 64) | u128::from(outputs))
    }
}
