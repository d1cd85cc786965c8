//! Searches the scopes of retried requests, which must refine the model.

use quorate::{engine::Stop, world::Scope};
use quorate_checks_balance::{
    requests::refine::{Refining, refining},
    requests::{history::History, machine::Party, scopes},
};
use quorate_mutants as search;
use std::process::ExitCode;

/// Runs the search without stopping at the first violation. A mutant that miscounts the retry budget fails
/// refinement several steps before it exceeds the budget.
fn main() -> ExitCode {
    search::refinement(
        &[("retries", || checked(scopes::retries())), ("budget", || checked(scopes::budget()))],
        Stop::Exhausted,
    )
}

fn checked(scope: Scope<Party, History>) -> (String, Refining) {
    (scope.to_string(), refining(scope))
}
