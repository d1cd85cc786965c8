//! Tests of the production replica against the statements of *Paxos Made Simple* (Lamport, 2001). Two other
//! papers are tested in the same way on servers, in `impl/core/tests/library`.
//!
//! Each test names its statement. A statement about every execution is checked on many random ones,
//! with lost, duplicated and reordered messages and with crashes that lose unsynced writes (`history.rs`).
//! For a statement about one situation, the test creates that situation.

mod machine;
mod phases;
mod safety;
