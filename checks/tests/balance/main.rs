//! The tests of load balancing: lockstep, random runs, the papers' obligations, and the picker under loom.

mod caches;
mod chance;
mod lockstep;
mod paper;
mod planted;
mod simulation;
mod threads;
