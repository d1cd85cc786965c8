//! The refinement mappings from production code to the models.
//!
//! | module | what refines what |
//! |---|---|
//! | [`log`], [`claim`] | the bare core refines Paxos over slots; see `log/mapping.rs` |
//! | [`agreed`] | the server refines the agreed log; what it shares with the harness's sequencer is in `checks/models` |

pub mod agreed;

pub use crate::log::mapping::{self as log, claim};
pub use log::RefinesLog;
