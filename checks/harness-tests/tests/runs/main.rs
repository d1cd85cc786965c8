//! Searches, random runs, lockstep, shrinking, replay, the explorer and exported tests agree on initial states, steps,
//! the boundary and ends, and on the names of actions.

mod alternatives;
mod boundary;
mod builders;
mod cut;
mod first_checks;
mod invariants;
mod memory;
mod names;
mod panics;
mod reasons;
