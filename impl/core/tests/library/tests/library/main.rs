//! Tests of the core's libraries, which `quorated` does not run.
//!
//! A module whose name ends in `_properties` holds property tests. `QUORATE_SEED` repeats their run, and
//! `PROPTEST_CASES` sets their number of cases.

mod allocations;
mod channel_properties;
mod forwarder_properties;
mod lock;
mod lock_properties;
mod paxos;
