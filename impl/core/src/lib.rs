//! Sans-IO protocol cores for servers: Multi-Paxos, a lock service, a service catalog and a load balancer.
//!
//! [`paxos::server::Server`] executes the commands of a Paxos log on any [`quorate_machine::Replicated`] state machine.
//! The crate `quorate-runtime` runs it on real sockets and files, and [`quorate_machine::cluster`] runs it in a test.
//!
//! The documentation of [`paxos`] follows a command from `submit` to `wait`.
//!
//! # Modules
//!
//! Every core is a [`quorate_machine::Machine`]: a plain value that takes inputs and returns effects. This crate
//! has no runtime, clock, random number generator, sockets or files, and `clippy.toml` enforces that. State that
//! threads share is built on `sync.rs`, so that the same files can be compiled against loom.
//!
//! | module | what it is |
//! |---|---|
//! | [`channel`] | a thread-safe request channel to any machine: submit, wait, cancel, close, read the status |
//! | [`batch`] | a shared, immutable slice of values |
//! | [`incarnation`] | a durable restart counter, which keeps a server's command ids unique across restarts |
//! | [`pages`] | a copy-on-write sorted map; clones share pages |
//! | [`paxos`] | Multi-Paxos: one replicated log |
//! | [`lock`] | ZooKeeper-style locks and coordination on a replicated log |
//! | [`balance`] | load balancing: which host serves the next request |
//! | [`catalog`] | Consul's data model: nodes, services, checks, keys and sessions |
//! | [`node`] | the machine that `quorated` runs: Paxos, ZooKeeper's data tree and a session front end on one log |
//! | [`paxos::server`] | a replicated state machine on that log: exactly-once commands, reads, and snapshots |
//! | [`paxos::server::clients`] | the client table, which deduplicates commands |
//! | [`paxos::quorum`] | quorum sizes and vote counting |
//! | [`paxos::log`] | a growing sequence of numbered slots with holes |
//!
//! Paxos, the locks and the balancer share `channel`, `batch` and `pages`, and do not depend on each other.
//! Only `node` joins them.
//!
//! # Tests
//!
//! To test this crate, run `cargo test --test core --test core-units` and
//! `cargo test --workspace --test library` in the repository.

// The loom build skips the modules that share nothing between threads.
pub mod balance;
pub mod batch;
#[cfg(not(feature = "loom"))]
mod bytes;
#[cfg(not(feature = "loom"))]
pub mod catalog;
pub mod channel;
#[cfg(not(feature = "loom"))]
pub mod incarnation;
#[cfg(not(feature = "loom"))]
pub mod lock;
#[cfg(not(feature = "loom"))]
pub mod node;
#[cfg(not(feature = "loom"))]
pub mod pages;
pub mod paxos;
mod sync;
#[cfg(not(feature = "loom"))]
mod work;

#[cfg(feature = "loom")]
pub use sync::{Defect, PLANTED};
