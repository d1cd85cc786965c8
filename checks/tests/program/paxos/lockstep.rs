//! The core refines its model in runs picked by proptest.

use quorate::lockstep::{Choices, choice_driven, choice_driven_for};
use quorate_checks::paxos::{
    log::{planted::P01, scopes},
    refine::claim::refining,
};

#[test]
fn the_core_refines_the_model_in_runs_picked_by_proptest() {
    let choices = Choices { cases: 200, longest: 60, seed: 7 };
    let refines = &["refines"];
    let found = choice_driven_for(&refining(scopes::two_slots()), choices, refines);
    found.expect("expected the core to refine the model");
    choice_driven_for(&refining(scopes::crash()), choices, refines)
        .expect("expected the core to refine the model with crashes");
}

#[test]
fn proptest_catches_a_planted_defect_and_shrinks_it() {
    let choices = Choices { cases: 4_000, longest: 60, seed: 7 };
    let text = choice_driven(&refining(scopes::planted(&P01, scopes::duel())), choices)
        .expect_err("expected P01 to be caught");
    assert!(text.contains("seed 7"), "expected the failure to name seed 7:\n{text}");
    assert!(text.lines().count() <= 20, "expected a shrunk run of at most 20 lines:\n{text}");
}
