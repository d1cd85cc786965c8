//! Applies the dead-message reduction during a search, and checks its assumptions.
//!
//! * A message is *dead* if its delivery can never have an effect again. The search drops it from the network.
//! * A *local state* is the state of one replica, with the number of crashes that it may still suffer.
//! * The *local graph* holds the local states of each replica and the steps between them. It is built before the
//!   search unless it is large (`graph_limit.rs`), and tells which messages are dead. A scope may instead *state* that, with its `dead` predicate.
//! * A *label* is a fixed-size record of the timer firings, crashes and requests that must precede a local state or a
//!   message. The graph omits steps whose labels exceed the scope's budgets.
//! * A step is *missing* if the search meets it but the graph lacks it. The search then restarts with a graph that has
//!   *learned* the step. It also restarts if the `dead` predicate is *refuted*: a dropped message has an effect.
//!
//! # When it applies
//!
//! A large search on the default network skips covered states instead, where it can (`engine/covering`). This reduction
//! is off in scopes that use `.connections`, `.outlasts`, `.choices`, `.clock`, `.disk_faults`, timers without a
//! budget, liveness claims, or a mapping that sees inputs. `reduction/local` says why dead messages are derived, and
//! not declared by hand.
//!
//! A sample of the dropped messages is put back, to test that no claim depends on them. These are the drops that a
//! result calls checked. If the graph becomes too large, no message is dropped. A scope can then name its dead messages
//! with `Scope::dead`, and the search verifies that each dropped message has no effect.
//!
//! # On the default network
//!
//! A large graph waits until the unreduced search has taken enough steps to justify it. The largest is also built once
//! the search has used a share of its time or memory, or is cut. The search then starts again. If it ends sooner, the
//! result says "dead messages kept". So it does if a limit or an interruption stops the building of the graph. A
//! distributed search builds the whole graph first, whatever its limits.
//!
//! A search starts again without this reduction if user code calls `World::network()` or prints a world.
//! `omitted_deliveries.rs` has the rules of the other networks.

use super::node_input::step_of;
use crate::engine::signals::graph_limit::GraphLimit;
use crate::engine::signals::unreduced::Unreduced;
use crate::user_code::guard::quietly;
use crate::world::reduction::local::{Budgets, Builder, Checked, MissingStep, Reduction};
use crate::world::reduction::reducer::Reducer;
use crate::world::reduction::trial::Trial;
use crate::world::state::node::{Step, Transition};
use crate::world::{Checkable, Envelope, Event, Ghost, Network, NetworkKind, Scope, Shared, World};
use quorate_machine::{NodeId, RequestId};
use quorate_spec::Reduction::{DeadDeliveries, DeadMessages};
use quorate_spec::words::plural;
use quorate_spec::{Claim, Remarks, Shape};
use stateright::Model;
use std::cell::Cell;
use std::sync::PoisonError;
use std::sync::atomic::Ordering::Relaxed;

/// The first this many dropped messages are all tested, to confirm that no claim or bound depends on them.
/// After that, one in 256 is tested.
pub(super) const EARLY_DROPS: u64 = 2_000;

thread_local! {
    /// Whether this thread is evaluating claims with a dropped message restored.
    static TRYING: Cell<bool> = const { Cell::new(false) };
}

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Sets up the reduction for a new search, which usually means building the local graph.
    pub(crate) fn begin_reduction(&self) {
        // A search that starts again with a graph keeps the steps that it has cached, and any failures.
        let graph = self.cache.reducing.trial().graph.take();
        self.cache.reducing.tried.store(0, Relaxed);
        self.cache.reducing.was_read.store(false, Relaxed);
        self.cache.reducing.delays_compared.store(0, Relaxed);
        self.cache.reducing.delays.begin(!Unreduced::is_requested());
        if let Some(graph) = graph {
            return self.cache.reducing.set(Some(Reducer::Graph(graph)));
        }
        if Unreduced::is_requested() {
            self.cache.reducing.trial().give_up();
        }

        self.forget();
        self.cache.repeats.begin();
        self.cache.reducing.set(None);
        self.cache.reducing.failures.lock().unwrap_or_else(PoisonError::into_inner).clear();
        self.cache.reducing.cache_hits.store(0, Relaxed);
        if !self.is_reduced() || !self.may_drop_messages() {
            return;
        }

        // Message variants that an earlier search wrongly dropped are kept in this one.
        let refuted = self.cache.reducing.refuted.lock().unwrap_or_else(PoisonError::into_inner);
        let mut kept = Vec::new();
        for (variant, _) in &*refuted {
            kept.push(*variant);
        }
        drop(refuted);

        if let Some(dead) = self.dead {
            return self.cache.reducing.set(Some(Reducer::Stated(Checked::new(dead, kept))));
        }

        let graph = self.affordable_graph();
        if !graph.as_ref().is_some_and(Reduction::is_whole) {
            // The cache is full of steps that no run takes.
            self.forget();
        }
        self.cache.reducing.set(graph.map(Reducer::Graph));
    }

    /// Whether this search may use the reduction. Random runs, which have no step cache, never do.
    pub(super) fn may_drop_messages(&self) -> bool {
        self.cache.steps.is_some()
            && !Unreduced::is_requested()
            && !self.cache.reducing.keeps_dead_messages.load(Relaxed)
    }

    /// Whether the search has met a collision that may involve a state which no run reaches.
    pub(crate) fn has_doubtful_collision(&self) -> bool {
        self.cache.reducing.has_tried_steps.load(Relaxed) && self.cache.interner.collision().is_some()
    }

    /// The local graph, unless it is too large for this stage of the search.
    fn affordable_graph(&self) -> Option<Reduction<M>> {
        if self.settings.max_local_steps == 0 {
            return None;
        }

        let Some(limit) = GraphLimit::steps().filter(|limit| *limit < self.settings.max_local_steps) else {
            return self.local_graph(self.settings.max_local_steps);
        };

        let graph = self.build_graph(limit, self.settings.max_local_steps)?;
        if !graph.is_whole() {
            GraphLimit::postpone();
            return None;
        }
        Some(graph)
    }

    /// Turns the reduction off, and returns its statistics and failures as remarks. After missing steps or a refuted
    /// predicate, the remarks ask for another search (`again`), and the causes are saved for it.
    pub(crate) fn end_reduction(&self) -> Remarks {
        let mut remarks = Remarks { again: self.cache.reducing.is_void(), ..Remarks::default() };
        let is_monotone = self.network == NetworkKind::Monotone;
        let reduction = if is_monotone { DeadMessages } else { DeadDeliveries };
        let tried = plural(self.cache.reducing.tried.load(Relaxed), "drop");
        let describe =
            |by: String| format!("dead messages dropped {by}; {tried} checked against claims and bounds");

        let reducer = self.cache.reducing.current();
        if (reducer.is_some() && self.cache.reducing.was_read.load(Relaxed)) || self.has_doubtful_collision()
        {
            self.cache.reducing.keeps_dead_messages.store(true, Relaxed);
            self.cache.reducing.trial().graph = None;
            remarks.again = true;
        }
        if let Some([one, other]) = self.cache.interner.collision() {
            remarks.advice.push(format!("these differ and have the same hash: {one} and {other}"));
        }

        match reducer.as_deref() {
            Some(Reducer::Graph(graph)) => {
                remarks.reductions.push(reduction);
                remarks.statistics.push(describe(graph.describe()));
                let was_misled = self.stop_following_filter_if_misled(graph);
                if !was_misled {
                    self.cache.reducing.learn_from(graph);
                }
                if remarks.again && !is_monotone {
                    self.repair_reduction(was_misled);
                }
            }
            Some(Reducer::Stated(checked)) => {
                let (states, pairs) = checked.tried();
                let mut refuted = self.cache.reducing.refuted.lock().unwrap_or_else(PoisonError::into_inner);
                for (_, example) in &*refuted {
                    remarks.statistics.push(format!(
                        "declared dead but has an effect, so messages of this variant are kept: {example}"
                    ));
                }

                refuted.append(&mut checked.refuted());
                let by = format!(
                    "by the `dead` predicate, each verified in all later local states ({}, {})",
                    plural(pairs, "pair"),
                    plural(states, "local state")
                );
                remarks.reductions.push(reduction);
                remarks.statistics.push(describe(by));
            }
            None => {}
        }

        if self.cache.reducing.has_noticed_delays() {
            self.cache.reducing.delays.notice();
        }
        self.cache.reducing.delays.end(&mut remarks);
        self.cache.reducing.set(None);
        let failures = self.cache.reducing.failures.lock().unwrap_or_else(PoisonError::into_inner);
        remarks.failures.extend(failures.iter().cloned());
        drop(failures);

        if !remarks.again {
            *self.cache.reducing.trial() = Trial::default();
        }
        if self.cache.reducing.trial().graph.is_none() {
            self.forget();
        }
        remarks
    }

    /// Builds the local graph; `None` if the scope's budgets do not fit into a label, if it has no initial state, or at a
    /// limit of the search.
    pub(crate) fn local_graph(&self, max_steps: usize) -> Option<Reduction<M>> {
        self.build_graph(max_steps, max_steps)
    }

    /// Only a graph that is whole within `max_shallow_steps` may grow by its deferred steps, up to `max_steps`.
    fn build_graph(&self, max_shallow_steps: usize, max_steps: usize) -> Option<Reduction<M>> {
        let learned = self.cache.reducing.learned.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let requests = self.possible_requests(&learned);
        // A label needs room for every request id up to the highest.
        let mut request_count = 0;
        for (id, _) in &requests {
            request_count = request_count.max(id.0 as usize + 1);
        }

        let budgets = Budgets::of(self, request_count)?;
        let worlds = self.init_states();
        let first = worlds.first()?;
        self.cache.reducing.has_tried_steps.store(true, Relaxed);

        // The graph also tries steps that no run takes, so a panic of the machine is no finding here: the step just
        // gets no edge. If a run does take it, the search panics too, and reports that.
        let perform = |id, node: &_, step: &_, crashes, crash_point| {
            let transition = || self.local_transition(id, node, step, self.writes(crashes), crash_point);
            quietly(transition).ok()
        };
        // Prunes a step that breaks the scope's custom bound even as the only step of a run.
        let within = |id, transition: &_| self.is_within_alone(first, id, transition);

        let may_get =
            |id, node: &_, number, request: &_| self.may_get_alone(first, id, node, number, request);

        let mut builder = Builder::new(budgets, self.replicas, &perform, &within, &may_get);
        builder.timers = self.timer_totals();
        builder.requests = requests;
        // Whether a crash may interrupt a step, and whether it destroys the memory, the disk, or either.
        builder.crash_within = self.crash_within;
        builder.crash_takes = self.crash_loss();
        // Foretold crashes are assigned to replicas in advance. Otherwise all replicas draw on one budget.
        builder.shares_crashes = !self.foretold;
        builder.max_steps = max_steps;
        builder.max_depth = self.cache.reducing.depth.load(Relaxed);

        // The graph grows from the initial nodes and messages. A message to a node outside the scope never arrives.
        for world in &worlds {
            for (id, node) in self.ids().zip(world.nodes()) {
                builder.root(id, node, &world.left);
            }
            for sent in world.network.messages() {
                if sent.to.0 < self.replicas {
                    builder.sent_at_start(sent);
                }
            }
        }

        // Add each missing step once for every possible number of remaining crashes, so that the next search
        // does not miss a variant of it.
        for missing in &learned {
            for crashes in 0..=self.crashes {
                builder.force(&MissingStep { crashes, ..missing.clone() });
            }
        }

        // Closing explores everything that is reachable from these, up to the step limit.
        builder.close(max_shallow_steps)
    }

    /// The possible requests: the script, and those that clients sent in an earlier search.
    fn possible_requests(&self, learned: &[MissingStep<M>]) -> Vec<(RequestId, M::Request)> {
        let mut requests = Vec::new();
        for request in &self.requests {
            requests.push((RequestId(requests.len() as u64), request.clone()));
        }

        let scripted = requests.len() as u64;
        for (_, (id, request)) in &self.cache.reducing.trial().requests {
            if id.0 >= scripted {
                requests.push((*id, request.clone()));
            }
        }

        for missing in learned {
            if let Step::Request { id, request } = &missing.step
                && !requests.contains(&(*id, request.clone()))
            {
                requests.push((*id, request.clone()));
            }
        }
        requests
    }

    /// Whether the scope's custom bound allows this step if it is the only step of a run. That test suffices
    /// for a bound that forbids certain events. It serves only to keep the local graph small: if a search takes
    /// a pruned step anyway, it reports the step as missing.
    ///
    /// The bound is evaluated on the initial world `first`, with the step's node, messages and observations put in.
    fn is_within_alone(&self, first: &World<M, G>, id: NodeId, step: &Transition<M>) -> bool {
        let Some((_, within)) = &self.bound else { return true };
        let evaluate_bound = || {
            let mut world = first.clone();
            let mut network = Network::default();
            for sent in &step.sends {
                network.add(sent.clone(), NetworkKind::Monotone);
            }
            world.network = Shared::new(network);
            world.nodes[usize::from(id.0)] = step.node.clone();

            let mut ghost = G::clone(&world.ghost);
            for seen in &step.seen {
                ghost.observe(id, seen);
            }
            world.ghost = Shared::new(ghost);

            within(&world)
        };
        // No run may reach this artificial world, so the bound may panic on it. Keeping the step is always safe.
        quietly(evaluate_bound).unwrap_or(true)
    }

    /// Checks a step of the search against the reduction. If the step is missing from the local graph, the
    /// search is invalid and must restart. With a `dead` predicate, the step is recorded, so that messages dropped before
    /// it are also tested after it. `taken` is the replica's part of `event`.
    pub(crate) fn check_step(
        &self,
        reducer: &Reducer<M>,
        world: &World<M, G>,
        event: &Event<M>,
        next: &World<M, G>,
        taken: &Transition<M>,
    ) {
        let id = taken.id;
        let reduction = match reducer {
            Reducer::Graph(reduction) => reduction,
            Reducer::Stated(checked) => {
                // The remaining crashes are part of a local state, so a crash may change that of every replica.
                let has_crashed = world.left.crashes != next.left.crashes;
                for replica in self.ids().filter(|replica| *replica == id || has_crashed) {
                    let crashes_before = world.left.crashes.of(replica);
                    let crashes_after = next.left.crashes.of(replica);
                    checked.step(
                        replica.0,
                        world.node(replica),
                        crashes_before,
                        next.node(replica),
                        crashes_after,
                    );
                }
                return;
            }
        };

        let node = world.node(id);
        let crashes = world.left.crashes.of(id);
        // A local state is closed if all its successors are known.
        // Nothing is dropped in any other, so a missing step is harmless there.
        if reducer.knows(event, taken) || !reduction.is_closed(id, node, crashes) {
            return;
        }

        if let Some((id, step, crash_point)) = step_of(self, world, event) {
            reduction.note_missing(MissingStep { id, node: node.clone(), crashes, step, crash_point });
        }
    }

    /// Notes messages in `next` that the local graph did not predict. The search is then invalid, and must restart.
    pub(crate) fn note_unforeseen(
        &self,
        reducer: &Reducer<M>,
        next: &World<M, G>,
        messages: &[&Shared<Envelope<M::Message>>],
    ) {
        let Reducer::Graph(graph) = reducer else { return };
        for &sent in messages {
            let id = sent.to;
            let step = Step::Message(sent.clone());
            let crashes = next.left.crashes.of(id);
            graph.note_missing(MissingStep {
                id,
                node: next.node(id).clone(),
                crashes,
                step,
                crash_point: None,
            });
        }
    }

    /// Notes that events are being listed. A claim that does so depends on dead messages if their deliveries are events.
    pub(crate) fn note_listing(&self) {
        if TRYING.get() && self.network != NetworkKind::Monotone {
            self.cache.reducing.was_read.store(true, Relaxed);
        }
    }

    /// Checks that claims, bounds and clients do not depend on dropped messages, by restoring a sample of
    /// them.
    pub(crate) fn check_drop(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
        next: &World<M, G>,
        envelope: &Shared<Envelope<M::Message>>,
    ) {
        let hash =
            envelope.digest() ^ next.ghost.digest() ^ next.network.digest() ^ next.node(envelope.to).digest();
        let is_sampled = self.cache.reducing.tried.load(Relaxed) < EARLY_DROPS || hash.is_multiple_of(256);
        // A claim may itself compute successors. Skip those, because they are not steps of the search.
        if !is_sampled || TRYING.get() {
            return;
        }

        self.cache.reducing.tried.fetch_add(1, Relaxed);
        let mut network = Network::clone(&next.network);
        network.add(envelope.clone(), self.network);
        if self.is_fifo() {
            network.order.send((envelope.from, envelope.to), envelope.clone());
        }

        let restored = World { network: Shared::new(network), ..next.clone() };
        TRYING.set(true);
        let differs = quietly(|| self.differs(world, event, next, &restored));
        TRYING.set(false);

        // Ignore a panicking claim here: it also panics in the search, which reports it.
        if differs == Ok(true) {
            self.cache.reducing.was_read.store(true, Relaxed);
        }
    }

    /// Whether the bound, a client or a claim tells the world `next` from `restored`, which also has the dropped message.
    pub(super) fn differs(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
        next: &World<M, G>,
        restored: &World<M, G>,
    ) -> bool {
        // Claims and clients never see a world that the bound excludes.
        if !self.is_within_bound(next) {
            return self.is_within_bound(restored);
        }

        let differs = |claim: &Claim<Self>| {
            claim.at_state(self, next) != claim.at_state(self, restored)
                || claim.at_end(self, next) != claim.at_end(self, restored)
                || claim.over_step(self, world, event, next) != claim.over_step(self, world, event, restored)
        };
        !self.is_within_bound(restored)
            || (self.clients.is_some() && self.asks(next) != self.asks(restored))
            || (self.readers.filter.is_some()
                && self.allowed_requests(next) != self.allowed_requests(restored))
            || self.own_claims().iter().any(differs)
    }

    pub(super) fn has_step_claims(&self) -> bool {
        self.own_claims().iter().any(|claim| matches!(claim.shape(), Shape::AlwaysStep(_)))
    }
}
