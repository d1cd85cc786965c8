//! Published protocol cores of other projects, unmodified, under the harness.
//!
//! Each crate has a folder with the same files: `server` drives one node according to its documentation,
//! `system` connects the nodes by a network and limits events by budgets, `claims` has the properties, and
//! `scopes` the searches and random runs. `tests/README.md` reports the results, and `docs/check/existing-code.md`
//! explains how to check another version of a crate.
//!
//! | crate | content |
//! |---|---|
//! | [`omnipaxos`] 0.2.4 | a replicated log on Sequence Paxos |
//! | [`raft`] 0.7.0 | tikv's Raft |
//! | [`foca`] 2.0.0 | SWIM membership |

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
