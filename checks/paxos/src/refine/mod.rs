//! The refinement mappings from production code to the models.
//!
//! | module | what refines what |
//! |---|---|
//! | [`log`], [`claim`] | the bare core refines Paxos over slots; the files are in `log/refine/` |
//! | [`agreed`] | the server refines the agreed log; what it shares with the harness's sequencer is in `checks/models` |

pub mod agreed;

pub use crate::log::refine::{claim, mapping as log};
pub use log::RefinesLog;
