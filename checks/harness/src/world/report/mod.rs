//! How a world appears in results and in the explorer.

pub(super) mod diagram;
mod extended_diagram;
pub(super) mod growth;
mod hooks;
pub(super) mod spec;
