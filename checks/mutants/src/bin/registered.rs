//! Searches the scopes of a health check together with the registry.

use quorate_checks_balance::health::registered::Registered;
use quorate_core::balance::health::Source;
use quorate_mutants as search;
use quorate_spec::Spec;
use std::process::ExitCode;

fn main() -> ExitCode {
    search::main(&[("probes", || checked(Source::Probes)), ("reports", || checked(Source::Reports))])
}

fn checked(source: Source) -> (String, Registered) {
    (Registered(source).bounds(), Registered(source))
}
