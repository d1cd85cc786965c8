//! The node machine, in scripted clusters.

mod access;
mod admission;
mod audit;
mod cluster;
mod compaction;
mod disk;
mod expansion;
mod fleet;
mod garbage;
mod host_agent;
mod leader;
mod leases;
mod lock_client;
mod members;
mod order;
mod policy;
mod read_only;
mod recovery;
mod refusals;
mod room;
mod seed;
mod sessions;
mod slow;
mod timed;
mod timers;
