//! Scripted tests of the superseded registry and blocking queries, for what their property tests leave out.

#![allow(deprecated, reason = "tests superseded code")]

mod invariants;
mod queries;
mod reaping;
mod registry;
