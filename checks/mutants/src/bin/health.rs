//! Searches the scopes of a health check, which must refine the model.

use quorate::{engine::Stop, world::Scope};
use quorate_checks_balance::{
    health::refine::{Refining, refining},
    health::{history::History, machine::Party, scopes},
};
use quorate_mutants as search;
use std::process::ExitCode;

fn main() -> ExitCode {
    search::refinement(
        &[("probes", || checked(scopes::probes())), ("reports", || checked(scopes::reports()))],
        Stop::FirstViolation,
    )
}

fn checked(scope: Scope<Party, History>) -> (String, Refining) {
    (scope.to_string(), refining(scope))
}
