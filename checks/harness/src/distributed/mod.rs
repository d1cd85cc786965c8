//! The interface between the harness and the crate `quorate-distributed`, which splits searches among processes.
//!
//! The harness runs the model and draws the conclusions. The other crate starts the processes, stores the visited
//! states and assigns the work. It sees no type of a model, so it is compiled once.
//!
//! Users need only [`note_evidence`], and only for a model that keeps records for its own `after_search`:
//!
//! ```
//! use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
//!
//! /// Called from `next_state`. The model's `after_search` fails the check if no step timed out.
//! fn record_timeout(has_timed_out: &AtomicBool) {
//!     if !has_timed_out.swap(true, Relaxed) {
//!         quorate::distributed::note_evidence();
//!     }
//! }
//! ```

mod evidence;
mod peers;

pub use crate::registry::launcher::{ClusterArgs, Launcher, WorkerArgs, Workers};
pub use evidence::note_evidence;
pub(crate) use evidence::take_evidence;
pub use peers::{Ending, Next, Peers, SearchShare};
pub(crate) use peers::{decode, encode, offer_peers, take_peers};
