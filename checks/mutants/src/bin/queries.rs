//! Searches a picker that follows the superseded registry.

use quorate_checks_balance::{
    queries::scopes::{self, InScope},
    refine::queries::{Refining, refining},
};
use quorate_mutants as search;
use std::process::ExitCode;

fn main() -> ExitCode {
    search::main(&[("routing", || checked(scopes::routing()))])
}

fn checked(scope: InScope) -> (String, Refining) {
    (scope.to_string(), refining(scope))
}
