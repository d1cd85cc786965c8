//! Numbers the parts of worlds, for a search that skips covered states. `engine/covering` has the argument.
//!
//! A *core* is a world without its messages. A *probe* is a world with that core, whose network stands for any set of
//! messages, and tells when user code looks at it. A step is *local* if its node and the budgets determine it.

use crate::world::state::follower::Follower;
use crate::world::state::node::Transition;
use crate::world::state::outage::Outage;
use crate::world::state::timer_pace::Pace;
use crate::world::{
    Checkable, Crashes, Envelope, Event, Ghost, Network, NetworkKind, Node, RemainingBudgets, Scope, Shared,
    World, digest,
};
use hashbrown::HashMap;
use quorate_machine::NodeId;
use quorate_spec::hooks::{Covering, LocalStep, Numbering};
use stateright::Model;
use std::hash::Hash;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// The means to skip covered states, unless this scope has a step that more messages could disable, or a part of the
    /// state that has no number.
    pub(crate) fn numbered(&self) -> Option<Covering<'_, World<M, G>, Event<M>>> {
        let is_sound = self.network == NetworkKind::Monotone
            && !self.has_connections()
            && !self.has_pace(Pace::Idle)
            && self.outlasts.is_empty();
        let is_wanted = self.reduced && self.dead.is_none() && self.cache.steps.is_some();

        (is_sound && is_wanted).then(|| Covering {
            numbering: Box::new(Numbers::new(self)),
            after_steps: self.settings.covers_after_steps,
            claim_on_outputs: None,
            reads_disks: false,
        })
    }
}

/// Values in the order of their numbers. The interner finds any two that differ and have one digest.
struct Numbered<T> {
    values: Vec<T>,
    numbers: HashMap<u128, u32>,
}

impl<T: Hash> Numbered<T> {
    fn new() -> Self {
        Numbered { values: Vec::new(), numbers: HashMap::new() }
    }

    fn number(&mut self, value: T) -> u32 {
        let number = *self.numbers.entry(digest(&value)).or_insert(self.values.len() as u32);
        if number as usize == self.values.len() {
            self.values.push(value);
        }
        number
    }

    #[inline]
    fn get(&self, number: u32) -> &T {
        &self.values[number as usize]
    }
}

type Sent<M> = Shared<Envelope<<M as quorate_machine::Machine>::Message>>;
type Ghosts<M, G> = (Shared<G>, Option<Shared<Follower<M>>>);

struct Numbers<'s, M: Checkable, G: Ghost<M>> {
    scope: &'s Scope<M, G>,
    nodes: Numbered<(NodeId, Shared<Node<M>>)>,
    ghosts: Numbered<Ghosts<M, G>>,
    budgets: Numbered<(RemainingBudgets, Option<Shared<Outage>>)>,
    messages: Numbered<Sent<M>>,
    disks: Numbered<Shared<M::Durable>>,
    /// By node state: the number of its disk.
    disk_numbers: Vec<u32>,
    /// The serial number of a step's outputs, and the disk after the step.
    outputs: Numbered<(u64, u32)>,
    /// By the number of outputs: a step that has them.
    steps: Vec<Arc<Transition<M>>>,
    /// The network of a probe in which no message can be delivered.
    empty: Shared<Network<M>>,
    /// By message: the network of a probe in which it can be delivered.
    networks: Vec<Shared<Network<M>>>,
}

impl<'s, M: Checkable, G: Ghost<M>> Numbers<'s, M, G> {
    fn new(scope: &'s Scope<M, G>) -> Self {
        Numbers {
            scope,
            nodes: Numbered::new(),
            ghosts: Numbered::new(),
            budgets: Numbered::new(),
            messages: Numbered::new(),
            disks: Numbered::new(),
            disk_numbers: Vec::new(),
            outputs: Numbered::new(),
            steps: Vec::new(),
            empty: Shared::new(Network::probe(&scope.cache.reducing.was_read)),
            networks: Vec::new(),
        }
    }

    fn node(&mut self, world: &World<M, G>, id: NodeId) -> u32 {
        let number = self.nodes.number((id, world.node(id).clone()));
        if number as usize == self.disk_numbers.len() {
            self.disk_numbers.push(self.disks.number(world.node(id).durable().clone()));
        }
        number
    }

    /// Numbers the messages, except those to a node that the scope lacks.
    fn push_messages(&mut self, messages: &[Sent<M>], numbers: &mut Vec<u32>) {
        for sent in messages.iter().filter(|sent| sent.to.0 < self.scope.replicas) {
            let number = self.messages.number(sent.clone());
            if number as usize == self.networks.len() {
                let mut network = Network::clone(&self.empty);
                network.add(sent.clone(), NetworkKind::Monotone);
                self.networks.push(Shared::new(network));
            }
            numbers.push(number);
        }
    }

    fn events(&self, world: &World<M, G>) -> Vec<Event<M>> {
        let mut events = Vec::new();
        self.scope.actions(world, &mut events);
        events
    }

    /// Whether it takes the whole world to say which requests a node may get.
    fn has_global_requests(&self) -> bool {
        self.scope.clients.is_some() || self.scope.readers.filter.is_some()
    }

    fn is_local(&self, event: &Event<M>) -> bool {
        match event.without_choices().uninterrupted() {
            Event::Request { .. } => !self.has_global_requests(),
            Event::Rollback { .. } => false,
            event => event.node().is_some(),
        }
    }

    /// The custom bound is not applied, since it reads the other nodes too.
    fn local_step(
        &mut self,
        world: &World<M, G>,
        event: Event<M>,
        message: Option<u32>,
    ) -> Option<LocalStep<Event<M>>> {
        let (answering, plain) = self.scope.machine_step(world, &event)?;
        self.scope.watch_clock(&answering, &plain);
        let (mut next, step) = self.scope.outcome_with_step(&answering, &plain)?;
        self.scope.remove_answers(world, &answering, &plain, &mut next);

        let step = step?;
        let node = self.node(&next, step.id);
        let budgets = self.budgets.number((next.left.clone(), next.outage.clone()));
        let mut sends = Vec::new();
        self.push_messages(&step.sends, &mut sends);

        let outputs =
            step.is_observed().then(|| self.outputs.number((step.outputs.serial(), self.disk(node))));
        if outputs.is_some_and(|number| number as usize == self.steps.len()) {
            self.steps.push(step);
        }
        Some(LocalStep { action: event, message, node, budgets, outputs, sends })
    }
}

impl<M: Checkable, G: Ghost<M>> Numbering<World<M, G>, Event<M>> for Numbers<'_, M, G> {
    fn split(&mut self, world: &World<M, G>, core: &mut Vec<u32>, messages: &mut Vec<u32>) {
        for id in self.scope.ids() {
            core.push(self.node(world, id));
        }
        core.push(self.ghosts.number((world.ghost.clone(), world.follower.clone())));
        core.push(self.budgets.number((world.left.clone(), world.outage.clone())));
        self.push_messages(world.network.messages(), messages);
    }

    fn probe(&self, core: &[u32], message: Option<u32>) -> World<M, G> {
        let [nodes @ .., ghost, budgets] = core else { unreachable!("a core has a ghost and budgets") };
        let (ghost, follower) = self.ghosts.get(*ghost).clone();
        let (left, outage) = self.budgets.get(*budgets).clone();

        World {
            nodes: nodes.iter().map(|node| self.nodes.get(*node).1.clone()).collect(),
            network: message.map_or(&self.empty, |message| &self.networks[message as usize]).clone(),
            outage,
            connections: None,
            clocks: None,
            left,
            ghost,
            follower,
        }
    }

    fn is_noticed(&self) -> bool {
        self.scope.cache.reducing.was_read.load(Relaxed)
    }

    fn receiver(&self, message: u32) -> usize {
        self.messages.get(message).to.0.into()
    }

    fn disk(&self, node: u32) -> u32 {
        self.disk_numbers[node as usize]
    }

    fn budget_left(&self, budgets: u32) -> u32 {
        let (left, _) = self.budgets.get(budgets);
        let sum = |counts: &[u8]| counts.iter().map(|count| u32::from(*count)).sum::<u32>();
        let crashes = match left.crashes {
            Crashes::Any(crashes) => crashes.into(),
            Crashes::Foretold(crashes) => crashes.counts().map(u32::from).sum::<u32>(),
        };
        sum(&left.timers)
            + crashes
            + sum(&[left.links, left.partitions])
            + u32::from(u16::MAX - left.next_request)
    }

    fn has_local_steps(&self, core: &[u32]) -> bool {
        core[..core.len() - 2].iter().all(|node| !self.nodes.get(*node).1.is_unstarted)
    }

    fn local_steps(&mut self, core: &[u32], node: usize) -> Vec<LocalStep<Event<M>>> {
        let world = self.probe(core, None);
        let mut steps = Vec::new();
        for event in self.events(&world) {
            if self.is_local(&event) && event.node() == Some(NodeId(node as u16)) {
                steps.extend(self.local_step(&world, event, None));
            }
        }
        steps
    }

    fn deliveries(&mut self, core: &[u32], messages: &[u32]) -> Vec<LocalStep<Event<M>>> {
        let mut world = self.probe(core, None);
        let mut spare = None;
        let mut steps = Vec::new();

        for &message in messages {
            let sent = self.messages.get(message);
            if world.is_cut(sent.from, sent.to) {
                continue;
            }
            if !self.scope.shows_inputs() && self.scope.is_ignored(&world, sent, &mut spare) {
                // A later reading of the clock may give it an effect.
                self.scope.watch_clock(&world, &Event::Deliver(sent.clone()));
                continue;
            }

            world.network = self.networks[message as usize].clone();
            for event in self.events(&world) {
                if matches!(event.without_choices().uninterrupted(), Event::Deliver(_)) {
                    steps.extend(self.local_step(&world, event, Some(message)));
                }
            }
        }
        steps
    }

    fn observe(&mut self, ghost: u32, outputs: u32) -> u32 {
        let step = Some(&*self.steps[outputs as usize]);
        let (ghost, follower) = self.ghosts.get(ghost);
        let follower = follower.as_ref().map(|follower| self.scope.ghost_after(follower, step));
        self.ghosts.number((self.scope.ghost_after(ghost, step), follower))
    }

    fn global_actions(&self, core: &[u32]) -> Vec<Event<M>> {
        let scope = self.scope;
        let (left, _) = self.budgets.get(core[core.len() - 1]);
        let unscripted = scope.clients.as_ref().map_or(0, |(times, _)| usize::from(*times));
        let may_request = usize::from(left.next_request) < scope.requests.len() + unscripted;

        let is_starting = !self.has_local_steps(core);
        let may_have_any = is_starting
            || left.links > 0
            || scope.partitions > 0
            || scope.settings.clock.is_some()
            || scope.settings.disk_faults.is_some()
            || (may_request && self.has_global_requests());
        if !may_have_any {
            return Vec::new();
        }

        let mut events = self.events(&self.probe(core, None));
        events.retain(|event| is_starting || !self.is_local(event));
        events
    }

    fn is_within_bound(&self, core: &[u32]) -> bool {
        self.scope.bound.is_none() || self.scope.is_within_bound(&self.probe(core, None))
    }
}
