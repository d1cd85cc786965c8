//! Checks that the lock service's production code refines its models, in long random runs that proptest
//! generates.

use quorate::check::{Check, Context, ProptestCheck};
use quorate::judge::{Conclusion, Judgement};
use quorate::trace::Form;
use quorate_checks::lock::{
    native::scopes::requests,
    refine::{native, tree::refining},
    tree::{Sequences, planted, scopes},
};

const MAX_STEPS: u64 = 80;

fn seeded() -> Context {
    Context { traces: None, seeds: Some(7..8), ..Context::default() }
}

#[test]
fn proptest_catches_a_planted_defect_and_shrinks_it() {
    for planted in planted::all() {
        let sequences = Sequences { apply: Some(planted.apply), ..scopes::at_random(MAX_STEPS) };
        let check = ProptestCheck::new("lock", "tree", refining(sequences, scopes::unused()), Form::debug());
        let check = Check::from(check.cases(4_000).steps(MAX_STEPS as usize).rare(&[]));

        let result = check.run(&seeded(), planted.id).results.remove(0);
        assert_eq!(
            result.conclusion,
            Conclusion::Violated,
            "expected {} to be caught: {result:?}",
            planted.id
        );
        assert!(
            matches!(result.trace_steps, Some(1..20)),
            "expected a shrunk run of 1 to 19 steps: {result:?}"
        );
    }
}

#[test]
fn the_locks_refine_the_model_in_runs_picked_by_proptest() {
    let check = ProptestCheck::new("lock", "native", native::refining(requests(MAX_STEPS)), Form::debug());
    let check = Check::from(check.cases(300).steps(MAX_STEPS as usize).rare(&[]).exercised(&[]));

    let result = check.run(&seeded(), "native").results.remove(0);
    assert_eq!((&*result.property, &result.judgement), ("refines", &Judgement::Met), "{result:?}");
}
