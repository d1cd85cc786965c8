//! Sans-IO protocol cores for servers: Multi-Paxos, a lock service, a service catalog and a load balancer.
//!
//! This program replicates a counter with [`paxos::server::Server`], which executes the commands of a Paxos log on any
//! [`quorate_machine::Replicated`] state machine. Clients submit commands through a [`channel::Handle`], and the thread
//! that drives the server takes them from the [`channel::Receiver`]. The cluster has one node, so it needs no network.
//!
//! ```
//! use quorate_core::channel::{Receiver, Outcome, open};
//! use quorate_core::paxos::server::clients::{ClientId, Sequence, CommandId};
//! use quorate_core::paxos::server::{Config, Request, Response, Server};
//! use quorate_core::paxos::{Durable, Status, TimerKind};
//! use quorate_machine::{Driver, NodeId, Output, Replicated};
//! use serde::{Deserialize, Serialize};
//!
//! #[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
//! struct Counter(u64);
//!
//! impl Replicated for Counter {
//!     type Command = u64;
//!     type Output = u64;
//!     type Query = ();
//!     type Answer = u64;
//!     type View = u64;
//!     type Chunk = u64;
//!     type Change = ();
//!
//!     fn apply(&mut self, _index: u64, add: &u64) -> u64 {
//!         self.0 += add;
//!         self.0
//!     }
//!     fn query(&self, (): &()) -> u64 {
//!         self.0
//!     }
//!     fn view(&self) -> u64 {
//!         self.0
//!     }
//!     fn chunks(_: &u64) -> u32 {
//!         1
//!     }
//!     fn chunk(view: &u64, _: u32) -> u64 {
//!         *view
//!     }
//!     fn restore(chunks: &[u64]) -> Option<Counter> {
//!         chunks.first().copied().map(Counter)
//!     }
//! }
//!
//! type Counters = Server<Counter>;
//! type Requests = Receiver<Status, Request<u64, ()>, Response<u64, u64>>;
//!
//! /// The server's I/O loop. It runs until no outputs are left.
//! fn work(driver: &mut Driver<Counters>, receiver: &mut Requests, out: &mut Vec<Output<Counters>>) {
//!     while !out.is_empty() {
//!         receiver.publish(Status::of(driver.machine().replica())); // before any reply
//!         for output in out.drain(..) {
//!             match output {
//!                 Output::Write(_) => {}   // append it to a file
//!                 Output::Send { .. } => {} // hand it to the network
//!                 Output::Reply { id, response } => receiver.settle(id, response),
//!                 Output::SetTimer(_) | Output::CancelTimer(_) => {} // start or stop a timer
//!                 Output::Publish(_) => {}
//!             }
//!         }
//!         driver.persisted(driver.unsynced(), out); // once the file is synced
//!     }
//!     receiver.publish(Status::of(driver.machine().replica()));
//! }
//!
//! fn main() -> Result<(), Box<dyn std::error::Error>> {
//!     let mut config = Config::new(1);
//!     config.clients.residents = 1; // Client 0 needs no `Request::Open`.
//!     config.validate()?;
//!
//!     let mut out = Vec::new();
//!     let mut driver = Driver::<Counters>::start(&config, NodeId(0), &Durable::default(), &mut out);
//!     let (mut receiver, handle): (Requests, _) = open(Status::of(driver.machine().replica()), 64);
//!     driver.timer(TimerKind::Election, &mut out); // The election timer expires: there is no leader.
//!     work(&mut driver, &mut receiver, &mut out);
//!
//!     // Any number of client threads can submit. Requests with the same command id execute once.
//!     let stamp = CommandId { client: ClientId(0), sequence: Sequence(0), acknowledged: Sequence(0) };
//!     let add = || Request::Execute { stamp, command: 5 };
//!     let tickets = [handle.submit(add())?, handle.submit(add())?];
//!
//!     // One thread drives the server.
//!     for (id, request) in receiver.take() {
//!         driver.request(id, request, &mut out);
//!     }
//!     work(&mut driver, &mut receiver, &mut out);
//!
//!     for ticket in tickets {
//!         assert_eq!(ticket.wait(), Outcome::Answered(Response::Done { output: 5 }));
//!     }
//!     assert_eq!(driver.machine().state(), &Counter(5));
//!     Ok(())
//! }
//! ```
//!
//! The documentation of [`paxos`] follows a command from `submit` to `wait`, step by step.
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
//! | [`legacy`] | superseded modules, which `quorated` does not run |
//!
//! Paxos, the locks and the balancer share `channel`, `batch`, `incarnation` and `pages`, and do not depend on each other.
//! Only `node` joins them.
//!
//! # Tests
//!
//! To test this crate, run `cargo test --test core --test core-units` and
//! `cargo test --workspace --test library` in the repository.

#![cfg_attr(test, allow(deprecated, reason = "the test runner lists the unit tests of superseded modules"))]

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
pub mod legacy;
#[cfg(not(feature = "loom"))]
pub mod lock;
#[cfg(not(feature = "loom"))]
pub mod node;
#[cfg(not(feature = "loom"))]
pub mod pages;
pub mod paxos;
mod renamed;
mod sync;
#[cfg(not(feature = "loom"))]
mod work;

#[doc(hidden)]
pub use crate::renamed::root::*;
