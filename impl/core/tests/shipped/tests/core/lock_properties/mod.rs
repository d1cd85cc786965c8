//! Property tests of the lock service, over all of its commands and settings.
//!
//! Proptest draws a list of steps. Each step is a row of choices, which a test turns into a command that fits the current state: an
//! existing node, the current token or a stale one, the millisecond before a deadline. A reference model judges each reply and state.
//!
//! | test | subject | judge |
//! |---|---|---|
//! | `service` | the tree and the native locks, with snapshots | `model` |
//! | `sharing` | the pages of a tree that has snapshots | a plain paged map |
//! | `single_client` | one client | the replies and events that the test sends |
//! | `values` | weights, error codes and invariants | their documentation |
//! | `watches` | the changes that a persistent watch has missed | the history of writes |
//!
//! `QUORATE_SEED` repeats a run, and `PROPTEST_CASES` sets the number of cases of each test. A failure prints the property and the
//! transcript of a shrunk run. A test also fails if it never reaches one of the variants that `kinds.rs` lists for it.

mod service;
mod sharing;
mod single_client;
mod values;
mod watches;
