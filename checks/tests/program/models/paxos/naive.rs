//! The variants N1 to N7 of the tutorial's Paxos.

use super::{Found, pinned, stateright_agrees};
use quorate::engine::{Limits, Options, search};
use quorate_model::Expectation;
use quorate_model::paxos::naive::{Naive, Variant, planted};
use std::collections::BTreeSet;

#[test]
fn each_tutorial_variant_has_the_known_number_of_states() {
    let mut scopes = BTreeSet::new();
    for (variant, scope) in planted::all() {
        let found = pinned(&format!("paxos/{}", variant.name()), scope.name);
        scopes.insert((variant, scope.name, found.states));
    }
    let states: Vec<_> = scopes.into_iter().collect();
    let expected = [
        (Variant::N1, "two-proposers", 21_991),
        (Variant::N2, "two-proposers", 21_991),
        (Variant::N3, "one-crash", 10_364),
        (Variant::N3, "three-proposers", 351_307),
        (Variant::N3, "two-proposers", 21_991),
        (Variant::N4, "two-proposers", 150_007),
        (Variant::N5, "two-proposers", 65_743),
        (Variant::N6, "two-proposers", 643_383),
        (Variant::N7, "one-crash", 10_364),
        (Variant::N7, "two-proposers", 21_991),
    ];
    assert_eq!(states, expected);
}

/// A copy of the table in the documentation, to compare with the expectations that `quorate check` uses.
#[test]
fn expected_counterexample_lengths_match_the_documented_table() {
    let table = [
        (Variant::N1, "two-proposers", "PX-S4", 6),
        (Variant::N1, "two-proposers", "PX-S1", 6),
        (Variant::N2, "two-proposers", "PX-S4", 8),
        (Variant::N2, "two-proposers", "PX-S1", 9),
        (Variant::N3, "one-crash", "PX-L1", 9),
        (Variant::N3, "three-proposers", "PX-L1", 15),
        (Variant::N4, "two-proposers", "PX-S4", 10),
        (Variant::N4, "two-proposers", "PX-S1", 10),
        (Variant::N5, "two-proposers", "PX-S4", 6),
        (Variant::N5, "two-proposers", "PX-S1", 6),
        (Variant::N6, "two-proposers", "PX-S4", 5),
        (Variant::N6, "two-proposers", "PX-S2", 3),
        (Variant::N7, "one-crash", "PX-L1", 9),
    ];
    let scopes = planted::all();
    for (variant, name, claim, steps) in table {
        let scope = scopes.iter().find(|(of, scope)| *of == variant && scope.name == name);
        let expectation = scope.and_then(|(_, scope)| scope.expectation(claim));
        assert_eq!(expectation, Some(Expectation::Violated { steps }), "{variant:?} {name} {claim}");
    }
}

#[test]
fn counterexamples_of_variants_n5_and_n6_start_from_the_expected_acceptor_numbers() {
    let n5 = search(
        &Naive::new(Variant::N5),
        &Options { limits: Limits { depth: Some(7), ..Limits::default() }, ..Options::default() },
    );
    let n6 = search(
        &Naive::new(Variant::N6),
        &Options { limits: Limits { depth: Some(4), ..Limits::default() }, ..Options::default() },
    );
    let start = |report: &quorate::engine::Report<Naive>, claim: &str| {
        let run = report
            .finding(claim)
            .and_then(|finding| finding.verdict.run())
            .expect("the claim must be violated");
        run.init.acceptors.iter().map(|acceptor| acceptor.own.unwrap()).collect::<Vec<_>>()
    };
    assert_eq!(start(&n5, "PX-S4"), [1, 1, 2]);
    assert_eq!(start(&n6, "PX-S2"), [3, 3, 3]);
}

#[test]
fn stateright_agrees_on_every_tutorial_variant() {
    for variant in Variant::ALL {
        if !matches!(variant, Variant::N5 | Variant::N6) {
            stateright_agrees(
                Naive::new(variant),
                &pinned(&format!("paxos/{}", variant.name()), "two-proposers"),
            );
            continue;
        }

        // These two have many initial states, and one is enough here.
        let model = Naive { start: Some([1, 2, 3]), ..Naive::new(variant) };
        let report = search(&model, &Options::default());
        let with_run = report.findings.iter().filter(|finding| finding.verdict.run().is_some());
        let with_run = with_run.map(|finding| finding.claim.id()).collect();
        stateright_agrees(model, &Found { states: report.unique_states, with_run });
    }
}
