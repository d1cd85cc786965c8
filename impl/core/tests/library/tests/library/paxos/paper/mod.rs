//! Tests of servers against the statements of *Paxos Made Live* and *Paxos Made Moderately Complex*.
//!
//! The module `paxos::paper` of the test program `core` explains the method. `runs.rs` has the random executions.
//! If a test of `core` or of `server/` already covers a statement, the statement stands above that test.

mod live;
mod moderate;
mod runs;
