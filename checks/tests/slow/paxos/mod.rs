//! The tests of Paxos: lockstep, random runs, and stored runs.

mod dead;
mod decisive;
mod demonstration;
mod lockstep;
mod property;
mod refinement;
mod server;
mod simulation;
