//! Tests of the checks of third-party crates, and a minimal run for each finding.

mod findings;
mod omnipaxos;
mod stateright;
mod systems;
