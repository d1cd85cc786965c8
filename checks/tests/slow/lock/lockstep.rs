//! Checks that the lock service's production code refines its models, in long random runs that proptest
//! generates.

use quorate::lockstep::{Choices, choice_driven_for};
use quorate_checks::lock::{
    native::scopes::requests,
    refine::{native, tree::refining},
    tree::{Sequences, planted, scopes},
};

const MAX_STEPS: u64 = 80;

#[test]
fn proptest_catches_a_planted_defect_and_shrinks_it() {
    for planted in planted::all() {
        let sequences = Sequences { apply: Some(planted.apply), ..scopes::at_random(MAX_STEPS) };
        let choices = Choices { cases: 4_000, longest: MAX_STEPS as usize, seed: 7 };
        let text =
            choice_driven_for(&refining(sequences, scopes::unused()), choices, &[]).expect_err(planted.id);
        assert!(
            text.contains("\n     1  ") && !text.contains("\n    20  "),
            "expected a shrunk run of 1 to 19 steps:\n{text}"
        );
    }
}

#[test]
fn the_locks_refine_the_model_in_runs_picked_by_proptest() {
    let choices = Choices { cases: 300, longest: MAX_STEPS as usize, seed: 7 };
    let found = choice_driven_for(&native::refining(requests(MAX_STEPS)), choices, &["refines"]);
    found.expect("expected the locks to refine the model");
}
