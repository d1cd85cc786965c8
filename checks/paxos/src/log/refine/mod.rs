//! The bare core refines Paxos over slots: the mapping, and the claim for any scope.

pub mod claim;
pub mod mapping;
