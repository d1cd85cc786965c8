//! proptest shrinks a failing run of the core.

use quorate::check::{Check, Context, ProptestCheck};
use quorate::judge::Conclusion;
use quorate::trace::Form;
use quorate_checks::paxos::{
    log::{planted::P01, scopes},
    refine::claim::refining,
};

#[test]
fn proptest_catches_a_planted_defect_and_shrinks_it() {
    let model = refining(scopes::planted(&P01, scopes::duel()));
    let check = ProptestCheck::new("paxos", "core", model, Form::debug()).cases(4_000).steps(60).rare(&[]);
    let context = Context { traces: None, seeds: Some(7..8), ..Context::default() };

    let result = Check::from(check).run(&context, "P01").results.remove(0);
    assert_eq!(result.conclusion, Conclusion::Violated, "expected P01 to be caught: {result:?}");
    assert_eq!(result.bounds["seed"], 7);
    assert!(matches!(result.trace_steps, Some(1..20)), "expected a shrunk run of 1 to 19 steps: {result:?}");
}
