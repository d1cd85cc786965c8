//! Tests that all ways to run a model agree on its initial states, steps, boundary, terminal states and
//! action names. These ways are searches, random runs, lockstep, shrinking, replay, the explorer and exported
//! tests.

mod alternatives;
mod boundary;
mod builders;
mod cut;
mod elections;
mod first_checks;
mod invariants;
mod memory;
mod names;
mod panics;
mod reasons;
mod shrinking;
