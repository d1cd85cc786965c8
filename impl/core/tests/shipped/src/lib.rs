//! The fixtures that the test programs `core` and `library` share.

#![expect(
    missing_docs,
    clippy::new_without_default,
    reason = "fixtures are public only for the two test programs"
)]

pub mod faults;
pub mod laws;
pub mod lock;
pub mod paxos;
pub mod runner;
pub mod strategies;
