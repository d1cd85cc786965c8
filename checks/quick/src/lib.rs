//! The checks of the code that `quorated` runs, and of its models. `cargo test` runs their quick tier.
//!
//! This crate instantiates their searches, and no others: each further model type adds seconds to every build.

use quorate::registry::Registry;
use quorate_model_checks as models;
// Reuses the searches that the tour has compiled.
use quorate_tour as _;

/// The checks of shipped code and of its models, in all tiers.
pub fn registry() -> Registry {
    let mut registry = Registry::new("quorate", "Checks the code that quorated runs, and its models");

    models::paxos::register(&mut registry);
    quorate_checks_paxos::register_shipped(&mut registry);

    models::lock::register_shipped(&mut registry);
    quorate_checks_lock::register_shipped(&mut registry);

    models::balance::register(&mut registry);
    quorate_checks_balance::register_shipped(&mut registry);

    quorate_checks_server::register_searches(&mut registry);
    quorate_checks_node::register_quick_faults(&mut registry);

    models::summarise(&mut registry);
    registry
}
