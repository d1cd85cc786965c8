//! Property tests of the lock service, over all of its commands and settings.
//!
//! Proptest draws a list of steps. Each step is a row of choices, which a test turns into a command that fits the current state: an
//! existing node, the current token or a stale one, the millisecond before a deadline. A reference model judges each reply and state.
//!
//! | test | subject | judge |
//! |---|---|---|
//! | `service` | the tree and the native locks, with snapshots | `model` |
//! | `expiry` | the session timers | deadlines in milliseconds |
//! | `frontend` | several servers, with raw connections | `frontend::model` |
//! | `clients` | several clients and servers, on a faulty network | the lock properties, read from `model` |
//! | `single_client` | one client | the replies and events that the test sends |
//! | `values` | weights, error codes and invariants | their documentation |
//!
//! `QUORATE_SEED` repeats a run, and `PROPTEST_CASES` sets the number of cases of each test. A failure prints the property and the
//! transcript of a shrunk run. A test also fails if it never reaches one of the variants that `kinds.rs` lists for it.

mod clients;
mod cluster;
mod expiry;
mod frontend;
mod generate;
mod judge;
mod kinds;
mod model;
mod service;
mod single_client;
mod values;

use quorate_core_tests::runner;
