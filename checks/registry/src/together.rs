//! Protocols on top of each other, as the server runs them.
//!
//! Each protocol is searched alone, on the least that it needs of the others. Here they meet, in random runs: what one promises
//! must be enough for the next.
//!
//! [`lock_on_paxos`] runs the lock service with its clients on Paxos, and [`registry_on_paxos`] the registry and the keys.

pub use quorate_checks_balance::registry_on_paxos;
pub use quorate_checks_lock::lock_on_paxos;

use quorate::registry::Registry;
use quorate::spec::Tier;

/// Adds the random runs of the lock service.
pub fn register_lock(registry: &mut Registry) {
    registry.add(lock_on_paxos::random(lock_on_paxos::RANDOM).in_tier(Tier::Full));
}

/// Adds the random runs of the service registry.
pub fn register_balance(registry: &mut Registry) {
    registry.add(registry_on_paxos::random(registry_on_paxos::RANDOM).in_tier(Tier::Full));
}
