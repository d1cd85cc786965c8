//! The README's first command. Its checks are among those of `cargo test`, so they are not searched again here.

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
