//! Scripted tests of the superseded registry and blocking queries, for what their property tests leave out.

mod queries;
mod reaping;
mod registry;
