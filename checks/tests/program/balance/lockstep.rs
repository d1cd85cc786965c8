//! Checks that the balancer's production code refines its models, in long random runs that proptest
//! generates.

use quorate::lockstep::Choices;
use quorate_checks::balance::refine::lockstep;

#[test]
fn a_health_check_refines_the_model_in_runs_picked_by_proptest() {
    let choices = Choices { cases: 300, longest: 120, seed: 7 };
    let found = lockstep::health(choices, &["refines", "goes-on", "removal"]);
    found.expect("expected the check to refine the model");
}

#[test]
fn request_retries_refine_the_model_in_runs_picked_by_proptest() {
    let choices = Choices { cases: 300, longest: 80, seed: 7 };
    let found = lockstep::requests(choices, &["refines", "deadline", "total-deadline"]);
    found.expect("expected the requests to refine the model");
}

#[test]
fn the_registry_refines_the_model_in_runs_picked_by_proptest() {
    let choices = Choices { cases: 300, longest: 60, seed: 7 };
    lockstep::registry(choices, &["refines"]).expect("expected the registry to refine the model");
}

#[test]
fn the_key_value_store_refines_the_model_in_runs_picked_by_proptest() {
    let choices = Choices { cases: 300, longest: 40, seed: 7 };
    lockstep::keys(choices, &["refines"]).expect("expected the keys to refine the model");
}

#[test]
fn servers_and_their_watchers_refine_the_model_in_runs_picked_by_proptest() {
    let choices = Choices { cases: 300, longest: 120, seed: 7 };
    let found = lockstep::queries(choices, &["refines", "RB-S17-watch", "RB-S18-watch"]);
    found.expect("expected the servers and the watchers to refine the model");
}
