//! Runs a [`Refines`] as the mapping of a world. `refines.rs` defines the terms.

use super::world_step::{search_start, witness_event, witness_key};
use super::{Mapping, Refinement, Refines, Waiver, Walk};
use crate::world::{Checkable, Event, Ghost, Scope, Step, World, mix};
use stateright::Model;
use std::fmt::Debug;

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
