//! Refinement along timed runs.

use super::adequacy::HOW_TO_PLAN;
use super::{OnWorld, Refinement, Refines};
use crate::trace::REFINES;
use crate::world::timed::Timed;
use crate::world::{Checkable, Ghost, World};
use quorate_machine::NodeId;
use std::time::Duration;

impl<M: Checkable, G: Ghost<M>> Timed<M, G> {
    /// Also checks each step and each tick against the specification of `mapping`.
    pub fn refining<R: Refines<Machine = M, Ghost = G>>(
        self,
        mapping: R,
    ) -> Timed<M, G, Refinement<OnWorld<R>>> {
        self.wrapped(
            |world| Refinement::new(world, OnWorld(mapping)),
            Refinement::concrete,
            |refinement| refinement.missed(HOW_TO_PLAN),
            check_tick,
        )
    }
}

fn check_tick<R: Refines>(
    refinement: &Refinement<OnWorld<R>>,
    before: &World<R::Machine, R::Ghost>,
    readings: &[(NodeId, Duration)],
    after: &World<R::Machine, R::Ghost>,
) -> Result<(), (&'static str, String)> {
    let OnWorld(mapping) = refinement.mapping();
    let mismatch = refinement.check_walk(before, after, |walk| {
        let mut ghost = R::Ghost::clone(before.ghost());
        for &(node, now) in readings {
            mapping.witness_tick(node, now, &ghost, walk);
            ghost.observe_tick(node, now);
        }
    });

    match mismatch {
        Some(mismatch) => Err((REFINES, mapping.translate(format!("at a tick, {mismatch}")))),
        None => Ok(()),
    }
}
