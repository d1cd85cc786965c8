//! How a world appears in results and in the explorer.

pub(super) mod diagram;
pub(super) mod growth;
pub(super) mod spec;
