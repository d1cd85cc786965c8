//! Builds the local graph: every state that a single replica can be in, and its steps for every input that it
//! can receive.
//!
//! A *local state* is a replica's node with the number of crashes that it may still suffer. Its *inbox* lists every
//! message that may be sent to the replica. `state` and `number` are the indices of a local state and of such a message.
//!
//! A *label* counts the timer firings, crashes and requests that must precede a state or a message. A step is pruned if
//! its label exceeds the scope's budgets, unless it is *forced*: a search has met it. A state or message is *dirty*
//! until its new labels have been *propagated* along its edges. An *idle* step has no effect.
//!
//! Labels cannot rule out that a message causes its own cause. A node that sends "the highest number heard, plus one"
//! therefore has an endless graph, although its runs are short. So steps beyond a *depth*, the length of the chain of
//! steps that leads to them, are *deferred*. If they would multiply the graph, it stays *shallow*: a search that takes
//! one of them finds it missing, and starts again with a deeper graph.

use super::Reduction;
use super::depths::Depths;
use super::label::{Budgets, Used};
use super::parts::{MissingStep, is_idle};
use super::transitions::{Dirty, Edge, Local, LocalGraph};
use crate::engine::Watchdog;
use crate::engine::signals::graph_limit::MAX_GRAPH_STEPS;
use crate::world::cache::shared::next_serial;
use crate::world::scope::CrashLoss;
use crate::world::state::node::{CrashPoint, Step, Transition};
use crate::world::{Checkable, Envelope, Node, Shared};
use quorate_flat::Map;
use quorate_machine::{Driver, Machine, NodeId, RequestId};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

/// The limits of the search are polled once in this many calls of [`Builder::must_stop`].
const CALLS_PER_POLL: usize = 64;

/// The depth of the first graph of a scope.
pub(crate) const FIRST_DEPTH: usize = 16;

/// Deferred steps are included if they enlarge the graph by at most this factor.
const MAX_GROWTH: usize = 3;

/// Performs a step on a node with the given number of crashes left; `None` if it panicked.
pub(crate) type Perform<'a, M> =
    &'a dyn Fn(NodeId, &Shared<Node<M>>, &Step<M>, u8, Option<CrashPoint>) -> Option<Arc<Transition<M>>>;

/// A predicate that says whether the scope's custom bound allows a step, ignoring the rest of the run.
pub(crate) type Within<'a, M> = &'a dyn Fn(NodeId, &Transition<M>) -> bool;

/// A predicate that says whether a node in this state may get a request, ignoring the rest of the run.
pub(crate) type MayGet<'a, M> =
    &'a dyn Fn(NodeId, &Shared<Node<M>>, RequestId, &<M as Machine>::Request) -> bool;

/// How a step is explored. By default it uses no budget, delivers no message and runs to its end.
#[derive(Clone, Copy, Default)]
struct StepOptions {
    used: Used,
    /// The index of the delivered message in its receiver's inbox.
    message: Option<u32>,
    crash_point: Option<CrashPoint>,
    /// See [`Edge::is_forced`].
    is_forced: bool,
}

impl StepOptions {
    fn using(used: Used) -> Self {
        StepOptions { used, ..StepOptions::default() }
    }
}

/// A local graph under construction.
pub(crate) struct Builder<'a, M: Machine> {
    pub(crate) perform: Perform<'a, M>,
    pub(crate) within: Within<'a, M>,
    pub(crate) may_get: MayGet<'a, M>,
    pub(crate) timers: Map<M::TimerKind, u32>,
    /// The requests that clients may send.
    pub(crate) requests: Vec<(RequestId, M::Request)>,
    /// Whether a crash may occur between two outputs.
    pub(crate) crash_within: bool,
    /// The data that a crash destroys.
    pub(crate) crash_takes: CrashLoss,
    /// Whether all replicas share one crash budget.
    pub(crate) shares_crashes: bool,
    /// The number of local steps after which the graph is truncated.
    pub(crate) max_steps: usize,
    pub(crate) max_depth: usize,
    deferred: Vec<(u32, Step<M>, StepOptions)>,
    /// The steps that were explored after the shallow graph was complete.
    deep_steps: Option<Vec<Arc<Transition<M>>>>,
    depths: Depths,
    graph: LocalGraph,
    /// The local states and each replica's incoming messages, stored at the indices that `graph` uses for them.
    nodes: Vec<Shared<Node<M>>>,
    inboxes: Vec<Vec<Shared<Envelope<M::Message>>>>,
    steps: usize,
    serial: u64,
    calls: usize,
    /// Whether a limit of the search has stopped the exploration.
    is_stopped: bool,
}

impl<'a, M: Checkable> Builder<'a, M> {
    /// An empty graph without timers or requests. The caller sets those fields from its scope.
    pub(crate) fn new(
        budgets: Budgets,
        replicas: u16,
        perform: Perform<'a, M>,
        within: Within<'a, M>,
        may_get: MayGet<'a, M>,
    ) -> Self {
        let replicas = usize::from(replicas);
        let mut inboxes = Vec::new();
        for _ in 0..replicas {
            inboxes.push(Vec::new());
        }

        Builder {
            perform,
            within,
            may_get,
            timers: Map::new(),
            requests: Vec::new(),
            crash_within: false,
            crash_takes: CrashLoss::Memory,
            shares_crashes: false,
            max_steps: MAX_GRAPH_STEPS,
            max_depth: FIRST_DEPTH,
            deferred: Vec::new(),
            deep_steps: None,
            depths: Depths::default(),
            graph: LocalGraph::new(budgets, replicas),
            nodes: Vec::new(),
            inboxes,
            steps: 0,
            serial: next_serial(),
            calls: 0,
            is_stopped: false,
        }
    }

    /// Adds an initial local state of replica `id`.
    pub(crate) fn root(&mut self, id: NodeId, node: &Shared<Node<M>>, left: &crate::world::RemainingBudgets) {
        let label = self.graph.budgets.start(id, left);
        let state = self.intern_state(id, node, left.crashes.of(id));
        self.graph.reach(state, label);
    }

    /// Adds a message that is in flight in the initial state.
    pub(crate) fn sent_at_start(&mut self, envelope: &Shared<Envelope<M::Message>>) {
        let empty_label = self.graph.budgets.empty_label();
        let number = self.intern_message(envelope);
        self.graph.send(envelope.to, number, empty_label);
    }

    /// Adds a step that a search really took, even if the labels (causal pasts) say that it is impossible.
    pub(crate) fn force(&mut self, missing: &MissingStep<M>) {
        let empty_label = self.graph.budgets.empty_label();
        let state = self.intern_state(missing.id, &missing.node, missing.crashes);
        self.graph.reach(state, empty_label);

        let message = match &missing.step {
            Step::Message(envelope) => {
                self.sent_at_start(envelope);
                Some(self.intern_message(envelope))
            }
            _ => None,
        };
        let options =
            StepOptions { used: Used::default(), message, crash_point: missing.crash_point, is_forced: true };
        self.explore_step(state, &missing.step, options);
    }

    /// Explores until the graph reaches a fixed point or its step limit. Returns `None` if a limit of the search comes
    /// first.
    pub(crate) fn close(mut self, max_shallow_steps: usize) -> Option<Reduction<M>> {
        let shallow = self.explore(max_shallow_steps)?;
        if !shallow.is_shallow || !shallow.is_whole() {
            return Some(shallow);
        }

        let max_steps = self.max_steps.min(self.steps * MAX_GROWTH);
        self.deep_steps = Some(Vec::new());
        for (state, step, options) in &std::mem::take(&mut self.deferred) {
            self.explore_step(*state, step, *options);
        }
        let deep = self.explore(max_steps)?;
        if deep.is_whole() {
            return Some(deep);
        }

        for transition in self.deep_steps.as_deref().unwrap_or_default() {
            transition.graph.store(u64::MAX, Relaxed);
        }
        Some(shallow)
    }

    fn must_stop(&mut self) -> bool {
        self.calls += 1;
        if self.calls.is_multiple_of(CALLS_PER_POLL) {
            self.is_stopped |= Watchdog::poll();
        }
        self.is_stopped
    }

    fn explore(&mut self, max_steps: usize) -> Option<Reduction<M>> {
        while self.steps < max_steps && !self.must_stop() {
            match self.graph.next_dirty() {
                Some(Dirty::State(state)) => self.visit(state),
                Some(Dirty::Message(to, number)) => self.deliver_everywhere(to, number),
                None => break,
            }
        }

        (!self.is_stopped).then(|| Reduction {
            graph: self.graph.finish(),
            steps: self.steps,
            serial: self.serial,
            is_shallow: !self.deferred.is_empty(),
            missing_steps: Default::default(),
            since_missing: Default::default(),
        })
    }

    /// The index of a local state, which is added if it is new.
    fn intern_state(&mut self, id: NodeId, node: &Shared<Node<M>>, crashes: u8) -> u32 {
        let state = self.graph.intern_state(id, node.digest(), crashes);
        if state as usize == self.nodes.len() {
            self.nodes.push(node.clone());
        }
        state
    }

    /// The index of a message in its receiver's inbox. The message is added if it is new.
    fn intern_message(&mut self, envelope: &Shared<Envelope<M::Message>>) -> u32 {
        let number = self.graph.intern_message(envelope.to, envelope.digest());
        let inbox = &mut self.inboxes[usize::from(envelope.to.0)];
        if number as usize == inbox.len() {
            inbox.push(envelope.clone());
        }
        number
    }

    /// For a local state: the replica's id, its node state, and the number of crashes that it may still suffer.
    fn local(&self, state: u32) -> (NodeId, Shared<Node<M>>, u8) {
        let Local { id, crashes, .. } = self.graph.states[state as usize];
        (id, self.nodes[state as usize].clone(), crashes)
    }

    /// Explores a local state that has a new label (causal past). Its timers, requests and crashes
    /// are explored once. Deliveries are reconsidered on each visit, because the label may make
    /// more of them possible.
    fn visit(&mut self, state: u32) {
        let local = &mut self.graph.states[state as usize];
        if !local.is_begun {
            local.is_begun = true;
            self.explore_local_steps(state);
        }

        let (id, node, _) = self.local(state);
        let mut scratch = node.driver().cloned();
        for number in 0..self.inboxes[usize::from(id.0)].len() as u32 {
            self.deliver(state, number, &mut scratch);
        }
        self.graph.propagate_from(state);
    }

    /// Explores every step from a local state except message deliveries.
    fn explore_local_steps(&mut self, state: u32) {
        let (id, node, crashes) = self.local(state);

        // The crash of another replica lowers a shared budget, and leaves this node unchanged.
        if self.shares_crashes && crashes > 0 {
            let to = self.intern_state(id, &node, crashes - 1);
            let edge =
                Edge { message: None, used: Used::default(), to, sends: Box::default(), is_forced: false };
            self.graph.add(state, edge);
        }

        // A node that is down, or has yet to start, can only start.
        let Some(driver) = node.driver().filter(|_| !node.is_unstarted) else {
            self.explore_step(state, &Step::Restart, StepOptions::default());
            return;
        };

        let timers = std::mem::take(&mut self.timers);
        for (index, (&kind, _)) in timers.iter().enumerate() {
            if driver.armed().contains(&kind) {
                let used = Used { timer: Some(index), ..Used::default() };
                self.explore_step(state, &Step::Timer(kind), StepOptions::using(used));
            }
        }
        self.timers = timers;

        for index in 0..self.requests.len() {
            let (number, request) = self.requests[index].clone();
            if (self.may_get)(id, &node, number, &request) {
                let used = Used { request: Some(number.0 as usize), ..Used::default() };
                self.explore_step(state, &Step::Request { id: number, request }, StepOptions::using(used));
            }
        }

        if node.next_sync().is_some() {
            self.explore_step(state, &Step::Sync, StepOptions::default());
        }

        if crashes > 0 {
            let options = StepOptions::using(Used { crash: true, ..Used::default() });
            // `crash_takes` is what a crash may destroy: the memory and all but `keep` unsynced writes, or the disk.
            if self.crash_takes != CrashLoss::Disk {
                for keep in 0..=node.unsynced().len() {
                    self.explore_step(state, &Step::Crash { keep }, options);
                }
            }

            if self.crash_takes != CrashLoss::Memory {
                self.explore_step(state, &Step::Wipe, options);
            }
        }
    }

    /// Delivers a message that has a new label in every known local state of its receiver.
    fn deliver_everywhere(&mut self, to: NodeId, number: u32) {
        let replica = usize::from(to.0);
        for index in 0..self.graph.by_replica[replica].len() {
            let state = self.graph.by_replica[replica][index];
            self.deliver(state, number, &mut None);
        }
        self.graph.propagate_message(to, number);
    }

    /// Delivers a message in a local state, unless the pair was already tried or their labels (causal pasts)
    /// rule it out. `scratch` is a reusable copy of that state's driver, or `None`.
    fn deliver(&mut self, state: u32, number: u32, scratch: &mut Option<Driver<M>>) {
        let node = &self.nodes[state as usize];
        if node.driver().is_none() || node.is_unstarted || !self.graph.is_due(state, number) {
            return;
        }

        let id = self.graph.states[state as usize].id;
        let envelope = self.inboxes[usize::from(id.0)][number as usize].clone();
        if is_idle(node, &envelope, scratch) {
            self.steps += 1;
            self.graph.mark_tried(state, number);
        } else {
            let options = StepOptions { message: Some(number), ..StepOptions::default() };
            self.explore_step(state, &Step::Message(envelope), options);
        }
    }

    /// Records the depths of a step's results, unless one of them is new and too deep.
    fn admit_depth(&mut self, node: &Shared<Node<M>>, step: &Step<M>, transition: &Transition<M>) -> bool {
        let message = if let Step::Message(envelope) = step { Some(envelope.digest()) } else { None };
        let mut results = vec![transition.node.digest()];
        for sent in &transition.sends {
            results.push(sent.digest());
        }
        self.depths.admit(node.digest(), message, &results, self.max_depth)
    }

    /// Performs one step from a local state, including every crash between its outputs, and records the
    /// edges.
    fn explore_step(&mut self, state: u32, step: &Step<M>, options: StepOptions) {
        if self.must_stop() {
            return;
        }

        let StepOptions { used, message, crash_point, is_forced } = options;
        self.steps += 1;
        let (id, node, crashes) = self.local(state);
        if let Some(number) = message {
            self.graph.mark_tried(state, number);
        }

        let transition = (self.perform)(id, &node, step, crashes, crash_point);
        let possible = transition.filter(|transition| is_forced || (self.within)(id, transition));
        let Some(transition) = possible else {
            // The step panics or violates the custom bound, so it gets no edge. Still count the delivery as
            // having an effect. If a search takes the step anyway, it reports the step as missing from the
            // graph.
            if let Some(number) = message {
                self.graph.mark_effective(state, number);
            }
            return;
        };

        if let Some(deep_steps) = &mut self.deep_steps {
            deep_steps.push(Arc::clone(&transition));
        } else if !is_forced && !transition.idle && !self.admit_depth(&node, step, &transition) {
            if let Some(number) = message {
                self.graph.mark_effective(state, number);
            }
            return self.deferred.push((state, step.clone(), options));
        }

        // A search checks this number to confirm that its step is in the graph.
        transition.graph.store(self.serial, Relaxed);
        if transition.idle && !is_forced {
            return;
        }

        let has_crashed = used.crash || crash_point.is_some();
        let crashes_after = if has_crashed { crashes.saturating_sub(1) } else { crashes };
        let to = self.intern_state(id, &transition.node, crashes_after);
        let mut sends = Vec::new();
        for sent in &transition.sends {
            // A message to a node outside the scope is never delivered.
            if usize::from(sent.to.0) < self.inboxes.len() {
                sends.push((sent.to, self.intern_message(sent)));
            }
        }

        let edge = self.graph.add(state, Edge { message, used, to, sends: sends.into(), is_forced });
        if !transition.idle
            && let Some(number) = message
        {
            self.graph.mark_effective(state, number);
        }
        self.graph.propagate(state, edge);

        if self.crash_within && crashes > 0 && !has_crashed {
            let used = Used { crash: true, ..used };
            // A crash before the first output equals a crash before the step, so it is skipped.
            for (outputs, unsynced) in transition.unsynced_at.iter().enumerate().skip(1) {
                for keep in 0..=*unsynced {
                    let crash_point = Some(CrashPoint { outputs, keep });
                    self.explore_step(
                        state,
                        step,
                        StepOptions { used, message, crash_point, is_forced: false },
                    );
                }
            }
        }
    }
}
