//! Checks that the production code of the registry and the load balancer agrees with its models.
//!
//! | subject | kind | what it is |
//! |---|---|---|
//! | `choose` | shared value | `picks`, `handles` and `schedule` in results: the published snapshot, the policies, and the counters of requests; loom checks what threads share, in `checks/tests/balance/threads.rs` |
//! | `health` | machine | the health check of one instance (`health-check` in results, and `registered` together with the registry); refines the model `health` |
//! | `keys` | replicated | keys that sessions can lock (`held keys` in results); refines the model `keys` |
//! | `liveness` | machine | endless runs of the health check and the registry (`probing` in results), under fairness |
//! | `queries` | machine | a server of the registry and the keys, with the blocking queries of the production client `watch`; refines the model `queries` (`watchers` in results) |
//! | `store` | replicated | the registry and the keys together: several checks, late removals, several keys, and full pages |
//! | `registry` | replicated | the instances of all services (`instances` in results), with their health; refines the model `registry` |
//! | `requests` | machine | the attempts of one request; refines the model `requests` |
//!
//! `refine/` maps the production code to the models `choose`, `health`, `keys`, `queries`, `registry`,
//! `requests` and `schedule`, and is the only folder that uses both. The package in `checks/models` checks
//! the models alone.
//!
//! Registrations are `#[inline]`, so that only a program that calls them compiles their searches (see
//! `checks/registry/src/lib.rs`).
//!
//! No model has request limits, zones or the dispatcher. `fleets` and `outages` state their claims directly on
//! the code, and loom races two threads for a host's last permit. No model has reloads either:
//! `handles` searches reloads of the policy and the limit, loom races a reload with a request, and
//! `impl/core-tests/tests/balance/reload.rs` tests the other settings.
//!
//! # Which known defects are planted where
//!
//! Known defects of balancers are planted in the models, in wrappers of the production code, and in the state
//! that threads share (`checks/tests/balance/threads.rs`). The source patches are in `checks/mutants`.

pub mod fleets;
pub mod health;
pub mod keys;
mod liveness;
pub mod outages;
pub mod queries;
mod recent;
pub mod refine;
pub mod registry;
pub mod registry_on_paxos;
mod renamed;
pub mod requests;
mod store;

pub use quorate_model_checks::balance::PROTOCOL;

use quorate::registry::Registry;

/// Registers the checks of load balancing, in the order in which a newcomer should read them.
#[inline]
pub fn register(registry: &mut Registry) {
    quorate_model_checks::balance::register(registry);
    refine::choose::register(registry);
    refine::schedule::register(registry);
    refine::catalog::register(registry);
    fleets::register(registry);
    outages::register(registry);
    health::register(registry);
    requests::register(registry);
    registry::register(registry);
    keys::register(registry);
    store::register(registry);
    queries::register(registry);
    liveness::register(registry);
}

#[doc(hidden)]
pub use crate::renamed::root::*;
