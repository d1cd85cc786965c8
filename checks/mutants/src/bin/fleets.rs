//! Searches the picks in every small fleet of hosts.

use quorate_checks_balance::fleets::{Fleets, scope};
use quorate_spec::Spec;
use std::process::ExitCode;

fn main() -> ExitCode {
    quorate_mutants::main(&[
        ("zones", || checked(scope("zones"))),
        ("limits", || checked(scope("limits"))),
        ("weights", || checked(scope("weights"))),
        ("canary", || checked(scope("canary"))),
        ("slow-start", || checked(scope("slow-start"))),
        ("large-weights", || checked(scope("large-weights"))),
        ("sampling", || checked(scope("sampling"))),
        ("clocks", || checked(scope("clocks"))),
        ("ring", || checked(scope("ring"))),
    ])
}

fn checked(model: Fleets) -> (String, Fleets) {
    (model.bounds(), model)
}
