//! proptest shrinks a failing run of the core.

use quorate::lockstep::{Choices, choice_driven_for};
use quorate_checks::paxos::{
    log::{planted::P01, scopes},
    refine::claim::refining,
};

#[test]
fn proptest_catches_a_planted_defect_and_shrinks_it() {
    let choices = Choices { cases: 4_000, longest: 60, seed: 7 };
    let text = choice_driven_for(&refining(scopes::planted(&P01, scopes::duel())), choices, &[])
        .expect_err("expected P01 to be caught");
    assert!(text.contains("seed 7"), "expected the failure to name seed 7:\n{text}");
    assert!(
        text.contains("\n     1  ") && !text.contains("\n    20  "),
        "expected a shrunk run of 1 to 19 steps:\n{text}"
    );
}
