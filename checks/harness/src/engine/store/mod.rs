//! What a search keeps in memory.
//!
//! `visited` has a fingerprint and a parent link for every state, with `recent` as a cache before it. Only the
//! `frontier` has whole states. `edges` are kept for liveness claims.

pub(super) mod dead_ends;
pub(super) mod edges;
pub(super) mod frontier;
pub(super) mod recent;
pub(super) mod unstored_states;
pub(super) mod visited;
