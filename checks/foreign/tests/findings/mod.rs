//! One test for each defect found in a published crate, with the minimal run reported in `checks/foreign/tests/README.md`.
//!
//! A test fails, with an explanation, when a new version behaves differently.

mod noraft;
mod omnipaxos;
mod raft;
mod run;
mod traces;
