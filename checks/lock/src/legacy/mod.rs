//! Checks of the superseded front end and session expiry. The package in `checks/node` checks their successor.
//!
//! | subject | kind | what it is |
//! |---|---|---|
//! | `expiry` | machine | session expiry on the leader's clock; refines the model `clock` |
//! | `frontend` | machine | a server's session front end, with the production client; refines the model `recipe` |
//! | `liveness` | machine | endless runs of the front end, and of session expiry (`expiring` in results), under fairness |
//!
//! Every function here is generic or `#[inline]`, so that only a program that runs these checks compiles them.

#![allow(deprecated, reason = "checks superseded code")]

pub mod expiry;
pub mod frontend;
mod liveness;
pub mod lock_on_paxos;

use quorate::registry::Registry;

/// Registers the checks of the superseded modules.
#[inline]
pub(crate) fn register(registry: &mut Registry) {
    expiry::register(registry);
    frontend::register(registry);
    liveness::register(registry);
}
