//! Applies the dead-message reduction during a search, and checks its assumptions.
//!
//! * A message is *dead* if its delivery can never have an effect again. The search drops it from the network.
//! * A *local state* is the state of one replica, with the number of crashes that it may still suffer.
//! * The *local graph* holds the local states of each replica and the steps between them. It is built before the
//!   search, and tells which messages are dead. A scope may instead *state* that, with its `dead` predicate.
//! * A *label* is a fixed-size record of the timer firings, crashes and requests that must precede a local state or a
//!   message. The graph omits steps whose labels exceed the scope's budgets.
//! * A step is *missing* if the search meets it but the graph lacks it. The search then restarts with a graph that has
//!   *learned* the step. It also restarts if the `dead` predicate is *refuted*: a dropped message has an effect.

use super::node_input::step_of;
use crate::plural::plural;
use crate::unreduced::Unreduced;
use crate::world::cache::interner::Operation;
use crate::world::reduction::local::{Budgets, Builder, Checked, MessageStatus, MissingStep, Reduction};
use crate::world::reduction::reducer::Reducer;
use crate::world::state::node::{Step, Transition};
use crate::world::{Checkable, Envelope, Event, Ghost, Network, NetworkKind, Shared, World, WorldModel};
use quorate_machine::{NodeId, RequestId};
use quorate_spec::{Claim, Claims, Remarks, Spec};
use stateright::Model;
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::PoisonError;
use std::sync::atomic::Ordering::Relaxed;

/// The first this many dropped messages are all tested, to confirm that no claim or bound depends on them.
/// After that, one in 256 is tested.
const EARLY_DROPS: u64 = 2_000;

thread_local! {
    /// Whether this thread is evaluating claims with a dropped message restored.
    static TRYING: Cell<bool> = const { Cell::new(false) };
}

impl<M: Checkable, G: Ghost<M>> WorldModel<M, G> {
    /// Sets up the reduction for a new search, which usually means building the local graph.
    pub(crate) fn begin_reduction(&self) {
        // Cached steps are marked as known to the previous graph, so the cache is emptied.
        self.forget();
        self.reducing.set(None);
        self.reducing.failures.lock().unwrap_or_else(PoisonError::into_inner).clear();
        self.reducing.cache_hits.store(0, Relaxed);
        // Random runs, which have no step cache, are never reduced.
        if !self.scope().is_reduced() || self.steps.is_none() || Unreduced::is_requested() {
            return;
        }

        // Message variants that an earlier search wrongly dropped are kept in this one.
        let refuted = self.reducing.refuted.lock().unwrap_or_else(PoisonError::into_inner);
        let mut kept = Vec::new();
        for (variant, _) in &*refuted {
            kept.push(*variant);
        }
        drop(refuted);

        self.reducing.dropped.store(0, Relaxed);
        self.reducing.tried.store(0, Relaxed);
        self.reducing.set(match self.scope().dead {
            Some(dead) => Some(Reducer::Stated(Checked::new(dead, kept))),
            None => self.local_graph().map(Reducer::Graph),
        });
    }

    /// Turns the reduction off, and returns its statistics and failures as remarks. After missing steps or a refuted
    /// predicate, the remarks ask for another search (`again`), and the causes are saved for it.
    pub(crate) fn end_reduction(&self) -> Remarks {
        let mut remarks = Remarks::default();
        let dropped = self.reducing.dropped.load(Relaxed);
        let tried = self.reducing.tried.load(Relaxed);
        let describe = |by: String| {
            format!(
                "dead messages dropped {}, {by}; {} checked against claims and bounds",
                plural(dropped, "time"),
                plural(tried, "drop")
            )
        };

        match self.reducing.current().as_deref() {
            Some(Reducer::Graph(graph)) => {
                let mut missing_steps = graph.missing_steps();
                remarks.again = !missing_steps.is_empty();
                remarks.reductions.push(describe(graph.describe()));

                let mut learned = self.reducing.learned.lock().unwrap_or_else(PoisonError::into_inner);
                learned.append(&mut missing_steps);
            }
            Some(Reducer::Stated(checked)) => {
                let (states, pairs) = checked.tried();
                remarks.again = checked.is_refuted();
                let mut refuted = self.reducing.refuted.lock().unwrap_or_else(PoisonError::into_inner);
                for (_, example) in &*refuted {
                    remarks.lines.push(format!(
                        "declared dead but has an effect, so messages of this variant are kept: {example}"
                    ));
                }

                refuted.append(&mut checked.refuted());
                let by = format!(
                    "by the `dead` predicate, each verified in all later local states ({}, {})",
                    plural(pairs, "pair"),
                    plural(states, "local state")
                );
                remarks.reductions.push(describe(by));
            }
            None => {}
        }

        self.reducing.set(None);
        let failures = self.reducing.failures.lock().unwrap_or_else(PoisonError::into_inner);
        remarks.failures.extend(failures.iter().cloned());
        drop(failures);
        self.forget();
        remarks
    }

    /// Builds the local graph; `None` if the scope's budgets do not fit into a label, or it has no initial state.
    pub(crate) fn local_graph(&self) -> Option<Reduction<M>> {
        let scope = self.scope();
        let learned = self.reducing.learned.lock().unwrap_or_else(PoisonError::into_inner).clone();
        let requests = self.requests(&learned);
        // A label needs room for every request id up to the highest.
        let mut request_count = 0;
        for (id, _) in &requests {
            request_count = request_count.max(id.0 as usize + 1);
        }

        let budgets = Budgets::of(scope, request_count)?;
        let worlds = self.init_states();
        let first = worlds.first()?;

        // The graph also tries steps that no run takes, so a panic of the machine is no finding here: the step just
        // gets no edge. If a run does take it, the search panics too, and reports that.
        let perform = |id, node: &_, step: &_, crashes, crash_point| {
            let transition = || self.local_transition(id, node, step, self.writes(crashes), crash_point);
            catch_unwind(AssertUnwindSafe(transition)).ok()
        };
        // Prunes a step that breaks the scope's custom bound even as the only step of a run.
        let within = |id, transition: &_| self.is_within_alone(first, id, transition);

        let mut builder = Builder::new(budgets, scope.replicas, &perform, &within);
        builder.timers = scope.timer_totals();
        builder.requests = requests;
        // Whether a crash may interrupt a step, and whether it destroys the memory, the disk, or either.
        builder.crash_within = scope.crash_within;
        builder.crash_takes = scope.crash_loss();
        // Foretold crashes are assigned to replicas in advance. Otherwise all replicas draw on one budget.
        builder.shares_crashes = !scope.foretold;
        builder.max_steps = self.max_local_steps;

        // The graph grows from the initial nodes and messages. A message to a node outside the scope never arrives.
        for world in &worlds {
            for (id, node) in self.ids().zip(world.nodes()) {
                builder.root(id, node, world.left());
            }
            for sent in world.network.messages() {
                if sent.to.0 < scope.replicas {
                    builder.sent_at_start(sent);
                }
            }
        }

        // Add each missing step once for every possible number of remaining crashes, so that the next search
        // does not miss a variant of it.
        for missing in &learned {
            for crashes in 0..=scope.crashes {
                builder.force(&MissingStep { crashes, ..missing.clone() });
            }
        }

        // Closing explores everything that is reachable from these, up to the step limit.
        Some(builder.close())
    }

    /// The possible requests: the script, and those that clients sent in an earlier search.
    fn requests(&self, learned: &[MissingStep<M>]) -> Vec<(RequestId, M::Request)> {
        let mut requests = Vec::new();
        for request in &self.scope().requests {
            requests.push((RequestId(requests.len() as u64), request.clone()));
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
        let Some((_, within)) = self.scope().bound else { return true };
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
        catch_unwind(AssertUnwindSafe(evaluate_bound)).unwrap_or(true)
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
        // `known` marks the steps that the graph has. A local state is closed if all its successors are known.
        // Nothing is dropped in any other, so a missing step is harmless there.
        if taken.known.load(Relaxed) || !reduction.is_closed(id, node, crashes) {
            return;
        }

        if let Some((id, step, crash_point)) = step_of(self.scope(), world, event) {
            reduction.note_missing(MissingStep { id, node: node.clone(), crashes, step, crash_point });
        }
    }

    /// Whether delivering the message can still have an effect in this world (alive) or not (dead).
    pub(crate) fn status(
        &self,
        reducer: &Reducer<M>,
        world: &World<M, G>,
        envelope: &Shared<Envelope<M::Message>>,
    ) -> MessageStatus {
        let Some(node) = world.nodes.get(usize::from(envelope.to.0)) else { return MessageStatus::Alive };
        if node.is_unstarted {
            return MessageStatus::Alive;
        }

        let crashes = world.left.crashes.of(envelope.to);
        match reducer {
            Reducer::Graph(reduction) => reduction.status(node, crashes, envelope),
            Reducer::Stated(checked) if checked.is_dead(node, crashes, envelope) => MessageStatus::Dead,
            Reducer::Stated(_) => MessageStatus::Alive,
        }
    }

    /// Drops from `next` the messages that have become dead since `world`. If the local graph did not predict a
    /// message, the search is invalid and must restart. The dead messages are appended to `dropped`.
    pub(crate) fn drop_dead(
        &self,
        reducer: &Reducer<M>,
        world: &World<M, G>,
        next: &mut World<M, G>,
        dropped: &mut Vec<Shared<Envelope<M::Message>>>,
    ) {
        let crashed = world.left.crashes != next.left.crashes;
        let has_changed = |to: NodeId| -> bool {
            let to = usize::from(to.0);
            crashed || to >= next.nodes.len() || !world.nodes[to].same(&next.nodes[to])
        };

        let first_dead = dropped.len();
        // The resulting network is cached under the identities of this network and of the dead messages.
        let mut key = Operation::DropDead.on(&next.network);
        for sent in next.network.messages() {
            // A message that was alive stays alive until its receiver changes.
            let was_in_flight = || world.network.same(&next.network) || world.network.contains(sent);
            if !has_changed(sent.to) && was_in_flight() {
                continue;
            }

            match self.status(reducer, next, sent) {
                MessageStatus::Dead => {
                    key = key.and(sent.serial());
                    dropped.push(sent.clone());
                }
                MessageStatus::Alive => {}
                MessageStatus::Unforeseen => {
                    let id = sent.to;
                    let step = Step::Message(sent.clone());
                    let node = next.node(id).clone();
                    let crashes = next.left.crashes.of(id);
                    if let Reducer::Graph(graph) = reducer {
                        graph.note_missing(MissingStep { id, node, crashes, step, crash_point: None });
                    }
                }
            }
        }

        let dead = &dropped[first_dead..];
        if dead.is_empty() {
            return;
        }

        next.network = self.interner.result(key).unwrap_or_else(|| {
            let mut network = Network::clone(&next.network);
            network.retain(|envelope| !dead.iter().any(|dead| dead.same(envelope)));
            self.interner.computed(key, network)
        });
    }

    /// Checks that claims, bounds and clients do not depend on dropped messages, by restoring a sample of
    /// them.
    pub(crate) fn check_drops(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
        next: &World<M, G>,
        dropped: &[Shared<Envelope<M::Message>>],
    ) {
        // A claim may itself compute successors. Skip those, because they are not steps of the search.
        if dropped.is_empty() || TRYING.get() {
            return;
        }

        for envelope in dropped {
            let number = self.reducing.dropped.fetch_add(1, Relaxed);
            let hash = (envelope.digest() ^ next.ghost.digest()) as u64 ^ number;
            let is_sampled = number < EARLY_DROPS || hash.is_multiple_of(256);
            if !is_sampled {
                continue;
            }

            self.reducing.tried.fetch_add(1, Relaxed);
            let mut network = Network::clone(&next.network);
            network.add(envelope.clone(), NetworkKind::Monotone);

            let restored = World { network: Shared::new(network), ..next.clone() };
            TRYING.set(true);
            let differs = catch_unwind(AssertUnwindSafe(|| self.differs(world, event, next, &restored)));
            TRYING.set(false);

            // Ignore a panicking claim here: it also panics in the search, which reports it.
            if let Ok(Some(reader)) = differs {
                self.reducing.fail(format!(
                    "{reader} depends on a dead message, {envelope:?}: search the scope \
                     with `reduced: false`"
                ));
            }
        }
    }

    /// Compares the world `next` with `restored`, which is the same world with the dropped message restored.
    /// Returns a description of the bound, client function or claim that gives different results in the two, if
    /// any.
    fn differs(
        &self,
        world: &World<M, G>,
        event: &Event<M>,
        next: &World<M, G>,
        restored: &World<M, G>,
    ) -> Option<String> {
        if let Some((description, within)) = self.scope().bound
            && within(next) != within(restored)
        {
            return Some(format!("the bound `{description}`"));
        }
        if self.scope().clients.is_some() && self.asks(next) != self.asks(restored) {
            return Some("the choice of client requests".to_owned());
        }

        let differs = |claim: &&Claim<Self>| {
            claim.at_state(self, next) != claim.at_state(self, restored)
                || claim.at_end(self, next) != claim.at_end(self, restored)
                || claim.over_step(self, world, event, next) != claim.over_step(self, world, event, restored)
        };
        self.own_claims().iter().find(differs).map(|claim| format!("claim {}", claim.id()))
    }

    /// The world's claims, listed once and cached.
    pub(crate) fn own_claims(&self) -> &[Claim<Self>] {
        self.own_claims.get_or_init(|| {
            let mut claims = Claims::default();
            Spec::claims(self, &mut claims);
            claims.as_slice().to_vec()
        })
    }
}
