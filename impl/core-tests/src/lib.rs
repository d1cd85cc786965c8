//! What the property tests of the cores share.

pub mod faults;
pub mod laws;
pub mod runner;
