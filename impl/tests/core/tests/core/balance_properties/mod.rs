//! Property tests of the health checks, the requests and the balancer.
//!
//! Each test draws settings and a sequence of steps, and compares every reply and state with a reference model.
//! The models follow the documentation, and share no logic with the core. Each test also fails if its cases
//! never reached some command, kind of reply, or situation that it lists.
//!
//! `QUORATE_SEED` repeats a run, and `PROPTEST_CASES` raises the number of cases.

mod balancer;
mod health;
mod invariants;
mod requests;
