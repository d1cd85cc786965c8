//! The README's first command. Its checks are among those of `cargo test`, so they are not searched again here.

use quorate::explorer::{HttpRequest, Library, Site};
use quorate::registry::{Check, Expect, Registry};
use quorate::spec::Tier;

fn quick_checks(registry: &Registry) -> impl Iterator<Item = &Check> {
    registry.checks().iter().filter(|check| check.tier() == Tier::Quick)
}

fn tour(arguments: &[&str]) -> String {
    let mut output = Vec::new();
    let arguments = ["tour"].iter().chain(arguments).copied();
    let code = quorate::cli::run(&quorate_tour::registry(), arguments, &mut output, false);

    let text = String::from_utf8(output).unwrap();
    assert_eq!(code, 0, "{text}");
    text
}

#[test]
fn each_check_is_of_shipped_code_or_its_model_and_has_a_description() {
    let tour = quorate_tour::registry();
    let shipped = quorate_checks_quick::registry();

    for identity in quick_checks(&tour).map(Check::identity) {
        assert!(quick_checks(&shipped).any(|other| other.identity() == identity), "{identity:?}");
        assert!(tour.description(&identity.protocol, &identity.model).is_some(), "{identity:?}");
    }
}

#[test]
fn each_protocol_has_a_model_and_code_with_and_without_defects() {
    let tour = quorate_tour::registry();
    let is_refuted = |check: &Check| {
        check.properties().iter().any(|property| matches!(property.expect, Expect::Violated { .. }))
    };

    for protocol in ["paxos", "lock", "balance"] {
        let kinds: Vec<_> = quick_checks(&tour)
            .filter(|check| check.identity().protocol == protocol)
            .map(|check| (check.identity().runs_code, is_refuted(check)))
            .collect();
        for kind in [(false, false), (false, true), (true, false), (true, true)] {
            assert!(kinds.contains(&kind), "{protocol} lacks (runs code, is refuted) = {kind:?}");
        }
    }
}

#[test]
fn the_liveness_counterexample_replays_and_the_other_checks_are_named() {
    let folder = tempfile::tempdir().unwrap();
    let text = tour(&["check", "--quick", "--scope", "P29", "--traces", folder.path().to_str().unwrap()]);
    assert!(text.contains("Not run:") && text.contains("`cargo run --bin quorate -- check`"), "{text}");

    let trace = folder.path().join("paxos-duel-planted-PX-L4.itf.json");
    let replayed = tour(&["replay", trace.to_str().unwrap()]);
    assert!(replayed.contains("forever") && replayed.contains("Replays"), "{replayed}");
}

#[test]
fn the_overview_has_a_summary_of_every_model_and_recommends_traces_that_the_tour_writes() {
    let tour = quorate_tour::registry();
    let folder = tempfile::tempdir().unwrap();
    let site = Site { registry: &tour, library: Library::new(folder.path()).into(), defects: None };
    let request = HttpRequest {
        url: "/api/overview".to_owned(),
        host: "localhost:1".to_owned(),
        ..HttpRequest::default()
    };
    let overview: serde_json::Value = serde_json::from_str(&site.answer(&request, 1).body).unwrap();
    let summaries = overview["summaries"].as_array().unwrap();

    let describes = |summary: &serde_json::Value, check: &Check| {
        let own = check.identity();
        summary["protocol"] == own.protocol
            && summary["model"] == own.model
            && summary["runs_code"] == own.runs_code
    };
    for check in quorate_checks::registry().checks() {
        assert!(summaries.iter().any(|summary| describes(summary, check)), "{:?}", check.identity());
    }

    for summary in summaries.iter().filter(|summary| !summary["start"].is_null()) {
        let is_refuted = quick_checks(&tour)
            .filter(|check| describes(summary, check) && summary["start"][0] == check.identity().scope)
            .flat_map(Check::properties)
            .any(|property| summary["start"][1] == property.id && property.expect != Expect::Holds);
        assert!(is_refuted, "{summary}");
    }
}

#[test]
fn the_description_of_a_scope_names_the_cause_of_its_counterexamples() {
    let registry = quorate_checks_quick::registry();
    let causes = [
        ("paxos/naive-n1/two-proposers", "one agreement is enough for a learner"),
        ("paxos/naive-n7/one-crash", "waits for all three"),
        ("paxos/single-decree/p09-four-acceptors", "two halves of four acceptors"),
    ];

    for (scope, cause) in causes {
        let says = &registry.model_named(scope).unwrap().identity().says;
        assert!(says.contains(cause), "{scope}: {says}");
    }
}
