//! A scope as a model: which events are enabled, and what each does.

pub(super) mod asking;
pub(super) mod builder;
pub(super) mod cache;
mod forwarded_claims;
mod ghost_type;
pub(super) mod recorded_steps;
pub(super) mod shorthand;

use super::reduction::reducer::Reducer;
use super::state::follower::Follower;
use super::state::network::Envelope;
use super::state::node::Outputs;
use super::{Checkable, Event, Ghost, NetworkKind, Observation, Scope, Shared, World};
use crate::engine::signals::expansion::Judging;
use crate::{user_code::guard::quietly, user_code::stated};
use quorate_machine::NodeId;
use quorate_spec::{Claim, Claims};
use stateright::Model;
use std::any::Any;
use std::sync::{Arc, atomic::Ordering::Relaxed};

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Adds claims about the world. A scope without any is still checked for panics, and for the machines'
    /// [own invariants](quorate_machine::Machine::check_invariants).
    ///
    /// # Panics
    /// If there is a liveness claim, and the machine is [replayed](quorate_machine::Machine::IS_REPLAYED).
    pub fn claim(mut self, claims: impl Fn(&mut Claims<Self>) + Send + Sync + 'static) -> Self {
        self.add_claims(claims);
        self
    }

    pub(crate) fn add_claims(&mut self, claims: impl Fn(&mut Claims<Self>) + Send + Sync + 'static) {
        self.readers.claims.push(Arc::new(claims));
        self.claims_changed();
    }

    fn claims_changed(&mut self) {
        self.cache.own_claims.take();
        // Whether the first start is a step depends on the claims.
        self.cache.forget_bounds();

        // A panic is ignored here; it occurs again when a check lists the claims, and is reported there.
        if quietly(|| stated::has_liveness(&*self)) == Ok(true) {
            self.keep_cycles();
        }
    }

    /// The claims as they were added, listed once.
    pub(crate) fn own_claims(&self) -> &[Claim<Self>] {
        self.cache.own_claims.get_or_init(|| {
            let mut claims = Claims::default();
            for add in &self.readers.claims {
                add(&mut claims);
            }
            claims.as_slice().to_vec()
        })
    }

    /// Makes every run record `shadow`: as the ghost if that has its type, and otherwise beside the ghost.
    pub(crate) fn follow(&mut self, shadow: impl Ghost<M>) {
        match (&shadow as &dyn Any).downcast_ref::<G>() {
            Some(ghost) => self.readers.first_ghost = Some(ghost.clone()),
            None => self.settings.first_follower = Some(Shared::new(Follower::new(shadow))),
        }
        self.cache.forget_bounds();
    }

    /// Lets the ghost see deliveries and timers. No message is dead then, since any delivery may change the ghost.
    pub(crate) fn show_inputs(&mut self) {
        self.settings.shows_inputs = true;
        // The cached steps lack their inputs.
        self.forget();
    }

    /// The ghost with which every run begins.
    pub(super) fn first_ghost(&self) -> G {
        self.readers.first_ghost.clone().unwrap_or_else(self.past)
    }

    /// Prepares for a liveness claim. Dead messages, and deliveries that only reset a timer, can be part of a fair cycle.
    pub(crate) fn keep_cycles(&mut self) {
        assert!(
            !M::IS_REPLAYED,
            "liveness cannot be checked for an async node: its state is the list of its inputs, so no state repeats. \
             Use `at_end` or `sometimes`, and list a model's liveness claims in the mapping's `unevaluated`"
        );
        self.settings.has_liveness = true;
    }

    /// Panics if the bounds do not fit together. They come in any order, so this waits for a check.
    pub(super) fn validate(&self) {
        let requests = self.requests.len();
        assert!(
            requests <= usize::from(u16::MAX),
            "{}: a script can have at most {} requests, got {requests}",
            self.name,
            u16::MAX
        );
        assert!(
            !M::IS_REPLAYED || self.network != NetworkKind::Monotone,
            "a monotone network delivers a message without end, and each delivery is a new state of an async node: \
             use `.lossy(lost, repeated)` or `.fifo(cuts)`"
        );
        self.validate_fairness();
    }

    /// This scope for timed runs, whose scheduler decides when messages arrive, disks sync and nodes restart.
    pub(super) fn for_timed_runs(mut self) -> Self {
        self.network = NetworkKind::Lossy { drops: 0, duplicates: 0 };
        self.foretold = false;
        self.reduced = false;
        self.outlasts.clear();
        self.readers.filter = None;

        self.settings.fifo_cuts = None;
        self.settings.has_choices = false;
        self.settings.clock = None;
        self.settings.disk_faults = None;
        self.settings.unfair.clear();
        self.settings.is_timed = true;

        self.cache.forget_bounds();
        self.slow_disk().restarts_later().forgetting()
    }

    /// The dead-message reducer of the running search. A scope that has none takes no lock.
    #[inline]
    fn reduction(&self) -> Option<Arc<Reducer<M>>> {
        if self.reduced { self.cache.reducing.current() } else { None }
    }

    /// Frees the step cache. Steps are recomputed when they are needed.
    pub fn forget(&self) {
        if let Some(steps) = &self.cache.steps {
            steps.clear();
        }
        self.cache.interner.clear();
        self.cache.reducing.has_tried_steps.store(false, Relaxed);
        self.cache.orbits.digests.clear();
    }

    /// The observations of `event` in `world`, in order; empty if the event is not enabled.
    pub fn observations(&self, world: &World<M, G>, event: &Event<M>) -> Vec<Observation<M>> {
        let step = self.machine_step(world, event).and_then(|(world, event)| self.transition(&world, &event));
        step.map_or_else(Vec::new, |step| step.seen.clone())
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
        (0..self.replicas).map(NodeId)
    }

    /// Whether delivering `envelope` leaves its receiver unchanged and produces no observation.
    pub fn idle_delivery(&self, world: &World<M, G>, envelope: &Shared<Envelope<M::Message>>) -> bool {
        let event = Event::Deliver(envelope.clone());
        self.transition(world, &event).is_none_or(|transition| transition.idle)
    }

    /// Lists the enabled events of the machines and the network, without their choices.
    #[inline]
    pub(super) fn push_plain_events(&self, world: &World<M, G>, events: &mut Vec<Event<M>>) {
        let reduction = self.reduction();

        // A search whose reduction is refuted gets no more events, so that it ends and restarts. A claim still gets them.
        let is_over =
            |reduction: &Arc<Reducer<M>>| reduction.is_over() || self.cache.reducing.was_read.load(Relaxed);
        if reduction.as_ref().is_some_and(is_over)
            || (self.cache.reducing.has_noticed_delays() && !Judging::is_active())
        {
            return;
        }

        self.push_events(world, events);
        if reduction.is_some() {
            self.note_listing();
        }
    }

    /// The world after one of those events.
    #[inline]
    pub(super) fn after_plain_event(&self, world: &World<M, G>, event: &Event<M>) -> Option<World<M, G>> {
        self.after(world, event, self.reduction())
    }
}

impl<M: Checkable, G: Ghost<M>> Model for Scope<M, G> {
    type State = World<M, G>;
    type Action = Event<M>;

    fn init_states(&self) -> Vec<Self::State> {
        self.validate();
        self.initial_worlds()
    }

    fn actions(&self, world: &Self::State, events: &mut Vec<Self::Action>) {
        self.note_looking_ahead(world);
        if self.is_extended() {
            self.push_extended_events(world, events);
        } else {
            self.push_plain_events(world, events);
        }
    }

    fn next_state(&self, world: &Self::State, event: Self::Action) -> Option<Self::State> {
        self.note_looking_ahead(world);
        if self.is_extended() {
            self.after_extended_event(world, &event)
        } else {
            self.after_plain_event(world, &event)
        }
    }
}
