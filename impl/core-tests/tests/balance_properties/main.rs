//! Property tests of the registry, the keys, the health checks and the balancer.
//!
//! Each test draws settings and a sequence of steps, and compares every reply and state with a reference model.
//! The models follow the documentation, and share no logic with the core. Each test also fails if its cases
//! never reached some command, kind of reply, or situation that it lists.
//!
//! `QUORATE_SEED` repeats a run, and `PROPTEST_CASES` raises the number of cases. With `QUORATE_TIER=full`, some
//! cases start from a store that has almost a million instances, keys and sessions.

#[macro_use]
mod runner;

mod balancer;
mod health;
mod invariants;
mod requests;
mod store;
mod watch;
