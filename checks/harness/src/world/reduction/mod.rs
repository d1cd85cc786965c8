//! What the reductions know about a scope.
//!
//! `local` finds the dead messages, and the `reducer` holds that knowledge during a search. `delays` records the
//! omitted steps of a lossy network, `merge_threshold` limits equal messages, and `orbits` lists the permutations of nodes. `step` and `symmetry` apply all this to worlds.

pub(super) mod delays;
pub(super) mod local;
pub(super) mod merge_threshold;
pub(super) mod orbits;
pub(super) mod reducer;
pub(super) mod trial;
