//! The initial states of a world, and the first start of its nodes.
//!
//! The nodes start in any order, before anything but a sync happens. Runs begin after that. They also begin before it if a
//! start matters as a step: a crash can interrupt it, a step claim is about it, it performs an action of a specification,
//! or it makes a difference whether another node's sync comes before it.
//!
//! * A node is *acting* if its first start does more than set timers or is mapped to an action, and *silent* otherwise. Only the order of the
//!   acting nodes can matter.
//! * The starts are *shown* if runs also begin before them. Each is then a `Restart` event of an *unstarted* node.
//! * In an *after-start* scope, the starts only prepare the initial state, and no node counts as acting.
//! * In an *extended* world, a machine may ask for choices, which the search answers in every way.
//!
//! If more than five nodes are acting, a search tries only the rotations of one order.

use super::node_step;
use crate::user_code::guard::quietly;
use crate::world::cache::interner::Part;
use crate::world::model::recorded_steps::Recorded;
use crate::world::state::node;
use crate::world::state::node::{Step, Transition};
use crate::world::{
    Checkable, Clocks, Connections, Event, Ghost, Network, Observation, Persistence, RemainingBudgets, Scope,
    Shared, World, digest,
};
use quorate_machine::NodeId;
use quorate_spec::Truth;
use std::sync::Arc;

/// Up to this many acting nodes start in every order. More of them start in each rotation of their ids.
const MAX_PERMUTED: usize = 5;

/// A predicate on a first start: the world before it, its event, and the world after it.
pub(crate) type OfStart<'a, M, G> = &'a dyn Fn(&World<M, G>, &Event<M>, &World<M, G>) -> bool;

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// The worlds in which runs begin: one for each distinct order of starts and each initial budget, followed by the
    /// unstarted worlds if the starts are shown. There are several budgets only if crashes are assigned in advance.
    pub(crate) fn initial_worlds(&self) -> Vec<World<M, G>> {
        // Only a step can carry choices, so the runs of an extended world all begin before the starts.
        if self.has_inputs() && !self.acting().is_empty() {
            return self.unstarted_worlds();
        }

        let budgets = RemainingBudgets::of(self);
        let mut worlds = Vec::new();
        for order in &self.distinct_orders() {
            for left in &budgets {
                worlds.push(self.started(left.clone(), order));
            }
        }

        if self.shows_start() {
            worlds.append(&mut self.unstarted_worlds());
        }
        worlds
    }

    /// The worlds in which the acting nodes have yet to start; none if no node acts.
    pub(crate) fn unstarted_worlds(&self) -> Vec<World<M, G>> {
        let mut worlds = Vec::new();
        if !self.acting().is_empty() {
            let silent = others(self.replicas, &self.acting());
            for left in RemainingBudgets::of(self) {
                worlds.push(self.started(left, &silent));
            }
        }
        worlds
    }

    /// Makes every node acting, because its start stands for an action of a specification.
    pub(crate) fn map_starts(&mut self) {
        self.settings.are_starts_mapped = true;
        self.cache.forget_bounds();
    }

    /// Makes the first starts steps of the runs.
    pub(crate) fn show_start(&mut self) {
        self.settings.are_starts_shown = true;
    }

    /// Whether runs also begin before the first starts. The answer is computed once.
    pub(crate) fn shows_start(&self) -> bool {
        // A step claim is about a start that breaks it or meets its trigger. Holding without a trigger does not count.
        let is_claimed = |before: &World<M, G>, event: &Event<M>, after: &World<M, G>| {
            self.own_claims().iter().any(|claim| match claim.over_step(self, before, event, after) {
                Truth::Broken => true,
                truth => truth == Truth::Holds && claim.has_step_trigger(),
            })
        };
        let matters = || {
            if self.has_inputs() {
                return !self.acting().is_empty();
            }

            let can_be_interrupted = self.crash_within && self.crashes > 0 && !self.acting().is_empty();
            can_be_interrupted || self.any_start(&is_claimed) || self.early_sync_matters()
        };

        // A panic occurs again in the check, which reports it.
        self.settings.are_starts_shown
            || *self.cache.first_start().is_shown.get_or_init(|| quietly(matters).unwrap_or(true))
    }

    /// Whether nodes that each sync before the next starts, as with atomic writes, reach a world that later syncs do not.
    fn early_sync_matters(&self) -> bool {
        let acting = self.acting();
        if acting.len() < 2 || self.write_mode() == Persistence::Atomic {
            return false;
        }

        // Takes the starts in groups of this size, each followed by all syncs of its nodes.
        let started = |unstarted: &World<M, G>, order: &[NodeId], group: usize| {
            let mut world = unstarted.clone();
            for nodes in order.chunks(group) {
                for &node in nodes {
                    world = self.outcome(&world, &Event::Restart { node }).unwrap_or(world);
                }
                for &node in nodes {
                    while let Some(next) = self.outcome(&world, &Event::Sync { node }) {
                        world = next;
                    }
                }
            }
            world
        };

        let orders = orders(&acting);
        self.unstarted_worlds().iter().any(|unstarted| {
            let late = Vec::from_iter(orders.iter().map(|order| started(unstarted, order, acting.len())));
            orders.iter().any(|order| !late.contains(&started(unstarted, order, 1)))
        })
    }

    /// Whether `predicate` holds of the first start of some acting node, in some order.
    pub(crate) fn any_start(&self, predicate: OfStart<'_, M, G>) -> bool {
        for unstarted in &self.unstarted_worlds() {
            for order in orders(&self.acting()) {
                let mut world = unstarted.clone();
                for node in order {
                    let event = Event::Restart { node };
                    let Some(next) = self.outcome(&world, &event) else { break };
                    if predicate(&world, &event, &next) {
                        return true;
                    }
                    world = next;
                }
            }
        }
        false
    }

    /// The line of a result that says which starts were left out, if any were.
    pub(crate) fn unsearched_starts(&self) -> Option<&'static str> {
        if self.is_after_start() {
            return Some("the first start only prepares the initial state, and is not searched");
        }
        (self.acting().len() > MAX_PERMUTED).then_some("the nodes start in some orders, not in all")
    }

    /// The acting nodes, in the order of their ids. They are found once, by a trial start of every node.
    fn acting(&self) -> Vec<NodeId> {
        let find = || {
            let mut acting = Vec::new();
            if self.is_after_start() {
                return acting;
            }

            for id in self.ids() {
                let booted = self.boot(id, node::Writes::ATOMIC);
                // Every start is observed as `Restarted`. Any further observation, or a choice, makes the node acting.
                let is_silent =
                    matches!(booted.seen[..], [Observation::Restarted]) && booted.asked.is_empty();
                if !is_silent || self.settings.are_starts_mapped {
                    acting.push(id);
                }
            }
            acting
        };
        self.cache.first_start().acting.get_or_init(find).clone()
    }

    /// The orders in which all nodes start, without those that lead only to the same worlds as earlier orders.
    fn distinct_orders(&self) -> Vec<Vec<NodeId>> {
        let find = || {
            let orders = whole_orders(self.replicas, &self.acting());
            if orders.len() == 1 {
                return orders;
            }

            let mut distinct = Vec::new();
            let mut results = Vec::new();
            for order in orders {
                let known = results.len();
                for left in RemainingBudgets::of(self) {
                    let world = self.started(left, &order);
                    if !results.contains(&world) {
                        results.push(world);
                    }
                }
                if results.len() > known {
                    distinct.push(order);
                }
            }
            distinct
        };
        self.cache.first_start().orders.get_or_init(find).clone()
    }

    /// Starts a node for the first time, and records the step for the test of determinism. `writes` says when its writes
    /// become durable.
    fn boot(&self, id: NodeId, writes: node::Writes) -> Arc<Transition<M>> {
        let blank = node_step::blank(self, id, &self.first_inputs());
        let node = Shared::new(blank.clone());
        let stage = node_step::perform(self, &self.cache.interner, id, blank, &Step::Restart, writes, None);
        let booted = Arc::new(stage.finish(&node));

        self.cache.repeats.record(digest(&(id, writes)), &|| {
            let result = Some(Arc::clone(&booted));
            Recorded { id, node: node.clone(), step: Step::Restart, writes, crash_point: None, result }
        });
        booted
    }

    /// The world in which the nodes of `order` have started, and nothing else has happened. `left` holds its budgets.
    fn started(&self, left: RemainingBudgets, order: &[NodeId]) -> World<M, G> {
        let mut ghost = self.first_ghost();
        let mut follower = self.settings.first_follower.as_deref().cloned();
        let mut network = Network::default();
        if self.is_reduced() || self.may_omit_deliveries() {
            network.report_reads(&self.cache.reducing.was_read, left.drops > 0);
        }
        let mut clocks = Clocks::default();
        let mut connections = Connections::default();
        let mut started = Vec::new();

        for &id in order {
            let writes =
                if self.is_after_start() { node::Writes::ATOMIC } else { self.writes(left.crashes.of(id)) };
            let booted = self.boot(id, writes);
            assert!(
                booted.asked.is_empty(),
                "{}: `.after_start()` allows no choice at the first start",
                self.name
            );
            // Records effects that the scope does not model. The 0 is the number of requests sent so far.
            self.cache.out_of_scope.note(self, id, &booted, 0);
            for seen in &booted.seen {
                ghost.observe(id, seen);
                if let Some(follower) = &mut follower {
                    follower.observe(id, seen);
                }
            }

            for sent in &booted.sends {
                match self.streams {
                    Some(streams) if self.is_on_stream(&sent.message) => {
                        // The receiver counts as up, since all nodes start together.
                        connections.send(sent, true, streams);
                    }
                    _ => network.add(sent.clone(), self.network),
                }
            }

            if self.is_fifo() {
                network.enqueue(self, &booted, &[]);
            }

            // `clocks` tracks which timers are blocked: they wait for shorter ones, as `scope.outlasts` declares.
            // The nodes start together, so an initial timer can be blocked only by other timers of the same node.
            let is_running = |owner: NodeId, kind| {
                owner != id || booted.node.driver().is_some_and(|driver| driver.armed().contains(&kind))
            };
            clocks = clocks.after(id, &booted.set, id.0..id.0 + 1, &is_running, &self.outlasts);
            started.push(booted.node.clone());
        }

        let mut nodes = Vec::new();
        for id in self.ids() {
            nodes.push(match position(order, id) {
                Some(index) => started[index].clone(),
                None => Shared::new(node_step::unstarted(self, id, &self.first_inputs())),
            });
        }

        World {
            nodes,
            network: Shared::new(network),
            outage: None,
            connections: self.has_connections().then(|| Shared::new(connections)),
            clocks: (!self.outlasts.is_empty()).then(|| Shared::new(clocks)),
            left,
            ghost: self.cache.interner.share(Part::Ghost, ghost),
            follower: follower.map(|follower| self.cache.interner.share(Part::Ghost, follower)),
        }
    }
}

fn position(order: &[NodeId], id: NodeId) -> Option<usize> {
    order.iter().position(|other| *other == id)
}

/// The nodes that are not among `acting`.
fn others(replicas: u16, acting: &[NodeId]) -> Vec<NodeId> {
    (0..replicas).map(NodeId).filter(|id| !acting.contains(id)).collect()
}

/// The orders in which `nodes` start, beginning with the given one: all permutations, or only the rotations if there
/// are more than `MAX_PERMUTED` nodes.
fn orders(nodes: &[NodeId]) -> Vec<Vec<NodeId>> {
    if nodes.is_empty() {
        return vec![Vec::new()];
    }

    let mut all = Vec::new();
    for (index, first) in nodes.iter().enumerate() {
        let rest = [&nodes[index + 1..], &nodes[..index]].concat();
        let tails = if nodes.len() > MAX_PERMUTED { vec![rest] } else { orders(&rest) };
        for mut order in tails {
            order.insert(0, *first);
            all.push(order);
        }
    }
    all
}

/// The orders of all nodes in which only the `acting` ones change places.
fn whole_orders(replicas: u16, acting: &[NodeId]) -> Vec<Vec<NodeId>> {
    let mut all = Vec::new();
    for order in orders(acting) {
        let mut whole: Vec<NodeId> = (0..replicas).map(NodeId).collect();
        for (place, id) in acting.iter().zip(order) {
            whole[usize::from(place.0)] = id;
        }
        all.push(whole);
    }
    all
}
