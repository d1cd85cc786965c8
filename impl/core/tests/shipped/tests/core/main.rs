//! Tests of the shipped code of the core, and of the small libraries around it.
//!
//! A module whose name ends in `_properties` holds property tests. `QUORATE_SEED` repeats their run, and
//! `PROPTEST_CASES` sets their number of cases.

mod balance;
mod balance_properties;
mod catalog_properties;
mod driver;
mod filter;
mod flat;
mod lock;
mod lock_properties;
mod node;
mod node_properties;
mod pages;
mod paxos;
mod paxos_properties;
mod shared_properties;
mod wire;

/// The local type that lets `kinds!` implement a foreign trait for the core's types.
struct Test;
