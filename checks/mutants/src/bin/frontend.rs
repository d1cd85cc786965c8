//! Searches the scopes of the lock service's session front end with its clients.

use quorate_checks_lock::frontend::{Model, fencing, scopes, waiters};
use quorate_mutants as search;
use std::process::ExitCode;

fn main() -> ExitCode {
    search::main(&[
        ("queue", || checked(scopes::queue(3, 1))),
        ("lost", || checked(scopes::lost())),
        ("moved", || checked(scopes::moved())),
        ("watch", || checked(scopes::watch(1))),
        ("recreate", || checked(scopes::recreate())),
        ("jump", || checked(scopes::jump_alone())),
        ("retried", || checked(scopes::retried())),
        ("share", || checked(scopes::share(1, 0))),
        ("log-crash", || checked(scopes::crash("log-crash", 0))),
        ("frontend-crash", || checked(scopes::crash("frontend-crash", 1))),
        ("herd", || (waiters::herd().to_string(), waiters::model(waiters::herd()))),
        ("waiter-cut", || (waiters::cut().to_string(), waiters::model(waiters::cut()))),
        ("fenced-recipe", || (fencing::recipe().to_string(), fencing::model(fencing::recipe()))),
    ])
}

fn checked(scope: scopes::InScope) -> (String, Model) {
    (scope.to_string(), scopes::model(scope))
}
