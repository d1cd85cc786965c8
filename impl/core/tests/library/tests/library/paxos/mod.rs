//! Scripted tests of `paxos::Server`.

mod ledger;
mod paper;
mod server;
mod servers;
