//! Checks that the Paxos server refines the model of the agreed log, which services are built on.
//!
//! | file | what it holds |
//! |---|---|
//! | `server.rs` | the mapping from the server's observations to steps of the model |
//! | `scopes.rs` | the bounds of each search |
//!
//! The history and the rest of the mapping are the same for every log. They are in
//! `checks/models/src/paxos/agreed`.

pub mod scopes;
mod server;

use quorate::registry::Registry;
use quorate_model_checks::paxos::agreed;
pub use server::Notes;

/// Adds the refinement checks of the server and of the sequencer, and a planted defect for each.
#[inline]
pub fn register(registry: &mut Registry) {
    for (tier, named) in scopes::tiered() {
        registry.add(agreed::complete(named, "server").in_tier(tier));
    }
    let split = "quorums of one replica need not intersect, so a read misses an acknowledged command";
    let search = agreed::planted("P09", scopes::split_brain(), "server", split, 4);
    registry.add(search.planted_at(scopes::FILE, "fn split_brain("));
    agreed::register(registry);
}
