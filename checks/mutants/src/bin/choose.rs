//! Checks that the production balancer refines the model `choose`, in the scope named on the command line.

use quorate::engine::Stop;
use quorate_checks_balance::choose::mapping::{Refining, refining};
use quorate_model::balance::choose::{self, Choose};
use quorate_mutants as search;
use std::process::ExitCode;

fn main() -> ExitCode {
    search::refinement(
        &[
            ("two-choices", || checked("two-choices")),
            ("least-requests", || checked("least-requests")),
            ("least-of-three", || checked("least-of-three")),
            ("spread", || checked("spread")),
            ("refuse", || checked("refuse")),
            ("threshold", || checked("threshold")),
            ("no-panics", || checked("no-panics")),
            ("ejection", || checked("ejection")),
            ("together", || checked("together")),
        ],
        Stop::FirstViolation,
    )
}

/// Looks up the model's scope `name`, and returns a description of its bounds and its refinement check.
fn checked(name: &str) -> (String, Refining) {
    let scope = choose::scopes::all().into_iter().find(|scope| scope.name == name);
    let model = scope.expect("every name in main must be a scope of the model").model;
    let Choose { requests, changes, ticks, .. } = model;
    let bounds =
        format!("{} hosts, {requests} requests, {changes} changes, {ticks} ticks", model.weights.len());
    (bounds, refining(model, None))
}
