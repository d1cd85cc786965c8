//! Tests two premises of a search: that the model is deterministic, and that a symmetry merges only equivalent states.

pub(super) mod determinism;
pub(super) mod symmetry;
