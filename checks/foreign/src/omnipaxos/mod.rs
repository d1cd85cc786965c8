//! `omnipaxos` 0.2.4, unmodified: nodes, broken sessions, crashes, trims and snapshots, with correct disks.
//!
//! Each event affects one node; the messages that it sends are on the links before the next event. Links are first in,
//! first out, as omnipaxos requires. A message may stay undelivered for free; losses, broken sessions and crashes have
//! budgets. Writes are durable at once, and a crash only happens between two events. Leaders are made by
//! `try_become_leader`; if ticks have a budget, there are also heartbeats and resends.
//!
//! *The projection*: omnipaxos shows little of its state. So the projection of a node is the hash of its last start,
//! with the content of its disk, and of its inputs since then, in order. Deterministic nodes with the same start and
//! inputs are in the same state, so nothing is left out. Some equal states are not recognised, which makes the search
//! larger; but it still merges the orders of events at different nodes.
//!
//! *Not covered*: reconfiguration by stop signs, flexible quorums, priorities, the unicache.

pub mod claims;
pub mod cluster;
mod diagram;
pub mod disk;
pub mod events;
pub mod scopes;
pub mod server;
pub mod system;

pub use cluster::{Budgets, Cluster};
pub use disk::{Command, Defect};
pub use events::Event;
pub use scopes::register;
