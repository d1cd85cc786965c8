//! Checks of [`quorate_core::node::Node`], the machine that `quorated` runs.
//!
//! A history executes the chosen entries, judges every reply by them, and maps each step to the actions of the node's models.
//! This package's `README.md` describes the scopes, the random runs and their limits.
//!
//! The registry's blocking queries and health checks are checked here, in `agent/`, and so are the membership changes of
//! Paxos, in `members/`. Two packages build on this world: `checks/lock` checks the lock, and `checks/server` all protocols at once.
//!
//! | file | what it holds |
//! |---|---|
//! | `server/`, `disk.rs` | the production node, which also announces what the history needs; a disk that deletes what a checkpoint allows |
//! | `client/` | a client of the tree, the locks and the catalog, which follows a script or the requests of a random run |
//! | `history/` | the chosen log, the traffic of each connection, and the drift of the clocks |
//! | `property.rs` | the properties |
//! | `start.rs` | the state in which every scope begins: a leader is elected, and sessions are open |
//! | `scopes.rs`, `random.rs` | the complete searches and the random runs of clients that write and read one register |
//! | `refine/`, `erased.rs` | the product of the models that a check follows, and the mapping to `reconfiguration` |
//! | `sessions/` | session timeouts, commands and syncs; the mappings to `clock` and `agreed` |
//! | `forgetting/` | the scopes, runs and properties with disks that forget |
//! | `agent/` | the catalog's agent; the mappings to `watchers`, `health` and `clock` |
//! | `operator.rs`, `members/` | changes of the membership: their requests, scopes and properties |
//! | `hosts/` | the agent of an application host, while servers fail |
//!
//! To test this crate, run `cargo test --workspace --test quick --test other-quick node::` in the repository.

// The public modules serve the packages that build on this world.
#[doc(hidden)]
pub mod agent;
#[doc(hidden)]
pub mod client;
#[doc(hidden)]
pub mod disk;
mod erased;
#[doc(hidden)]
pub mod forgetting;
#[doc(hidden)]
pub mod history;
#[doc(hidden)]
pub mod hosts;
#[doc(hidden)]
pub mod members;
#[doc(hidden)]
pub mod operator;
#[doc(hidden)]
pub mod property;
#[doc(hidden)]
pub mod random;
#[doc(hidden)]
pub mod refine;
#[doc(hidden)]
pub mod scopes;
#[doc(hidden)]
pub mod server;
#[doc(hidden)]
pub mod sessions;
#[doc(hidden)]
pub mod start;

pub use forgetting::register_disk_faults;
use quorate::{check::Search, registry::Registry, trace::Form};
use scopes::Checked;
pub use start::Model;

/// The name of these checks on the command line.
pub const PROTOCOL: &str = "node";

/// The fields of a ballot. States spell it as labels do.
pub const BALLOT: &[&str] = &["round", "node", "incarnation"];

/// Adds the quick searches of hosts' agents and of disks that forget.
#[doc(hidden)]
#[inline]
pub fn register_quick_faults(registry: &mut Registry) {
    hosts::register_quick(registry);
    forgetting::register_quick(registry);
}

/// The complete search of a scope.
#[inline]
pub fn search(checked: Checked) -> Search<Model> {
    let name = checked.model.name;
    let bounds = checked.bounds();
    let search = Search::new(PROTOCOL, "cluster", checked.model, Form::serde().dotted(BALLOT));
    search.scope(name, checked.says).bound("scope", bounds)
}
