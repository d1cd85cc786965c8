//! Runs checked sans-IO machines on real sockets, files and clocks.
//!
//! * A [`Replica`] replicates your [state machine](machine::Replicated) with Multi-Paxos.
//! * A [`Node`] runs any [`Machine`](machine::Machine), with a durable log, timers and connections to its peers.
//! * [`lock`] takes fenced locks on `quorated` or ZooKeeper.
//!
//! The crate needs tokio and Unix, and logs through `tracing`. `docs/libraries` in the repository has the guides.
//!
//! # Tests
//!
//! TLS, disk errors and flipped bits are only tested, and not model-checked. `tests/soak` kills, pauses,
//! wipes and reverts real processes, runs them on small and full volumes, checks that their disk and memory
//! level off, and upgrades a loaded cluster from the last release.
//!
//! To test this crate, run `cargo test --workspace --test runtime --test runtime-simulation
//! --test runtime-refinement` in the repository.

#![cfg(unix)]

mod config;
mod error;
mod identity;
pub mod lock;
mod network;
mod node;
mod replica;
mod storage;
mod system;

pub use config::Config;
pub use error::{Error, ErrorKind};
pub use node::{Node, NodeBuilder};
pub use quorate_machine as machine;
pub use replica::{Export, PeerStatus, Replica, ReplicaBuilder, Status};
