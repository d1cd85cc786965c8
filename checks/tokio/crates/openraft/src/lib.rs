//! Unmodified openraft on three hosted nodes, without snapshots or membership changes.
//!
//! The modules `storage`, `network` and `node` implement openraft's traits on `Io`, and `claims` has the scopes and their
//! claims. A program that searches them needs `quorate_tokio::intercept_system!()`.

mod claims;
mod network;
mod node;
mod storage;

pub use claims::{Cluster, cluster, one_election};
pub use storage::Defect;
