//! Scripted clusters of replicas, their random executions, and a state machine for them.

pub mod cluster;
pub mod history;
pub mod host;
pub mod ledger;
