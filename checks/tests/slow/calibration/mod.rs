//! Tests the harness on models whose state counts and verdicts are known.

mod cached_register;
mod counts;
mod induction;
mod resuming;
mod stores;
mod toy;
mod verdicts;
