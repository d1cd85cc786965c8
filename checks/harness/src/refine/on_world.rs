//! Refinement mappings for replicas that run in a world.
//!
//! The *abstraction* maps the disks and the *ghost* (the recorded history) to a state of the specification. The *witness*
//! names the specification's actions that an event performs. A *walk* takes them, until one is *refused*. A *stutter*
//! performs none. A world is *starting* until every node has had its first start.

use super::world_step::{search_start, witness_event, witness_key};
use super::{Mapping, Refinement, Waiver, Walk};
use crate::world::{Checkable, Event, Ghost, Observation, Scope, Step, World, mix};
use quorate_machine::{Input, Machine, NodeId};
use quorate_spec::Spec;
use stateright::Model;
use std::{fmt::Debug, hash::Hash, time::Duration};

/// Defines how a replicated machine refines a specification.
///
/// This example has three parts: a ticket server with its ghost, the model `Rising`, and the mapping `Mapped`.
///
/// ```
/// use quorate::prelude::*;
///
#[doc = include_str!("../../snippets/tickets.rs")]
///
#[doc = include_str!("../../snippets/mapping.rs")]
///
/// let scope = World::of::<Tickets>(1).ghost::<Issued>().requests([Take, Take]).slow_disk().crashes(1);
/// quorate::test::refines(scope, Mapped);
/// ```
///
/// A mapping sees disks, history and observations, but never a machine's memory; the types enforce this.
pub trait Refines: Sync {
    /// The production code.
    type Machine: Checkable;
    /// The history that the abstraction needs.
    type Ghost: Ghost<Self::Machine>;
    /// The specification.
    type Abstract: Spec<State: Clone + Eq + Hash + Debug + Send + Sync, Action: Clone + Debug + Send + Sync>
        + Sync
        + 'static;

    /// The specification, as configured for this scope.
    fn specification(&self) -> &Self::Abstract;

    /// The specification's state that corresponds to these disks (by replica id) and this history.
    fn abstraction(
        &self,
        disks: &[&<Self::Machine as Machine>::Durable],
        ghost: &Self::Ghost,
    ) -> <Self::Abstract as Model>::State;

    /// Declares which specification action, if any, corresponds to the observation `seen` at replica `at`.
    /// `ghost` is the history before `seen`. Write this as an exhaustive match, so that a new kind of
    /// observation, write, message or notice does not compile until it is mapped.
    fn witness(
        &self,
        at: NodeId,
        seen: &Observation<Self::Machine>,
        ghost: &Self::Ghost,
        walk: &mut Walk<'_, Self::Abstract>,
    );

    /// Used by lockstep tests: whether the action `named`, which the code performed, is accepted in place of
    /// the action `wanted`, which the test picked. By default [`Spec::is_same_action`] decides.
    fn same(
        &self,
        wanted: &<Self::Abstract as Model>::Action,
        named: &<Self::Abstract as Model>::Action,
    ) -> bool {
        self.specification().is_same_action(wanted, named)
    }

    /// Like [`Refines::witness`], for the message or timer with which a step begins, if the world shows those.
    #[doc(hidden)]
    fn witness_input(
        &self,
        _at: NodeId,
        _input: &Input<Self::Machine>,
        _ghost: &Self::Ghost,
        _walk: &mut Walk<'_, Self::Abstract>,
    ) {
    }

    /// Replaces [`Refines::witness`] for a first start, which is no restart unless the history records it as one.
    #[doc(hidden)]
    fn witness_first_start(&self, at: NodeId, ghost: &Self::Ghost, walk: &mut Walk<'_, Self::Abstract>) {
        let seen = Observation::<Self::Machine>::Restarted;
        if !ignores(ghost, at, &seen) {
            self.witness(at, &seen, ghost, walk);
        }
    }

    /// Whether [`Refines::witness`] names no action for `seen`, whatever the history. If a step ends with such observations,
    /// the history need not be updated for them.
    #[doc(hidden)]
    fn never_witnesses(&self, _seen: &Observation<Self::Machine>) -> bool {
        false
    }

    /// Like [`Refines::witness`], for a tick after which the clock of replica `at` reads `now`. By default a tick is a
    /// stutter.
    fn witness_tick(
        &self,
        _at: NodeId,
        _now: Duration,
        _ghost: &Self::Ghost,
        _walk: &mut Walk<'_, Self::Abstract>,
    ) {
    }

    /// Like [`Refines::witness`], for a [disk fault](crate::world::DiskFaults) that changes the disk of replica `at` from
    /// `before` to `after`. [`Observation::Crashed`] follows. By default it is a stutter.
    fn witness_rollback(
        &self,
        _at: NodeId,
        _before: &<Self::Machine as Machine>::Durable,
        _after: &<Self::Machine as Machine>::Durable,
        _ghost: &Self::Ghost,
        _walk: &mut Walk<'_, Self::Abstract>,
    ) {
    }

    /// Rewrites a reason that the specification gives in the terms of the code, for a mapping that renames or
    /// renumbers things.
    fn translate(&self, reason: String) -> String {
        reason
    }

    /// See [`Mapping::name_in_code`].
    #[doc(hidden)]
    fn name_in_code(&self, _noun: &str, _number: u128) -> Option<String> {
        None
    }

    /// Actions of the specification that this scope need not perform, each with its reason.
    fn waived(&self) -> Vec<Waiver> {
        Vec::new()
    }

    /// The `at_end` claims of the specification that this scope does not evaluate, each with its id and a reason.
    /// See [`Mapping::unevaluated`].
    fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        Vec::new()
    }
}

/// Turns a [`Refines`] into the [`Mapping`] of a world.
#[derive(Clone, Debug)]
pub struct OnWorld<R>(pub R);

type WorldOf<R> = World<<R as Refines>::Machine, <R as Refines>::Ghost>;

impl<M: Checkable, G: Ghost<M>> Scope<M, G> {
    /// Adds the claim that the machines refine the specification of `mapping`. Searches, random runs and lockstep tests
    /// take the result.
    ///
    /// # Panics
    /// As [`Refinement::new`] does.
    #[track_caller]
    pub fn refining<R: Refines<Machine = M, Ghost = G>>(self, mapping: R) -> Refinement<OnWorld<R>> {
        Refinement::new(self, OnWorld(mapping))
    }
}

/// Whether observing `seen` leaves the ghost unchanged.
fn ignores<M: Machine, G: Ghost<M>>(ghost: &G, at: NodeId, seen: &Observation<M>) -> bool {
    let mut after = ghost.clone();
    after.observe(at, seen);
    after == *ghost
}

impl<R: Refines> Mapping for OnWorld<R> {
    type Concrete = Scope<R::Machine, R::Ghost>;
    type Abstract = R::Abstract;

    fn specification(&self) -> &Self::Abstract {
        self.0.specification()
    }

    fn abstraction(&self, _concrete: &Self::Concrete, world: &WorldOf<R>) -> <R::Abstract as Model>::State {
        let disks: Vec<_> = world.nodes().iter().map(|node| &**node.durable()).collect();
        self.0.abstraction(&disks, world.ghost())
    }

    fn view(&self, _concrete: &Self::Concrete, world: &WorldOf<R>) -> u128 {
        let disks = world.nodes().iter().map(|node| node.durable().digest());
        disks.fold(world.ghost().digest(), mix)
    }

    fn witness(
        &self,
        concrete: &Self::Concrete,
        before: &WorldOf<R>,
        event: &Event<R::Machine>,
        after: &WorldOf<R>,
        walk: &mut Walk<'_, R::Abstract>,
    ) {
        witness_event(&self.0, &Step { model: concrete, before, event, after }, before.ghost(), walk);
    }

    fn prepare_concrete(&self, concrete: &mut Self::Concrete) {
        concrete.cache.forget_bounds();
    }

    fn search_start(&self, concrete: &mut Self::Concrete) -> bool {
        search_start(self, concrete)
    }

    fn sees_events(&self) -> bool {
        false
    }

    fn keep_cycles(&self, concrete: &mut Self::Concrete) {
        concrete.keep_cycles();
    }

    fn witness_key(
        &self,
        concrete: &Self::Concrete,
        before: &WorldOf<R>,
        event: &Event<R::Machine>,
    ) -> Option<u128> {
        witness_key(concrete, before, event)
    }

    fn same(&self, wanted: &<R::Abstract as Model>::Action, named: &<R::Abstract as Model>::Action) -> bool {
        self.0.same(wanted, named)
    }

    fn waived(&self) -> Vec<Waiver> {
        self.0.waived()
    }

    fn translate(&self, reason: String) -> String {
        self.0.translate(reason)
    }

    fn name_in_code(&self, noun: &str, number: u128) -> Option<String> {
        self.0.name_in_code(noun, number)
    }

    fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        self.0.unevaluated()
    }
}
