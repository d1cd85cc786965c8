//! Refinement mappings for a world with choices, a clock or disk faults.

use super::{Mapping, OnWorld, Refinement, Refines, Waiver, Walk};
use crate::world::{Checkable, ExtendedEvent, ExtendedWorld, Ghost, World};
use stateright::Model;

/// The [`Mapping`] of an extended world: see [`ExtendedWorld::refining`].
#[derive(Clone, Debug)]
pub struct OnExtendedWorld<R>(OnWorld<R>);

impl<M: Checkable, G: Ghost<M>> ExtendedWorld<M, G> {
    /// Adds the claim that this world refines the specification of `mapping`. Searches, random runs and lockstep
    /// tests take the result.
    ///
    /// # Panics
    /// As [`Refinement::new`] does.
    #[track_caller]
    pub fn refining<R: Refines<Machine = M, Ghost = G>>(self, mapping: R) -> Refinement<OnExtendedWorld<R>> {
        Refinement::new(self, OnExtendedWorld(OnWorld(mapping)))
    }
}

type WorldOf<R> = World<<R as Refines>::Machine, <R as Refines>::Ghost>;

impl<R: Refines> Mapping for OnExtendedWorld<R> {
    type Concrete = ExtendedWorld<R::Machine, R::Ghost>;
    type Abstract = R::Abstract;

    fn specification(&self) -> &Self::Abstract {
        self.0.specification()
    }

    fn abstraction(&self, concrete: &Self::Concrete, world: &WorldOf<R>) -> <R::Abstract as Model>::State {
        self.0.abstraction(&concrete.plain, world)
    }

    fn view(&self, concrete: &Self::Concrete, world: &WorldOf<R>) -> u128 {
        self.0.view(&concrete.plain, world)
    }

    fn witness(
        &self,
        concrete: &Self::Concrete,
        before: &WorldOf<R>,
        event: &ExtendedEvent<R::Machine>,
        after: &WorldOf<R>,
        walk: &mut Walk<'_, R::Abstract>,
    ) {
        if let Some((before, event)) = concrete.plain_step(before, event) {
            self.0.witness(&concrete.plain, &before, &event, after, walk);
        } else if let ExtendedEvent::Tick { node } = event {
            let OnWorld(mapping) = &self.0;
            let mut ghost = R::Ghost::clone(before.ghost());
            for id in concrete.ticking(*node) {
                mapping.witness_tick(id, after.now(id), &ghost, walk);
                ghost.observe_tick(id, after.now(id));
            }
        }
    }

    fn prepare_concrete(&self, concrete: &mut Self::Concrete) {
        self.0.prepare_concrete(&mut concrete.plain);
    }

    fn keep_cycles(&self, concrete: &mut Self::Concrete) {
        concrete.plain.keep_cycles();
    }

    fn witness_key(
        &self,
        concrete: &Self::Concrete,
        before: &WorldOf<R>,
        event: &ExtendedEvent<R::Machine>,
    ) -> Option<u128> {
        let (before, event) = concrete.plain_step(before, event)?;
        self.0.witness_key(&concrete.plain, &before, &event)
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

    fn unevaluated(&self) -> Vec<(&'static str, &'static str)> {
        self.0.unevaluated()
    }
}
