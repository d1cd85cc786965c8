//! Random runs of health checks and of requests, in scopes that are too large for an exhaustive search.

use quorate::{
    registry::{Check, Context, Judgement},
    simulate::Plan,
};
use quorate_checks::balance::{health, requests};

#[test]
fn random_runs_of_health_checks_trigger_every_claim_and_violate_none() {
    holds(&health::random(Plan { seeds: 0..300, ..health::RANDOM }));
}

#[test]
fn random_runs_of_requests_trigger_every_claim_and_violate_none() {
    holds(&requests::random(Plan { seeds: 0..300, ..requests::RANDOM }));
}

fn holds(check: &Check) {
    let outcome = check.run(&Context { traces: None, ..Context::default() }, "random");
    println!("{}", outcome.lines.join("\n"));
    assert_eq!(outcome.results[0].judgement, Judgement::Met, "{:?}", outcome.results[0].sentence);
}
