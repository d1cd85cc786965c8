//! The world as a model: which events are enabled, and what each does.

use super::{
    Checkable, Connections, Event, Ghost, Links, Memo, Network, NetworkKind, Observation, Partition,
    Persistence, Scope, Shared, World,
    acting::step_of,
    digest,
    excluded::ExcludedKinds,
    local::{MAX_STEPS, MessageStatus},
    network::Envelope,
    node::{self, Cut, Node, Step, Transition, Writes},
    orbits::Orbits,
    out_of_scope::OutOfScope,
    pace::Pace,
    reducing::{Reducer, Reducing},
    remaining::Spent,
    sent_requests::SentRequests,
    variants::SentVariants,
};
use crate::{guard::quietly, stated};
use quorate_machine::NodeId;
use quorate_spec::{Claim, Claims, Kind, Spec};
use stateright::Model;
use std::{
    fmt,
    sync::{Arc, OnceLock},
};

/// An odd multiplier that scrambles one of two digests before they are combined.
const MIX: u128 = 0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835;

/// The model of a world: machines of type `M` in a [`Scope`], with the ghost history `G`.
#[must_use = "nothing is checked until the world is searched, as by `quorate::test::complete`"]
pub struct WorldModel<M: Checkable, G: Ghost<M> = ()> {
    scope: Scope<M, G>,
    pub(super) claims: Vec<fn(&mut Claims<Self>)>,
    /// The cache of replica steps; `None` for random runs, which rarely repeat a step.
    pub(super) steps: Option<Memo<Transition<M>>>,
    pub(super) reducing: Reducing<M>,
    pub(super) orbits: Orbits,
    pub(super) sent_requests: SentRequests,
    pub(super) sent_variants: SentVariants,
    pub(super) excluded: ExcludedKinds,
    pub(super) out_of_scope: OutOfScope<M>,
    /// The number of local steps after which the local graph is truncated.
    pub(super) max_local_steps: usize,
    pub(super) own_claims: OnceLock<Vec<Claim<Self>>>,
    /// The kinds of event of which no fairness is assumed.
    pub(super) unfair: Vec<Kind>,
}

impl<M: Checkable, G: Ghost<M>> fmt::Debug for WorldModel<M, G> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "WorldModel({})", self.scope)
    }
}

impl<M: Checkable, G: Ghost<M>> WorldModel<M, G> {
    /// A world for `scope`, without claims.
    pub fn new(scope: Scope<M, G>) -> Self {
        WorldModel {
            scope,
            claims: Vec::new(),
            steps: Some(Memo::default()),
            reducing: Reducing::default(),
            orbits: Orbits::default(),
            sent_requests: SentRequests::default(),
            sent_variants: SentVariants::default(),
            excluded: ExcludedKinds::default(),
            out_of_scope: OutOfScope::default(),
            max_local_steps: MAX_STEPS,
            own_claims: OnceLock::new(),
            unfair: Vec::new(),
        }
    }

    /// Disables the step cache. Use this for random runs: they rarely repeat a pair of state and input, so
    /// the cache would only fill the memory.
    pub fn forgetting(mut self) -> Self {
        self.steps = None;
        self
    }

    /// Adds claims about the world. A liveness claim turns off the reduction of dead messages.
    pub fn claim(mut self, claims: fn(&mut Claims<Self>)) -> Self {
        self.claims.push(claims);
        // A panic is ignored here; it occurs again when a check lists the claims, and is reported there.
        if self.scope.is_reduced() && quietly(|| stated::has_liveness(&self)) == Ok(true) {
            self.scope.reduced = false;
        }
        self
    }

    /// The bounds of the world.
    pub fn scope(&self) -> &Scope<M, G> {
        &self.scope
    }

    /// Frees the step cache. Steps are recomputed when they are needed.
    pub fn forget(&self) {
        self.steps.iter().for_each(Memo::clear);
        self.orbits.digests.clear();
    }

    /// The observations of `event` in `world`, in order; empty if the event is not enabled.
    pub fn observations(&self, world: &World<M, G>, event: &Event<M>) -> Vec<Observation<M>> {
        match self.transition(world, event) {
            Some(transition) => transition.seen.clone(),
            None => Vec::new(),
        }
    }

    /// Calls `with` with the observations of `event` in `world`, in order. Does not call it if the event is
    /// not enabled.
    pub(crate) fn with_observations(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
        with: impl FnOnce(&[Observation<M>]),
    ) {
        if let Some(transition) = self.transition(world, event) {
            with(&transition.seen);
        }
    }

    /// The replicas' ids.
    pub fn ids(&self) -> impl Iterator<Item = NodeId> + use<M, G> {
        (0..self.scope.replicas).map(NodeId)
    }

    /// Whether delivering `envelope` leaves its receiver unchanged and produces no observation.
    pub fn idle_delivery(&self, world: &World<M, G>, envelope: &Shared<Envelope<M::Message>>) -> bool {
        let event = Event::Deliver(envelope.clone());
        self.transition(world, &event).is_none_or(|transition| transition.idle)
    }

    pub(super) fn transition(&self, world: &World<M, G>, event: &Event<M>) -> Option<Arc<Transition<M>>> {
        let (id, step, cut) = step_of(&self.scope, world, event)?;
        let node = world.nodes.get(usize::from(id.0))?;
        Some(self.local(id, node, &step, self.writes(world.left.crashes.of(id)), cut))
    }

    /// When the writes of a replica become durable, given that it may crash `crashes` more times. Writes are
    /// atomic if no crash could lose them.
    pub(super) fn writes(&self, crashes: u8) -> Writes {
        let persistence = |crashes: u8| {
            if self.scope.foretold && crashes == 0 { Persistence::Atomic } else { self.scope.persistence }
        };
        Writes { now: persistence(crashes), after_crash: persistence(crashes.saturating_sub(1)) }
    }

    pub(super) fn local(
        &self,
        id: NodeId,
        node: &Shared<Node<M>>,
        step: &Step<M>,
        writes: Writes,
        cut: Option<Cut>,
    ) -> Arc<Transition<M>> {
        let Some(steps) = &self.steps else {
            return Arc::new(node::perform(&self.scope, id, node, step, writes, cut, false));
        };
        let key = match (step, cut) {
            // The common case is a message delivery: combine the cached digests of the node and the message.
            (Step::Message(envelope), None) => {
                let salt = u128::from(writes.now == Persistence::Atomic);
                node.digest().rotate_left(1) ^ envelope.digest().wrapping_add(salt).wrapping_mul(MIX)
            }
            _ => digest(&(id, node, step, writes, cut)),
        };
        let again = || node::perform(&self.scope, id, node, step, writes, cut, true);
        let (transition, is_cached) = steps.get_or_with_hit(key, again);
        if is_cached && self.reducing.is_sampled(key) {
            self.reducing.compare(&transition, &again(), step);
        }
        transition
    }

    /// The world after `event`; `None` if it violates the scope's custom bound. If the dead-message reduction
    /// is on, this also drops dead messages and checks the reduction's assumptions.
    pub(super) fn after(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
        reduction: Option<Arc<Reducer<M>>>,
    ) -> Option<World<M, G>> {
        let Outcome { mut next, transition, mut dropped } =
            self.outcome(world, event, reduction.as_deref())?;
        if self.scope.bound.is_some_and(|(_, within)| !within(&next)) {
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
        if let Some((id, step)) = &transition {
            self.out_of_scope.note(&self.scope, *id, step, next.left.next_request);
        }
        if let Some(reduction) = &reduction {
            self.note_network_reads(world);
            if let Some((id, step)) = &transition {
                self.check_step(reduction, world, event, &next, (*id, step));
            }
            self.drop_dead(reduction, world, &mut next, &mut dropped);
            self.check_drops(world, event, &next, &dropped);
        }
        Some(next)
    }

    /// Records a failure if a claim, a bound or a client has read the network. Reading it is unsound while the
    /// reduction drops messages from it.
    fn note_network_reads(&self, world: &World<M, G>) {
        if world.network.was_read() {
            let looks =
                "a claim, a bound or a client reads the network, from which dead messages are dropped";
            self.reducing.fail(format!("{looks}: search the scope with `reduced: false`"));
        }
    }

    /// The outcome of `event`, ignoring the custom bound. With a reduction, messages that are already dead when
    /// they are sent do not enter the network.
    pub(super) fn outcome(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
        reduction: Option<&Reducer<M>>,
    ) -> Option<Outcome<M, G>> {
        if !self.possible(world, event) {
            return None;
        }
        let Spent { left, mut network, mut connections } = self.spend(world, event)?;
        let mut next = world.clone();
        next.left = left;
        match event {
            Event::Partition(split) => next.split = *split,
            Event::LinkDown { from, to } => next.down = next.down.with(*from, *to),
            Event::Heal => (next.split, next.down) = (Partition::NONE, Links::NONE),
            _ => {}
        }
        let is_lossy = self.scope.network != NetworkKind::Monotone;
        let transition = event.node().zip(self.transition(world, event));
        let mut dropped = Vec::new();
        if let Some((id, step)) = &transition {
            if step.idle && network.is_none() && connections.is_none() && left == world.left {
                return None;
            }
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
            for sent in &step.sends {
                if self.scope.is_on_stream(&sent.message) || (!is_lossy && world.network.contains(sent)) {
                    continue;
                }
                let status = reduction.map(|reduction| self.status(reduction, &next, sent));
                if status == Some(MessageStatus::Dead) {
                    dropped.push(sent.clone());
                    continue;
                }
                let network = network.get_or_insert_with(|| Network::clone(&world.network));
                network.add(sent.clone(), self.scope.network);
            }
            if self.scope.is_fifo() {
                network.get_or_insert_with(|| Network::clone(&world.network)).enqueue(&self.scope, *id, step);
            }
            if let Some(network) = network.as_mut().filter(|_| self.scope.merges_messages()) {
                // An idle timer waits for all messages, except those that cannot arrive.
                let may_pile_up = self.scope.has_pace(Pace::Retry);
                network.merge_copies(&|from, to| may_pile_up || world.is_cut(from, to));
            }
            next.ghost = self.remember(&world.ghost, *id, step);
            self.carry(&next, &mut connections, *id, step);
            if let Some(clocks) = &world.clocks {
                let runs =
                    |id, kind| next.node(id).driver().is_some_and(|driver| driver.armed().contains(&kind));
                let clocks =
                    clocks.after((*id, &step.set), 0..self.scope.replicas, &runs, &self.scope.outlasts);
                self.out_of_scope.note_clocks(&self.scope, &clocks, &left);
                next.clocks = Some(Shared::wrap(clocks, self.steps.is_some()));
            }
        }
        if let Some(network) = network {
            next.network = Shared::wrap(network, self.steps.is_some());
        }
        if let Some(connections) = connections {
            next.connections = Some(Shared::wrap(connections, self.steps.is_some()));
        }
        Some(Outcome { next, transition, dropped })
    }

    /// Enqueues the messages that node `id` sends on connections, and cuts its connections if it crashes.
    fn carry(
        &self,
        world: &World<M, G>,
        connections: &mut Option<Connections<M>>,
        id: NodeId,
        step: &Transition<M>,
    ) {
        let (Some(streams), Some(known)) = (self.scope.streams, world.connections()) else { return };
        let mut sends = step.sends.iter();
        for seen in &step.seen {
            match seen {
                Observation::Crashed => {
                    connections.get_or_insert_with(|| known.clone()).crashed(id, streams);
                }
                Observation::Sent { to, message } => {
                    let sent = sends.next().filter(|_| self.scope.is_on_stream(message));
                    let is_up = world.nodes.get(usize::from(to.0)).is_some_and(|to| to.driver().is_some());
                    if let Some(sent) = sent {
                        connections.get_or_insert_with(|| known.clone()).send(sent, is_up, streams);
                    }
                }
                _ => {}
            }
        }
    }

    /// The ghost after the observations of replica `id` in `step`. Returns the same allocation if the ghost
    /// did not change.
    fn remember(&self, ghost: &Shared<G>, id: NodeId, step: &Transition<M>) -> Shared<G> {
        if step.seen.is_empty() || size_of::<G>() == 0 {
            return ghost.clone();
        }
        let mut next = G::clone(ghost);
        for seen in &step.seen {
            next.observe(id, seen);
        }
        if next == **ghost { ghost.clone() } else { Shared::wrap(next, self.steps.is_some()) }
    }
}

/// The result of an event.
pub(super) struct Outcome<M: Checkable, G: Ghost<M>> {
    pub(super) next: World<M, G>,
    /// The replica that acted, and its transition.
    transition: Option<(NodeId, Arc<Transition<M>>)>,
    /// The messages that the replica sent, but that were dropped at once because they can never have an effect.
    dropped: Vec<Shared<Envelope<M::Message>>>,
}

impl<M: Checkable, G: Ghost<M>> Model for WorldModel<M, G> {
    type State = World<M, G>;
    type Action = Event<M>;

    fn init_states(&self) -> Vec<Self::State> {
        self.initial_worlds()
    }

    fn actions(&self, world: &Self::State, events: &mut Vec<Self::Action>) {
        if self.reducing.current().is_some_and(|reduction| reduction.is_over()) {
            return;
        }
        self.push_events(world, events);
        if self.reducing.current().is_some() {
            self.note_network_reads(world);
        }
    }

    fn next_state(&self, world: &Self::State, event: Self::Action) -> Option<Self::State> {
        self.after(world, &event, self.reducing.current())
    }
}
