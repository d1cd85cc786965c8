//! Checks of [`quorate_core::node::Node`], the machine that `quorated` runs.
//!
//! A history executes the chosen entries, judges every reply by them, and maps each step to the actions of the node's models.
//! `docs/assurance/node.md` lists the scopes and the properties.
//!
//! The shipped lock is checked here, in `locks/`. So are the registry's blocking queries and health checks, in
//! `agent/`, and the membership changes of Paxos, in `members/`.
//!
//! | file | what it holds |
//! |---|---|
//! | `server/`, `disk.rs` | the production node, which also announces what the history needs; a disk that deletes what a checkpoint allows |
//! | `client/` | a client of the tree, the locks and the catalog, which follows a script or the requests of a random run |
//! | `history/` | the chosen log, the traffic of each connection, and the drift of the clocks |
//! | `property.rs` | the properties |
//! | `start.rs` | the state in which every scope begins: a leader is elected, and sessions are open |
//! | `scopes.rs`, `random.rs` | the complete searches and the random runs of clients that write and read one register |
//! | `deviations.rs` | larger scopes, searched within a bound on deviations |
//! | `refine/`, `erased.rs` | the product of the models that a check follows, and the mapping to `reconfiguration` |
//! | `locks/` | locks, watches, containers and TTL nodes; the mapping to `recipe` |
//! | `sessions/` | session timeouts, commands and syncs; the mappings to `clock` and `agreed` |
//! | `forgetting/` | the scopes, runs and properties with disks that forget |
//! | `agent/` | the catalog's agent; the mappings to `watchers`, `health` and `clock` |
//! | `operator.rs`, `members/` | changes of the membership: their requests, scopes and properties |
//! | `whole/` | random runs and property tests of all features, against all models; a bare quorum, backups, and small or stalled disks |
//! | `hosts/` | the agent of an application host, while servers fail |
//!
//! To test this crate, run `cargo test --workspace --test quick --test other-quick node::` in the repository.

mod agent;
mod client;
mod deviations;
mod disk;
mod erased;
mod forgetting;
mod history;
mod hosts;
mod locks;
mod members;
mod operator;
mod property;
pub mod random;
mod refine;
pub mod scopes;
mod server;
mod sessions;
mod start;
mod whole;

pub use forgetting::register_disk_faults;
pub use locks::register_locks;
use quorate::{
    engine::Stop,
    registry::{Check, Registry, Search},
    trace::Form,
};
use quorate_spec::Tier;
use scopes::Checked;
pub use start::Model;

/// The name of these checks on the command line.
pub const PROTOCOL: &str = "node";

/// The fields of a ballot. States spell it as labels do.
const BALLOT: &[&str] = &["round", "node", "incarnation"];

/// Adds the searches and the random runs.
#[inline]
pub fn register(registry: &mut Registry) {
    register_searches(registry);

    for (tier, runs) in random::tiered() {
        registry.add(random::check(runs).in_tier(tier));
    }
    whole::register(registry);
    hosts::register(registry);
    deviations::register(registry);
}

/// Adds the complete searches, the property tests, and the refutation of the lease without its assumption.
#[inline]
pub fn register_searches(registry: &mut Registry) {
    // The clients of these scopes use either ZooKeeper's sessions and tree, or Consul's catalog.
    let of_lock = [scopes::TIERED, locks::reaping::TIERED, sessions::TIERED].concat();
    for (protocol, scopes) in [("lock", &of_lock[..]), ("balance", agent::TIERED)] {
        for (tier, scope) in scopes {
            registry.add(Check::from(search(scope()).in_tier(*tier)).also_in(protocol));
        }
    }
    locks::register(registry);
    whole::proptest::register(registry);
    let refuted = search(scopes::paused()).only(&["ND-S9"]).violated("ND-S9", 5);
    registry.add(Check::from(refuted.stop(Stop::FirstViolation).in_tier(Tier::Quick)).also_in("lock"));
    sessions::register(registry);
    agent::register(registry);
    refine::members::register_model(registry);
    for (tier, scope, witness) in members::TIERED {
        registry.add(refine::members::search(scope(), *witness).in_tier(*tier));
    }
}

/// Adds the quick searches of hosts' agents and of disks that forget, for a program that calls only [`register_searches`].
#[doc(hidden)]
#[inline]
pub fn register_quick_faults(registry: &mut Registry) {
    hosts::register_quick(registry);
    forgetting::register_quick(registry);
}

#[inline]
fn search(checked: Checked) -> Search<Model> {
    let (name, bounds) = (checked.model.scope().name, checked.bounds());
    let search = Search::new(PROTOCOL, "cluster", checked.model, Form::serde().dotted(BALLOT));
    search.scope(name, checked.says).bound("scope", bounds)
}
