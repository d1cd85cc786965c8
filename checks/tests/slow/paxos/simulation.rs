//! Random runs of the Paxos core, in a scope that is too large for an exhaustive search.

use quorate::check::{Check, Context};
use quorate::judge::{Gap, Judgement, PropertyResult};
use quorate::simulate::SeededRuns;
use quorate::trace::Trace;
use quorate_checks::paxos::log::{planted::*, random, scopes};

fn run(check: &Check, context: &Context) -> PropertyResult {
    let outcome = check.run(context, "random");
    println!("{}", outcome.lines().join("\n"));
    outcome.results.into_iter().next().expect("expected one result")
}

#[test]
fn random_runs_fail_if_a_protocol_feature_is_never_exercised() {
    let plan = SeededRuns { seeds: 0..2, steps: 5 };
    let runs = random::mechanisms(scopes::wild_mechanisms(1), plan);
    let result = run(&runs.into(), &Context { traces: None, ..Context::default() });
    assert!(matches!(result.judgement, Judgement::Unmet(_)), "{:?}", result.judgement);
    let missed = Vec::from_iter(result.gaps.iter().map(Gap::name));
    assert!(missed.contains(&"read-index") && missed.contains(&"Install"), "{missed:?}");
}

#[test]
fn a_rarely_triggered_claim_is_reported() {
    let plan = SeededRuns { seeds: 0..2, steps: 5 };
    let runs = Check::from(random::mechanisms(scopes::wild_mechanisms(1), plan));
    let lines = runs.run(&Context { traces: None, ..Context::default() }, "random").lines();
    let rare = lines.iter().find(|line| line.starts_with("rarely triggered, in fewer than 5 runs: "));
    assert!(rare.is_some_and(|rare| rare.contains("refines")), "{lines:?}");
}

#[test]
fn a_failing_random_run_is_shrunk_and_its_trace_replays() {
    let folder = tempfile::tempdir().unwrap();
    let context = Context { traces: Some(folder.path().to_owned()), ..Context::default() };
    let plan = SeededRuns { seeds: 0..300, steps: 300 };
    let check = Check::from(random::random(scopes::planted(&P01, scopes::wild()), plan).violated("refines"));
    let mut outcome = check.run(&context, "random");
    assert!(outcome.case[0].starts_with("seed "), "{:?}", outcome.case);

    let result = outcome.results.remove(0);
    assert_eq!(result.judgement, Judgement::Met, "{:?}", result.sentence);
    let sentence = result.sentence.expect("expected a finding to have a sentence");

    assert!(result.trace_steps.expect("expected a run") < 60, "{sentence}");
    let trace = Trace::load(&result.trace.expect("expected the result to have a trace file")).unwrap();
    let verified = check.live().expect("expected the check to be able to replay traces").verify(&trace);
    assert!(verified.is_ok(), "{verified:?}");
}

#[test]
fn random_runs_fail_if_an_event_kind_never_happens() {
    let plan = SeededRuns { seeds: 0..1, steps: 3 };
    let runs = random::random(scopes::wild(), plan);
    let result = run(&runs.into(), &Context { traces: None, ..Context::default() });
    assert!(matches!(result.judgement, Judgement::Unmet(_)), "{:?}", result.judgement);
    assert!(result.gaps.iter().any(|gap| matches!(gap, Gap::Untaken(_))), "{:?}", result.gaps);
}
