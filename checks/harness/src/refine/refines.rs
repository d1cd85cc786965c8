//! Refinement mappings for replicas that run in a world.
//!
//! The *abstraction* maps the disks and the *ghost* (the recorded history) to a state of the specification. The *witness*
//! names the specification's actions that an event performs. A *walk* takes them, until one is *refused*. A *stutter*
//! performs none. A world is *starting* until every node has had its first start.

use super::{Waiver, Walk};
use crate::world::{Checkable, Ghost, Observation};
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

    /// See [`Mapping::name_in_code`](super::Mapping::name_in_code).
    #[doc(hidden)]
    fn name_in_code(&self, _noun: &str, _number: u128) -> Option<String> {
        None
    }

    /// Actions of the specification that this scope need not perform, each with its reason.
    fn waived(&self) -> Vec<Waiver> {
        Vec::new()
    }

    /// The `at_end` claims of the specification that this scope does not evaluate, each with its id and a reason.
    /// See [`Mapping::unevaluated`](super::Mapping::unevaluated).
    fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        Vec::new()
    }
}

/// Whether observing `seen` leaves the ghost unchanged.
fn ignores<M: Machine, G: Ghost<M>>(ghost: &G, at: NodeId, seen: &Observation<M>) -> bool {
    let mut after = ghost.clone();
    after.observe(at, seen);
    after == *ghost
}
