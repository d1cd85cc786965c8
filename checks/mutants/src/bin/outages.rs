//! Searches the dispatcher with default settings, while hosts die, hang and return.

use quorate_checks_balance::outages::Outages;
use quorate_spec::Spec;
use std::process::ExitCode;

fn main() -> ExitCode {
    quorate_mutants::main(&[
        ("three-hosts", || checked(Outages::THREE)),
        ("four-hosts", || checked(Outages::FOUR)),
    ])
}

fn checked(model: Outages) -> (String, Outages) {
    (model.bounds(), model)
}
