//! The tests of load balancing: random runs and the papers' obligations.

mod caches;
mod chance;
mod paper;
mod planted;
mod simulation;
