//! Tests of the Paxos server on a simulated network: its random runs, and its planted defects.

use quorate::check::{Check, Context};
use quorate::judge::{Conclusion, Expect, Judgement, PropertyResult};
use quorate::registry::Registry;
use quorate::simulate::SeededRuns;
use quorate::trace::Trace;
use quorate_checks::paxos::server::{self, caught, planted::Defect, random, scopes};

fn run(check: &Check, context: &Context) -> Vec<PropertyResult> {
    let outcome = check.run(context, "server");
    println!("{}", outcome.lines().join("\n"));
    outcome.results
}

fn silent() -> Context {
    Context { traces: None, ..Context::default() }
}

/// A control experiment: the wrapper that plants defects must violate nothing if no defect is selected.
#[test]
fn the_defect_injecting_wrapper_violates_nothing_without_a_defect() {
    let plan = SeededRuns { seeds: 0..100, steps: 1_000 };
    let check = random(scopes::planted(Defect::Nothing, scopes::wild()), "nothing", "", plan);
    let result = run(&check, &silent()).remove(0);
    assert!(
        matches!(result.conclusion, Conclusion::Sampled { .. } | Conclusion::Unreached),
        "{:?}",
        result.sentence
    );
}

#[test]
fn random_runs_fail_if_a_protocol_feature_is_never_exercised() {
    let check = random(scopes::wild(), "short", "", SeededRuns { seeds: 0..3, steps: 40 });
    let result = run(&check, &silent()).remove(0);
    assert!(matches!(result.judgement, Judgement::Unmet(_)), "{:?}", result.judgement);
    assert!(result.gaps.iter().any(|gap| gap.name() == "snapshot installed (PX-R6)"), "{:?}", result.gaps);
}

#[test]
fn a_planted_defect_does_not_count_as_caught_if_it_violates_the_wrong_property() {
    let result = run(&caught(Defect::AtProposalOnly, "other", "PX-S1"), &silent()).remove(0);
    assert!(matches!(result.judgement, Judgement::Unmet(_)), "{:?}", result.judgement);
    assert!(result.conclusion == Conclusion::Violated && result.property != "PX-S1", "{result:?}");
}

#[test]
fn each_planted_defect_has_a_short_trace_that_replays() {
    let folder = tempfile::tempdir().unwrap();
    let context = Context { traces: Some(folder.path().to_owned()), ..Context::default() };
    let mut registry = Registry::new("server", "");
    server::register(&mut registry);
    let mut caught = Vec::new();
    for check in registry.checks().iter().filter(|check| check.identity().kind == "planted") {
        for result in run(check, &context) {
            assert_eq!(
                result.judgement,
                Judgement::Met,
                "{} {}: {:?}",
                result.scope,
                result.property,
                result.sentence
            );
            if matches!(result.expect, Expect::Violated { .. }) {
                assert!(result.trace_steps.is_some_and(|steps| steps < 100), "{:?}", result.sentence);
                let trace =
                    Trace::load(&result.trace.expect("expected the result to have a trace file")).unwrap();
                let verified =
                    check.live().expect("expected the check to be able to replay traces").verify(&trace);
                assert!(verified.is_ok(), "{}: {verified:?}", result.scope);
                caught.push((result.scope, result.property));
            }
        }
    }
    let expected = [
        ("p19-retry", "PX-S14"),
        ("p23-read", "PX-S17"),
        ("p19-wild", "PX-S14"),
        ("p19-table-wild", "PX-S15"),
        ("p23-wild", "PX-S17"),
    ];
    assert_eq!(caught, expected.map(|(scope, property)| (scope.to_owned(), property.to_owned())));
}
