//! A first look at Quorate: a few checks of each protocol, in a program that builds in minutes.
//!
//! For each protocol it has a model, the production code against a model, and planted defects. The checks are those of the program
//! `quorate` under the same names, so each program replays the traces of the other. Every further type of model adds seconds to the
//! first build that a newcomer waits for.

use quorate::registry::Registry;
use quorate_model_checks::{balance, lock, paxos};

/// The checks of the tour.
pub fn registry() -> Registry {
    let mut registry =
        Registry::new("tour", "A few checks of each of Quorate's protocols; `quorate` has all");
    paxos::register_tutorial(&mut registry);
    paxos::register_single_decree(&mut registry);
    quorate_checks_paxos::log::register_searches(&mut registry);
    lock::describe(&mut registry);
    lock::register_native(&mut registry);
    quorate_checks_lock::native::register(&mut registry);
    balance::describe(&mut registry);
    balance::register_instances(&mut registry);
    quorate_checks_balance::registry::register(&mut registry);
    registry.omits(
        "the other models and production code, random runs, and other projects' cores",
        "cargo run --bin quorate -- check",
    );
    registry
}
