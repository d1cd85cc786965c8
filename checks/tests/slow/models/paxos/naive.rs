//! The variants N1 to N7 of the tutorial's Paxos.

use super::{Found, pinned, stateright_agrees};
use quorate::engine::{Limits, Options, search};
use quorate_model::paxos::naive::{Naive, Variant};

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
