//! Checks that the production Paxos code agrees with its models.
//!
//! # Where the shipped code is checked
//!
//! `quorated` runs `quorate_core::paxos::Replica`, and this crate checks it against the model `log`. Paths
//! begin at the root of the repository.
//!
//! | what | where |
//! |---|---|
//! | the code | `impl/core/src/paxos` |
//! | the model | `model/src/paxos/log` |
//! | the mapping, and the scopes that are searched | `checks/paxos/src/log/mapping.rs`, `checks/paxos/src/log/scopes.rs` |
//! | proptest | `checks/paxos/src/log/proptest.rs`, with the cases of `checks/paxos/src/cases.rs` |
//! | loom, for the libraries' server and its channel | `checks/tests/loom/tests/refine/paxos.rs` |
//! | the bench | `benches/benches/paxos/main.rs` |
//!
//! `checks/node` checks the replica again as a part of the server's node, with membership changes.
//! `checks/quick/tests/replica` checks the machine that the runtime runs.
//!
//! # Subjects
//!
//! | subject | kind | what it is |
//! |---|---|---|
//! | `log` | machine | the bare core, called `core` in results, which agrees on a log; it refines the model `log` |
//! | `server` | machine | the server, which executes the log for clients; it refines the model `agreed` |
//! | `channel` | shared value | the request channel through which threads reach a machine; loom checks it, in `checks/tests/loom/tests/channel.rs` |
//!
//! Only the mappings use both the core and the models:
//! `log/mapping.rs` for the bare core, `refine/agreed` for the server. The package in `checks/models` checks
//! the models alone, and has the part of the server's mapping that all logs share.
//!
//! Registrations are `#[inline]`, so that only a program that calls them compiles their searches (see
//! `checks/src/protocols.rs`).
//!
//! To test this crate, run `cargo test --workspace --test quick --test other-quick --test checks paxos::` in the repository.

mod cases;
pub mod log;
pub mod refine;
pub mod server;

pub use quorate_model_checks::paxos::PROTOCOL;

use quorate::registry::Registry;

/// The fields of a ballot. States spell it as labels do.
const BALLOT: &[&str] = &["round", "node", "incarnation"];

/// Registers the checks of Paxos, in the order in which a newcomer should read them.
#[inline]
pub fn register(registry: &mut Registry) {
    quorate_model_checks::paxos::register(registry);
    log::register(registry);
    server::register(registry);
    refine::agreed::register(registry);
    log::demonstration::register(registry);
}

/// Registers only the checks of shipped code: those of the replica, and the property test of the server.
#[inline]
pub fn register_shipped(registry: &mut Registry) {
    log::register(registry);
    server::proptest::register(registry);
}
