//! Checks that the production code of the catalog and the load balancer agrees with its models.
//!
//! # Where the shipped code is checked
//!
//! This crate checks the balancer that the proxy and the tower layer run, and the catalog and the health
//! checks of `quorated`. Begin with the pick of a host. Paths begin at the root of the repository.
//!
//! | what | where |
//! |---|---|
//! | the code | `impl/core/src/balance` |
//! | the model | `model/src/balance/choose` |
//! | the mapping | `checks/balance/src/choose/mapping.rs` |
//! | proptest | `checks/balance/src/choose/proptest.rs` |
//! | loom | `checks/tests/loom/tests/refine/balance.rs` |
//! | the bench | `benches/benches/balance/main.rs` |
//!
//! The server's blocking queries, probes and TTLs are a part of its node, and are checked in
//! `checks/node/src/agent`.
//!
//! # Subjects
//!
//! | subject | kind | what it is |
//! |---|---|---|
//! | `choose` | shared value | `picks`, `handles` and `schedule` in results: the published snapshot, the policies, and the counters of requests; loom checks what threads share, in `checks/tests/loom/tests/balance.rs` |
//! | `health` | machine | the health check of one instance (`health-check` in results); refines the model `health`. `registered` and `probing` join it to the catalog, and claim that an instance is readmitted or removed |
//! | `requests` | machine | the attempts of one request; refines the model `requests` |
//! | `dispatcher` | value | health, blame and the host of each attempt; refines the models `dispatch` and `overload` |
//! | `catalog` | replicated | nodes, services, checks, keys and sessions (`records` in results); refines the model `catalog` |
//!
//! `choose` and the modules `refine` map the production code to the models, and no other module uses both. The package in
//! `checks/models` checks the models alone.
//!
//! Registrations are `#[inline]`, so that only a program that calls them compiles their searches (see
//! `checks/src/protocols.rs`).
//!
//! No model has request limits, zones or costs. `fleets`, `outages` and `sickness` state their claims directly on
//! the code, and loom races two threads for a host's last permit. No model has reloads either:
//! `handles` searches reloads of the policy and the limit, loom races a reload with a request, and
//! `impl/core/tests/shipped/tests/core/balance/reload.rs` tests the other settings.
//!
//! `checks/tokio/tests/balancer` searches the timers and the cancellation of the tower layer. The handicaps
//! for errors and latency have no model; the benchmarks compare them with least connections.
//!
//! # Which known defects are planted where
//!
//! Known defects of balancers are planted in the models, in wrappers of the production code, and in the state
//! that threads share (`checks/tests/loom/tests/balance.rs`). The source patches are in `checks/mutants`.
//!
//! # Tests
//!
//! To test this crate, run `cargo test --workspace --test quick --test other-quick --test checks balance::` in the repository.

pub mod choose;
pub mod fleets;
pub mod health;
pub mod outages;
pub mod refine;
pub mod requests;
mod sickness;

pub use quorate_model_checks::balance::PROTOCOL;

use quorate::registry::Registry;

/// Registers the checks of load balancing, in the order in which a newcomer should read them.
#[inline]
pub fn register(registry: &mut Registry) {
    quorate_model_checks::balance::register(registry);
    register_shipped(registry);
    health::registered::register(registry);
    health::liveness::register(registry);
}

/// Registers the checks of picks, the catalog, health checks and requests that plain `cargo test` compiles.
///
/// `registered` and `probing` are left out: they have no quick scope, and each model type lengthens the build.
#[inline]
pub fn register_shipped(registry: &mut Registry) {
    choose::register(registry);
    refine::schedule::register(registry);
    refine::catalog::register(registry);
    refine::dispatch::register(registry);
    refine::overload::register(registry);
    fleets::register(registry);
    outages::register(registry);
    health::register(registry);
    requests::register(registry);
    choose::proptest::register(registry);
    refine::proptest::register(registry);
    sickness::register(registry);
}
