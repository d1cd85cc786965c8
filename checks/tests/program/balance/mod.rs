//! The tests of load balancing: lockstep, random runs, and the papers' obligations.

mod caches;
mod chance;
mod lockstep;
mod paper;
mod planted;
mod simulation;
