//! The tests of the lock service: its models, its production core, the agreement of both, and a real ZooKeeper beside them.

mod lockstep;
mod paper;
mod planted;
mod refinement;
mod simulation;
mod zookeeper;
