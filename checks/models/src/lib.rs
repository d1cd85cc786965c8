//! The checks that need no production code: searches of each protocol's models, and of calibration models
//! with known results. All checks with faults share the module `ending`, which ends a run with a bare quorum.
//!
//! They are a separate package, so that a change to a protocol's core does not recompile them.
//!
//! To test this crate, run `cargo test --workspace --test checks models::` in the repository.

pub mod balance;
pub mod calibration;
#[doc(hidden)]
pub mod ending;
mod livelocks;
pub mod lock;
mod matrix;
pub mod paxos;
mod scoped;
#[doc(hidden)]
mod summaries;

pub use summaries::summarise;
