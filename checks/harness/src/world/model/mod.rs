//! The world as a model: which events are enabled, and what each does.

pub(super) mod asking;
pub(super) mod builder;
pub(super) mod recorded_steps;
pub(super) mod shorthand;

use super::cache::interner::Interner;
use super::cache::shared::next_serial;
use super::caveats::excluded_steps::ExcludedKinds;
use super::caveats::out_of_scope::OutOfScope;
use super::caveats::sent_requests::SentRequests;
use super::caveats::sent_variants::SentVariants;
use super::reduction::merge_threshold::Merging;
use super::reduction::orbits::Orbits;
use super::reduction::reducer::{Reducer, Reducing};
use super::scope::budgets::TimerTable;
use super::state::network::Envelope;
use super::state::node::inputs::NodeInputs;
use super::state::node::{Outputs, Transition};
use super::{Checkable, Event, Ghost, Memo, NetworkKind, Observation, Scope, Shared, Streams, World};
use crate::expansion::{Judging, PerState};
use crate::graph_limit::MAX_GRAPH_STEPS;
use crate::{guard::quietly, stated};
use quorate_machine::NodeId;
use quorate_spec::{Claim, Claims, Kind};
use recorded_steps::Repeats;
use stateright::Model;
use std::{
    fmt,
    panic::AssertUnwindSafe,
    sync::{Arc, OnceLock, atomic::AtomicUsize, atomic::Ordering::Relaxed},
};

/// A function that adds claims. It is pure, so a panic leaves nothing half changed.
type AddClaims<W> = AssertUnwindSafe<Box<dyn Fn(&mut Claims<W>) + Send + Sync>>;

/// What a world knows about its first starts. `step/initial.rs` fills it in.
#[derive(Default)]
pub(super) struct FirstStart {
    /// The nodes whose first start does more than set timers.
    pub(super) acting: OnceLock<Vec<NodeId>>,
    /// One order of starts for each distinct result, beginning with the order of the ids.
    pub(super) orders: OnceLock<Vec<Vec<NodeId>>>,
    /// Whether runs also begin before the starts.
    pub(super) is_shown: OnceLock<bool>,
}

/// The model of a world: machines of type `M` in a [`Scope`], with the ghost history `G`.
#[must_use = "nothing is checked until the world is searched, as by `quorate::test::complete`"]
pub struct WorldModel<M: Checkable, G: Ghost<M> = ()> {
    scope: Scope<M, G>,
    pub(super) claims: Vec<AddClaims<Self>>,
    /// The cache of replica steps; `None` for random runs, which rarely repeat a step.
    pub(super) steps: Option<Memo<Transition<M>>>,
    timer_table: AssertUnwindSafe<OnceLock<TimerTable<M::TimerKind>>>,
    pub(super) interner: Interner,
    /// Identifies this model in the caches that nodes hold.
    pub(super) serial: u64,
    /// The requests that may be sent in the state that is being expanded.
    pub(super) offered: PerState,
    /// Which node may get a request; `None` if any may.
    pub(super) filter: Option<asking::Filter<M, G>>,
    pub(super) reducing: Reducing<M>,
    pub(super) merging: Merging,
    pub(super) first_start: FirstStart,
    /// Replaces [`Scope::past`], which cannot capture a value.
    first_ghost: AssertUnwindSafe<Option<Box<G>>>,
    pub(super) repeats: Repeats<M>,
    /// The inputs of each node before its first start.
    pub(super) first_inputs: NodeInputs,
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
    /// One more than the most rounds with which the running check has called [`WorldModel::settles`]; 0 if it has not.
    pub(super) settling_rounds: AtomicUsize,
    /// Whether a mapping names an action for some first start, so that no start counts as silent.
    pub(super) are_starts_mapped: bool,
}

impl<M: Checkable, G: Ghost<M>> fmt::Debug for WorldModel<M, G> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "WorldModel({})", self.scope)
    }
}

impl<M: Checkable, G: Ghost<M>> WorldModel<M, G> {
    /// A world for `scope`, without claims.
    ///
    /// # Panics
    /// If the machine is [replayed](quorate_machine::Machine::IS_REPLAYED), and the network is monotone. Also if the script
    /// has more than 65,535 requests.
    pub fn new(scope: Scope<M, G>) -> Self {
        let requests = scope.requests.len();
        assert!(
            requests <= usize::from(u16::MAX),
            "{}: a script can have at most {} requests, got {requests}",
            scope.name,
            u16::MAX
        );
        assert!(
            !M::IS_REPLAYED || scope.network != NetworkKind::Monotone,
            "a monotone network delivers a message without end, and each delivery is a new state of an async node: \
             use `.lossy(lost, repeated)` or `.fifo(cuts)`"
        );

        WorldModel {
            scope,
            claims: Vec::new(),
            steps: Some(Memo::default()),
            timer_table: Default::default(),
            interner: Interner::new(),
            serial: next_serial(),
            offered: PerState::default(),
            filter: None,
            reducing: Reducing::default(),
            merging: Merging::default(),
            first_start: FirstStart::default(),
            first_ghost: AssertUnwindSafe(None),
            repeats: Repeats::default(),
            first_inputs: NodeInputs::default(),
            orbits: Orbits::default(),
            sent_requests: SentRequests::default(),
            sent_variants: SentVariants::default(),
            excluded: ExcludedKinds::default(),
            out_of_scope: OutOfScope::default(),
            max_local_steps: MAX_GRAPH_STEPS,
            own_claims: OnceLock::new(),
            unfair: Vec::new(),
            settling_rounds: AtomicUsize::new(0),
            are_starts_mapped: false,
        }
    }

    /// Disables the step cache. Use this for random runs: they rarely repeat a pair of state and input, so
    /// the cache would only fill the memory.
    pub fn forgetting(mut self) -> Self {
        self.steps = None;
        self.interner.is_digested = false;
        self
    }

    /// Searches as if the local graph were too large to build. Benchmarks use this.
    #[doc(hidden)]
    pub fn without_local_graph(mut self) -> Self {
        self.max_local_steps = 0;
        self
    }

    /// Adds claims about the world. A liveness claim turns off the reduction of dead messages.
    ///
    /// # Panics
    /// If there is a liveness claim, and the machine is [replayed](quorate_machine::Machine::IS_REPLAYED).
    pub fn claim(self, claims: fn(&mut Claims<Self>)) -> Self {
        self.claim_with(claims)
    }

    /// Like [`WorldModel::claim`], for a closure that captures variables.
    pub fn claim_with(mut self, claims: impl Fn(&mut Claims<Self>) + Send + Sync + 'static) -> Self {
        self.add_claims(claims);
        self
    }

    pub(crate) fn add_claims(&mut self, claims: impl Fn(&mut Claims<Self>) + Send + Sync + 'static) {
        self.claims.push(AssertUnwindSafe(Box::new(claims)));

        // These two caches are computed from the claims: their list, and whether the first start is a step.
        self.own_claims.take();
        self.first_start.is_shown.take();

        // A panic is ignored here; it occurs again when a check lists the claims, and is reported there.
        if quietly(|| stated::has_liveness(&*self)) == Ok(true) {
            self.keep_cycles();
        }
    }

    /// Sets the ghost with which every run begins.
    pub(crate) fn begin_with(&mut self, ghost: G) {
        *self.first_ghost = Some(Box::new(ghost));
        self.first_start.orders.take();
    }

    /// Lets the ghost see deliveries and timers. No message is dead then, since any delivery may change the ghost.
    pub(crate) fn show_inputs(&mut self) {
        self.scope.streams.get_or_insert_with(Streams::none).shows_inputs = true;
        // The cached steps lack their inputs.
        self.forget();
    }

    /// The ghost with which every run begins.
    pub(super) fn first_ghost(&self) -> G {
        self.first_ghost.as_deref().cloned().unwrap_or_else(self.scope.past)
    }

    /// Prepares for a liveness claim. Dead messages, and deliveries that only reset a timer, can be part of a fair cycle.
    pub(crate) fn keep_cycles(&mut self) {
        assert!(
            !M::IS_REPLAYED,
            "liveness cannot be checked for an async node: its state is the list of its inputs, so no state repeats. \
             Use `at_end` or `sometimes`, and list a model's liveness claims in the mapping's `unevaluated`"
        );

        if self.scope.is_reduced() {
            self.scope.reduced = false;
        }
        if self.scope.network == NetworkKind::Monotone {
            self.scope.streams.get_or_insert_with(Streams::none).has_liveness = true;
        }
    }

    /// This world as the inner part of an extended one, with nothing computed yet.
    pub(super) fn for_extension(mut self) -> Self {
        self.scope.reduced = false;
        self.first_start = FirstStart::default();
        self
    }

    /// This world for timed runs, whose scheduler decides when messages arrive, disks sync and nodes restart.
    pub(super) fn for_timed_runs(mut self) -> Self {
        self.scope.network = NetworkKind::Lossy { drops: 0, duplicates: 0 };
        self.scope.foretold = false;
        self.filter = None;
        self.scope.outlasts.clear();
        if let Some(streams) = &mut self.scope.streams {
            streams.is_fifo = false;
        }

        self.scope = self.scope.slow_disk().restarts_later();
        self.first_inputs.edit().timed.0 = Some(Default::default());
        self.for_extension().forgetting()
    }

    /// The bounds of the world.
    #[inline]
    pub fn scope(&self) -> &Scope<M, G> {
        &self.scope
    }

    /// The dead-message reducer of the running search. A scope that has none takes no lock.
    #[inline]
    fn reduction(&self) -> Option<Arc<Reducer<M>>> {
        if self.scope.reduced { self.reducing.current() } else { None }
    }

    /// [`Scope::timer_budget`], from a table.
    #[inline]
    pub(super) fn timer_budget(&self, id: NodeId, kind: M::TimerKind) -> Option<usize> {
        let table = self.timer_table.get_or_init(|| self.scope.timer_table());
        table[usize::from(id.0)].iter().find(|(other, _)| *other == kind).map(|(_, index)| *index)
    }

    /// Frees the step cache. Steps are recomputed when they are needed.
    pub fn forget(&self) {
        if let Some(steps) = &self.steps {
            steps.clear();
        }
        self.interner.clear();
        self.orbits.digests.clear();
    }

    /// The observations of `event` in `world`, in order; empty if the event is not enabled.
    pub fn observations(&self, world: &World<M, G>, event: &Event<M>) -> Vec<Observation<M>> {
        match self.transition(world, event) {
            Some(transition) => transition.seen.clone(),
            None => Vec::new(),
        }
    }

    /// Calls `with` with the outputs of `event` in `world`. Does not call it if the event is
    /// not enabled.
    pub(crate) fn with_outputs(&self, world: &World<M, G>, event: &Event<M>, with: impl FnOnce(&Outputs<M>)) {
        if let Some(transition) = self.transition(world, event) {
            with(&transition);
        }
    }

    /// The replicas' ids.
    #[inline]
    pub fn ids(&self) -> impl Iterator<Item = NodeId> + use<M, G> {
        (0..self.scope.replicas).map(NodeId)
    }

    /// Whether delivering `envelope` leaves its receiver unchanged and produces no observation.
    pub fn idle_delivery(&self, world: &World<M, G>, envelope: &Shared<Envelope<M::Message>>) -> bool {
        let event = Event::Deliver(envelope.clone());
        self.transition(world, &event).is_none_or(|transition| transition.idle)
    }
}

impl<M: Checkable, G: Ghost<M>> Model for WorldModel<M, G> {
    type State = World<M, G>;
    type Action = Event<M>;

    fn init_states(&self) -> Vec<Self::State> {
        self.initial_worlds()
    }

    fn actions(&self, world: &Self::State, events: &mut Vec<Self::Action>) {
        self.note_looking_ahead(world);
        let reduction = self.reduction();

        // A search whose reduction is refuted gets no more events, so that it ends and restarts. A claim still gets them.
        let is_over =
            |reduction: &Arc<Reducer<M>>| reduction.is_over() || self.reducing.was_read.load(Relaxed);
        if reduction.as_ref().is_some_and(is_over)
            || (self.reducing.has_noticed_delays() && !Judging::is_active())
        {
            return;
        }

        self.push_events(world, events);
        if reduction.is_some() {
            self.note_listing();
            self.note_network_reads(world);
        }
    }

    fn next_state(&self, world: &Self::State, event: Self::Action) -> Option<Self::State> {
        self.note_looking_ahead(world);
        self.after(world, &event, self.reduction())
    }
}
