//! Random runs of servers with session expiry, in a scope that is too large for an exhaustive search.

use quorate::{
    registry::{Context, Judgement},
    simulate::Plan,
};
use quorate_checks::lock::expiry::{RANDOM, random};

#[test]
fn random_runs_over_many_leader_terms_trigger_every_claim_and_violate_none() {
    let outcome = random(Plan { seeds: 0..200, ..RANDOM })
        .run(&Context { traces: None, ..Context::default() }, "random");
    println!("{}", outcome.lines.join("\n"));
    assert_eq!(outcome.results[0].judgement, Judgement::Met, "{:?}", outcome.results[0].sentence);
}
