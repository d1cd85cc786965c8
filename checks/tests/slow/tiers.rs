//! What the quick tier must contain.

use quorate::check::Check;
use quorate::judge::Expect;
use quorate::registry::Registry;
use quorate::spec::Tier;

fn checks<'r>(registry: &'r Registry, protocol: &str) -> Vec<&'r Check> {
    let is_selected = |check: &&Check| check.identity().protocol == protocol && check.tier() == Tier::Quick;
    registry.checks().iter().filter(is_selected).collect()
}

#[test]
fn cargo_test_checks_each_protocols_models_and_code_with_and_without_defects() {
    let registry = quorate_workspace_checks::registry();
    for protocol in ["paxos", "lock", "balance"] {
        let breaks = |check: &Check| {
            check.properties().iter().any(|own| matches!(own.expect, Expect::Violated { .. }))
        };
        let kinds: Vec<_> = checks(&registry, protocol)
            .iter()
            .map(|check| (check.identity().runs_code, breaks(check)))
            .collect();
        for kind in [(false, false), (false, true), (true, false), (true, true)] {
            assert!(kinds.contains(&kind), "{protocol} lacks (runs code, is refuted) = {kind:?}");
        }
    }
}

#[test]
fn every_kind_of_check_is_in_the_quick_tier() {
    let registry = quorate_checks::registry();
    for kind in ["exhaustive", "refinement", "planted", "random", "lockstep", "inductive"] {
        let is_quick = |check: &Check| check.identity().kind == kind && check.tier() == Tier::Quick;
        assert!(registry.checks().iter().any(is_quick), "{kind}");
    }
}

#[test]
fn every_property_that_a_run_can_violate_gives_a_reason() {
    let registry = quorate_checks::registry();
    let mut silent = std::collections::BTreeSet::new();
    for live in registry.models() {
        let own = live.identity();
        silent.extend(
            live.without_reason().into_iter().map(|id| format!("{}/{} {id}", own.protocol, own.model)),
        );
    }
    assert!(silent.is_empty(), "return a `Result` from these properties, or add `.because(..)`: {silent:#?}");
}
