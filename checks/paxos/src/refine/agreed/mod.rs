//! The Paxos server refines the agreed log, on which services run.
//!
//! | file | what it holds |
//! |---|---|
//! | `server.rs` | the meaning of the server's observations |
//! | `scopes.rs` | the bounds of its worlds |
//!
//! The history and the mapping are the same for every log, and in `checks/models/src/paxos/agreed`.

pub mod scopes;
mod server;

use quorate::registry::Registry;
use quorate_model_checks::paxos::agreed;
pub use server::Notes;

/// Adds the server, the sequencer, and a known-wrong one of each.
#[inline]
pub fn register(registry: &mut Registry) {
    for (tier, named) in scopes::tiered() {
        registry.add(agreed::complete(named, "server").in_tier(tier));
    }
    let split = "quorums of one need not meet, so a read misses what was answered";
    registry.add(agreed::planted("P09", scopes::split_brain(), "server", split, 4));
    agreed::register(registry);
}
