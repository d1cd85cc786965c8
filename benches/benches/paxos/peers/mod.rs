//! Adapters for the replicated logs of other projects, so that they are measured under the same conditions as
//! ours.

pub(crate) mod omni;
pub(crate) mod raft;
