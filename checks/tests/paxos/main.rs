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
mod threads;
