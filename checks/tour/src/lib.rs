//! A first look at Quorate: a few checks of each protocol, in a program that builds in minutes.
//!
//! For each protocol it checks a model, code that `quorated` runs, and planted defects. The checks have the
//! same names as in the `quorate` program, so each program replays the other's traces. Keep the list short: every
//! additional model type adds seconds to a newcomer's first build.

use quorate::registry::Registry;
use quorate_model_checks::{balance, lock, paxos};

/// The protocol, the model and the description of each row of the summary.
const ROWS: &[(&str, &str, &str)] = &[
    ("paxos", "single-decree", "Lamport's Paxos for one value"),
    ("paxos", "log", "Multi-Paxos, with crashes and snapshots"),
    ("paxos", "duel", "livelock without a stable leader"),
    ("paxos", "core", "the server's Multi-Paxos replica"),
    ("lock", "recipe", "ZooKeeper's lock recipe"),
    ("lock", "data tree", "the server's nodes and sessions"),
    ("balance", "choose", "picking a host as health changes"),
    ("balance", "picks", "the proxy's balancer"),
    ("node", "locks", "clients take a lock on the server"),
    ("paxos", NAIVE, "versions without ballots; each is refuted"),
];

/// The row of the summary that stands for [`NAIVE_MODELS`].
const NAIVE: &str = "naive Paxos";
const NAIVE_MODELS: &[&str] =
    &["naive-n1", "naive-n2", "naive-n3", "naive-n4", "naive-n5", "naive-n6", "naive-n7"];

/// The checks of the tour.
pub fn registry() -> Registry {
    let mut registry = Registry::new(
        "tour",
        "Runs a few checks of each of Quorate's protocols; the `quorate` program has all of them",
    );

    paxos::register_tutorial(&mut registry);
    paxos::register_single_decree(&mut registry);
    paxos::register_log(&mut registry);
    paxos::register_duel(&mut registry);
    quorate_checks_paxos::log::register_searches(&mut registry);

    lock::describe(&mut registry);
    lock::register_recipe(&mut registry);
    quorate_checks_lock::tree::register(&mut registry);

    balance::describe(&mut registry);
    balance::register_choose(&mut registry);
    quorate_checks_balance::choose::register_picks(&mut registry);

    quorate_checks_lock::recipe::register_locks(&mut registry);

    quorate_model_checks::summarise(&mut registry);
    registry.share_row("paxos", NAIVE_MODELS, NAIVE);
    for (protocol, model, description) in ROWS {
        registry.describe(protocol, model, description);
    }
    registry.omits(
        "the other models and production code, random runs, and other projects' cores",
        "cargo run --bin quorate -- check",
    );
    registry
}
