//! Searches the lock client, the sessions and the watches, behind the superseded front end.

use quorate_checks_lock::frontend::{Model, fencing, scopes, waiters};
use quorate_mutants as search;
use std::process::ExitCode;

fn main() -> ExitCode {
    search::main(&[
        ("queue", || checked(scopes::queue(3, 1))),
        ("lost", || checked(scopes::lost())),
        ("recreate", || checked(scopes::recreate())),
        ("herd", || (waiters::herd().to_string(), waiters::model(waiters::herd()))),
        ("waiter-cut", || (waiters::cut().to_string(), waiters::model(waiters::cut()))),
        ("fenced-recipe", || (fencing::recipe().to_string(), fencing::model(fencing::recipe()))),
    ])
}

fn checked(scope: scopes::InScope) -> (String, Model) {
    (scope.to_string(), scopes::model(scope))
}
