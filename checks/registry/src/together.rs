//! Checks of the superseded lock front end and service registry, running on Paxos.
//!
//! Each protocol is searched on its own, against a minimal stand-in for the others. These random runs compose the real
//! implementations, to check that each layer's guarantees suffice for the next.
//!
//! [`lock_on_paxos`] runs the lock service and its clients on Paxos. [`registry_on_paxos`] does the same for the
//! service registry and the key-value store.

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
