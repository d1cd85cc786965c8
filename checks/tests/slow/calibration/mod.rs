//! Tests the harness on models whose state counts and verdicts are known.

mod cached_register;
mod counts;
mod induction;
mod stores;
mod toy;
mod verdicts;
