//! Property tests of the superseded registry, keys and blocking queries, against reference models.
//!
//! With `QUORATE_TIER=full`, some cases start from a store that has almost a million instances, keys and sessions.

#![allow(deprecated, reason = "tests superseded code")]

mod invariants;
mod reporter;
mod store;
mod watch;
