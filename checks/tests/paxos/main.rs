//! The tests of Paxos: its models, its production core, and the agreement of both.

mod agreed;
mod dead;
mod decisive;
mod demonstration;
mod lockstep;
mod planted;
mod property;
mod refinement;
mod server;
mod simulation;
// The scripted cluster of replicas from the core's own tests.
#[path = "../../../impl/core/tests/paxos/cluster.rs"]
mod cluster;
mod exhaustive;
#[path = "../../../impl/core/tests/server/ledger.rs"]
mod ledger;
mod paper;
// The scripted cluster of servers from the core's own tests.
#[path = "../../../impl/core/tests/server/cluster.rs"]
mod servers;
mod threads;
