//! Property tests of the health checks, the requests and the balancer.
//!
//! Most tests draw settings and a sequence of steps, and compare every reply and state with a reference model.
//! The models follow the documentation, and share no logic with the core. Each test also fails if its cases
//! never reached some command, kind of reply, or situation that it lists.
//!
//! `QUORATE_SEED` repeats a run, and `PROPTEST_CASES` raises the number of cases.

mod adaptive;
mod balancer;
mod health;
mod invariants;
mod requests;
