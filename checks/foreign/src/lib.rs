//! Published protocol cores of other projects, unmodified, under the harness.
//!
//! Each crate has a folder with the same files: `server` drives one node according to its documentation,
//! `system` connects the nodes by a network and limits events by budgets, `claims` has the properties, and
//! `scopes` the searches and random runs. `tests/README.md` reports the results.
//!
//! | crate | content |
//! |---|---|
//! | [`omnipaxos`] 0.2.4 | a replicated log on Sequence Paxos |
//! | [`raft`] 0.7.0 | tikv's Raft |
//! | [`foca`] 2.0.0 | SWIM membership |
//!
//! To add a crate, copy the layout of `src/foca`. `omnipaxos` is compiled without overflow checks and debug assertions,
//! as in its users' release builds.
//!
//! To check a fix, patch the crate in the workspace's `Cargo.toml`, and run the checks again:
//!
//! ```toml
//! [patch.crates-io]
//! raft = { path = "../raft-rs" }
//! # omnipaxos and omnipaxos_storage must come from one source: patch both.
//! ```
//!
//! The check for a known defect expects its violation. If it fails, either the defect is gone or its shortest
//! counterexample has changed. To confirm the fix, change the scope's expectation to `Expect::Holds` in `scopes.rs`,
//! and give the random runs many more seeds.

pub mod foca;
pub mod omnipaxos;
pub mod raft;
mod scope;
mod shared;

pub use shared::{Envelope, InputHash, Weights, draw};

use quorate::registry::Registry;

/// The protocol name under which these checks are registered.
pub const PROTOCOL: &str = "foreign";

/// Adds all checks. Known defects are registered as expected violations, so a check fails when a new version of a crate
/// behaves differently.
pub fn register(registry: &mut Registry) {
    registry.protocol(PROTOCOL, "published cores of other projects, unmodified, with their known defects");
    omnipaxos::register(registry);
    raft::register(registry);
    foca::register(registry);
}
