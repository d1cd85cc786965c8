//! The tests of the lock service: lockstep, random runs, the papers' obligations, and a comparison with a
//! real ZooKeeper.

mod lockstep;
mod paper;
mod simulation;
mod zookeeper;
