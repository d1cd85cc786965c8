//! The checks that need no production code: the models of each protocol in their scopes, and models with known results.
//!
//! They are a separate package, so that a change to a protocol's core does not recompile them.

pub mod balance;
pub mod calibration;
pub mod lock;
pub mod paxos;
mod renamed;
mod scoped;
