//! Refinement along timed runs.

use super::{OnWorld, Refinement, Refines};
use crate::world::timed::Timed;
use crate::world::{Checkable, Ghost};

impl<M: Checkable, G: Ghost<M>> Timed<M, G> {
    /// Also checks each step against the specification of `mapping`.
    pub fn refining<R: Refines<Machine = M, Ghost = G>>(
        self,
        mapping: R,
    ) -> Timed<M, G, Refinement<OnWorld<R>>> {
        self.wrapped(
            |world| Refinement::new(world, OnWorld(mapping)),
            Refinement::concrete,
            Refinement::missed,
        )
    }
}
