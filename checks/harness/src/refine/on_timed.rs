//! Refinement along timed runs.

use super::following::shadow_of;
use super::world_step::witness_ticks;
use super::{Describes, Followed, Mapping, OnWorld, Refinement, Refines, Walk};
use crate::trace::REFINES;
use crate::world::timed::Timed;
use crate::world::{Checkable, Ghost, Scope, World};
use quorate_spec::Remarks;

impl<M: Checkable, G: Ghost<M>> Timed<M, G> {
    /// Also checks each step and each tick against the specification of `mapping`.
    pub fn refining<R: Refines<Machine = M, Ghost = G>>(
        self,
        mapping: R,
    ) -> Timed<M, G, Refinement<OnWorld<R>>> {
        self.wrapped(
            |scope| scope.refining(mapping),
            Refinement::concrete,
            coverage,
            |refinement, before, readings, after| {
                let OnWorld(mapping) = refinement.mapping();
                check_tick(refinement, before, after, |walk| {
                    witness_ticks(mapping, readings, before.ghost(), walk)
                })
            },
        )
    }

    /// Also checks each step and each tick against `model`. See [`Scope::following`].
    pub fn following<S: Describes<M>>(self, model: S) -> Timed<M, G, Followed<M, S, G>> {
        self.wrapped(
            |scope| scope.following(model),
            Refinement::concrete,
            coverage,
            |refinement, before, readings, after| {
                let actions = &refinement.mapping().actions;
                check_tick(refinement, before, after, |walk| {
                    witness_ticks(actions, readings, shadow_of(before), walk)
                })
            },
        )
    }
}

fn coverage<R: Mapping>(refinement: &Refinement<R>) -> Remarks {
    let mut remarks = Remarks { failures: refinement.unconsulted(), ..Remarks::default() };
    refinement.report_coverage(&mut remarks);
    remarks
}

fn check_tick<M: Checkable, G: Ghost<M>, R: Mapping<Concrete = Scope<M, G>>>(
    refinement: &Refinement<R>,
    before: &World<M, G>,
    after: &World<M, G>,
    witness: impl FnOnce(&mut Walk<'_, R::Abstract>),
) -> Result<(), (&'static str, String)> {
    match refinement.check_walk(before, after, witness) {
        Some(mismatch) => Err((REFINES, refinement.mapping().translate(format!("at a tick, {mismatch}")))),
        None => Ok(()),
    }
}
