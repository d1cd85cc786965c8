//! Searches the scopes of retried requests, which must refine the model.

use quorate::{engine::Stop, world::Scope};
use quorate_checks_balance::{
    refine::requests::{Refining, refining},
    requests::{history::History, machine::Party, scopes},
};
use quorate_mutants as search;
use std::process::ExitCode;

/// A retry budget is miscounted some steps before it is exceeded, so this search continues after the first
/// violation.
fn main() -> ExitCode {
    search::refinement(
        &[("retries", || checked(scopes::retries())), ("budget", || checked(scopes::budget()))],
        Stop::Exhausted,
    )
}

fn checked(scope: Scope<Party, History>) -> (String, Refining) {
    (scope.to_string(), refining(scope))
}
