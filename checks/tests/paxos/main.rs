//! The tests of Paxos: lockstep, random runs, stored runs, and the request channel under loom.

mod dead;
mod decisive;
mod demonstration;
mod lockstep;
mod planted;
mod property;
mod refinement;
mod server;
mod simulation;
mod threads;
