//! Checks of the superseded registry, keys and blocking queries. `refine/catalog.rs` and the package in `checks/node`
//! check their successors.
//!
//! | subject | kind | what it is |
//! |---|---|---|
//! | `keys` | replicated | keys that sessions can lock (`held keys` in results); refines the model `keys` |
//! | `liveness` | machine | endless runs of the health check and the registry (`probing` in results), under fairness |
//! | `queries` | machine | a server of the registry and the keys, with the blocking queries of the production client `watch`; refines the model `queries` (`watchers` in results) |
//! | `store` | replicated | the registry and the keys together: several checks, late removals, several keys, and full pages |
//! | `registry` | replicated | the instances of all services (`instances` in results), with their health; refines the model `registry` |
//! | `registered` | machine | the health check together with the registry: an instance is readmitted or removed |
//!
//! Every function here is generic or `#[inline]`, so that only a program that runs these checks compiles them.

#![allow(deprecated, reason = "checks superseded code")]

pub mod keys;
mod liveness;
pub(crate) mod lockstep;
pub mod queries;
mod recent;
pub mod registered;
pub mod registry;
pub mod registry_on_paxos;
mod store;

use quorate::registry::Registry;

/// Registers the checks of the superseded modules.
#[inline]
pub(crate) fn register(registry: &mut Registry) {
    registered::register(registry);
    registry::register(registry);
    keys::register(registry);
    store::register(registry);
    queries::register(registry);
    liveness::register(registry);
}
