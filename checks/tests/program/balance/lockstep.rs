//! Checks that the superseded registry, keys and queries refine their models, in long random runs that proptest
//! generates.

use quorate::lockstep::Choices;
use quorate_checks::balance::refine::lockstep;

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
