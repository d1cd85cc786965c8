//! Paxos: the checks that the production code agrees with the models.
//!
//! | subject | kind | what it is |
//! |---|---|---|
//! | `log` | machine | the bare core, called `core` in results, which agrees on a log; it refines the model `log` |
//! | `server` | machine | the server, which executes the log for clients; it refines the model `agreed` |
//! | `desk` | shared value | the handle through which threads reach a machine; loom checks it, in `checks/tests/paxos/threads.rs` |
//!
//! `refine/` holds the mappings from the core to the models, and is the only folder that uses both: `refine/log.rs` for the
//! bare core, `refine/agreed` for the server. The package in `checks/models` checks the models alone,
//! and has the half of the server's mapping that all logs share.

pub mod log;
pub mod refine;
mod renamed;
pub mod server;

pub use quorate_model_checks::paxos::PROTOCOL;

use quorate::registry::Registry;

/// Adds the checks of Paxos, in the order in which a newcomer should see them.
#[inline]
pub fn register(registry: &mut Registry) {
    quorate_model_checks::paxos::register(registry);
    log::register(registry);
    server::register(registry);
    refine::agreed::register(registry);
    log::demonstration::register(registry);
}

#[doc(hidden)]
pub use crate::renamed::root::*;
