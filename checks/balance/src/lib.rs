//! Load balancing: the checks that the production code agrees with the models.
//!
//! | subject | kind | what it is |
//! |---|---|---|
//! | `choose` | shared value | `picks`, `handles` and `schedule` in results: the published snapshot, the policies, and the counters of requests; loom checks what threads share, in `checks/tests/balance/threads.rs` |
//! | `health` | machine | the health check of one instance (`health-check` in results, and `registered` together with the registry); refines the model `health` |
//! | `keys` | replicated | keys that sessions can hold (`held keys` in results); refines the model `keys` |
//! | `queries` | machine | a server of the registry and the keys, with the clients that wait for changes, among them the production client `watch`; refines the model `queries` (`watchers` in results) |
//! | `registry` | replicated | the instances of all services (`instances` in results), with their health; refines the model `registry` |
//! | `requests` | machine | the tries of one request; refines the model `requests` |
//!
//! `refine/` has the production code as a system with some requests, and maps it to the models `choose`, `health`, `keys`,
//! `queries`, `registry`, `requests` and `turns`. It is the only folder that uses both. The package in `checks/models` checks the models alone.
//!
//! Limits of requests and the preference for a zone are in no model. `impl/core/tests/balance.rs` goes through small
//! configurations of both, and loom has two threads at the last place of a host. A reload is in no model either: `handles` searches
//! those of policy and limit, loom races one with a request, and `impl/core/tests/reload.rs` tests the other settings.
//!
//! # Which known defects are planted where
//!
//! Known defects of balancers are planted in the models, around the production code, and in what threads share
//! (`checks/tests/balance/threads.rs`). `checks/kills/README.md` lists each with its variant of a model and its patch of
//! the source.

pub mod health;
pub mod keys;
pub mod queries;
pub mod refine;
pub mod registry;
pub mod registry_on_paxos;
mod renamed;
pub mod requests;

pub use quorate_model_checks::balance::PROTOCOL;

use quorate::registry::Registry;

/// Adds the checks of load balancing, in the order in which a newcomer should see them.
#[inline]
pub fn register(registry: &mut Registry) {
    quorate_model_checks::balance::register(registry);
    refine::choose::register(registry);
    refine::schedule::register(registry);
    health::register(registry);
    requests::register(registry);
    registry::register(registry);
    keys::register(registry);
    queries::register(registry);
}

#[doc(hidden)]
pub use crate::renamed::root::*;
