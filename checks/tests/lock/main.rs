//! The tests of the lock service: lockstep, random runs, the papers' obligations, and a real ZooKeeper beside it.

mod lockstep;
mod paper;
mod simulation;
mod zookeeper;
