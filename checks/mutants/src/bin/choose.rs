//! Searches the scopes of the balancer, whose choices must refine the model.

use quorate::engine::Stop;
use quorate_checks_balance::refine::choose::claim::{Refining, refining};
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

/// The bounds and the refinement check of the model's scope with this name.
fn checked(name: &str) -> (String, Refining) {
    let scope = choose::scopes::all().into_iter().find(|scope| scope.name == name);
    let model = scope.expect("every name in main is a scope of the model").model;
    let Choose { requests, changes, ticks, .. } = model;
    let bounds =
        format!("{} hosts, {requests} requests, {changes} changes, {ticks} ticks", model.weights.len());
    (bounds, refining(model, None))
}
