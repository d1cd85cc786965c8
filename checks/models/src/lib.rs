//! The checks that need no production code: searches of each protocol's models, and of calibration models
//! with known results.
//!
//! They are a separate package, so that a change to a protocol's core does not recompile them.
//!
//! To test this crate, run `cargo test --workspace --test checks models::` in the repository.

pub mod balance;
pub mod calibration;
mod livelocks;
pub mod lock;
mod matrix;
pub mod paxos;
mod scoped;
mod summaries;

pub use summaries::summarise;
