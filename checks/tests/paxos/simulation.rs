//! Random runs of the core in a scope that no search finishes.

use quorate::registry::{Check, Context, Judgement, PropertyResult};
use quorate::simulate::Plan;
use quorate::trace::Trace;
use quorate_checks::paxos::log::{planted::*, random, scopes};

fn run(check: &Check, context: &Context) -> PropertyResult {
    let outcome = check.run(context, "random");
    println!("{}", outcome.lines.join("\n"));
    outcome.results.into_iter().next().expect("one result")
}

#[test]
fn a_mechanism_that_never_acted_is_not_green() {
    let plan = Plan { seeds: 0..2, steps: 5 };
    let runs = random::mechanisms(scopes::wild_mechanisms(1), plan);
    let result = run(&runs.into(), &Context { traces: None, ..Context::default() });
    assert!(matches!(result.judgement, Judgement::Unmet(_)), "{:?}", result.judgement);
    let said = result.sentence.expect("it says what was missed");
    assert!(said.contains("read-index") && said.contains("Install"), "{said}");
}

#[test]
fn a_claim_that_few_runs_trigger_is_said_to_be_near_the_edge() {
    let plan = Plan { seeds: 0..2, steps: 5 };
    let runs = Check::from(random::mechanisms(scopes::wild_mechanisms(1), plan));
    let lines = runs.run(&Context { traces: None, ..Context::default() }, "random").lines;
    let edge = lines.iter().find(|line| line.starts_with("near the edge, exercised by fewer than 5 runs: "));
    assert!(edge.is_some_and(|edge| edge.contains("read-index in 0")), "{lines:?}");
}

#[test]
fn a_random_run_that_fails_is_shortened_and_its_trace_replays() {
    let folder = tempfile::tempdir().unwrap();
    let context = Context { traces: Some(folder.path().to_owned()), ..Context::default() };
    let plan = Plan { seeds: 0..300, steps: 300 };
    let check = Check::from(random::random(scopes::planted(&P01, scopes::wild()), plan).violated("refines"));
    let result = run(&check, &context);
    assert_eq!(result.judgement, Judgement::Met, "{:?}", result.sentence);
    let sentence = result.sentence.expect("a finding has a sentence");
    assert!(sentence.starts_with("seed "), "{sentence}");
    assert!(result.trace_steps.expect("a run") < 60, "{sentence}");
    let trace = Trace::load(&result.trace.expect("a file")).unwrap();
    let verified = check.live().expect("it replays").verify(&trace);
    assert!(verified.is_ok(), "{verified:?}");
}

#[test]
fn a_mechanism_that_no_run_exercised_is_not_green() {
    let plan = Plan { seeds: 0..1, steps: 3 };
    let runs = random::random(scopes::wild(), plan);
    let result = run(&runs.into(), &Context { traces: None, ..Context::default() });
    assert!(matches!(result.judgement, Judgement::Unmet(_)), "{:?}", result.judgement);
    assert!(result.sentence.is_some_and(|said| said.starts_with("never exercised: ")));
}
