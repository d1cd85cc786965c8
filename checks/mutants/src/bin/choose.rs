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

/// The scope of this name in the model.
fn checked(name: &str) -> (String, Refining) {
    let scope = choose::scopes::all().into_iter().find(|scope| scope.name == name);
    let model = scope.expect("each of the names above is that of a scope").model;
    let Choose { requests, changes, ticks, .. } = model;
    let bounds =
        format!("{} hosts, {requests} requests, {changes} changes, {ticks} ticks", model.weights.len());
    (bounds, refining(model, None))
}
