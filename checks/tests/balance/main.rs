//! The tests of load balancing: its models, its production core, the agreement of both, and what threads share.

mod chance;
mod lockstep;
mod paper;
mod planted;
mod refinement;
mod simulation;
mod threads;
