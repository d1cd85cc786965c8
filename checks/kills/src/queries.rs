//! Searches the scopes of clients that wait for changes of the registry and the keys.

use quorate_kills::{
    balance::queries::{
        Model,
        scopes::{self, InScope},
    },
    search,
};
use std::process::ExitCode;

fn main() -> ExitCode {
    search::main(&[
        ("consistent", || checked(scopes::consistent())),
        ("aged", || checked(scopes::aged())),
        ("routing", || checked(scopes::routing())),
        ("rerouting", || checked(scopes::rerouting())),
    ])
}

fn checked(scope: InScope) -> (String, Model) {
    (scope.to_string(), scopes::model(scope))
}
