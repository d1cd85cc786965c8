//! Tests the Paxos run that the explorer shows as a demonstration. Random runs must find it, shrinking must
//! shorten it, and it must be the same every time.

use quorate::check::{SelectedRun, find};
use quorate::trace::{CheckInfo, Recorder, Trace, verify};
use quorate_checks::paxos::log::demonstration::{COMPARED, ID, RUNS, wild};
use quorate_checks::paxos::refine::claim::{Refining, form};
use quorate_spec::{Kind, Spec};
use std::{collections::BTreeSet, sync::LazyLock};

/// The demonstration run. Both tests share it, because it takes seconds to find.
static KEPT: LazyLock<SelectedRun<Refining>> = LazyLock::new(|| {
    find(&wild(), ID, &RUNS, COMPARED).expect("expected some seed to yield the demonstration run")
});

#[test]
fn the_demonstration_run_shows_every_fault_and_is_deterministic() {
    let model = wild();
    let SelectedRun { seed, from, run } = &*KEPT;
    println!("seed {seed}: {from} events, shortened to {}", run.len());
    let kinds: BTreeSet<Kind> = run.actions().map(|event| model.kind(event)).collect();
    for kind in ["drop", "duplicate", "restart", "request"].map(Kind) {
        assert!(kinds.contains(&kind), "no {kind} among {kinds:?}");
    }
    assert!(run.len() < *from, "seed {seed}: {} of {from} events are left", run.len());
    let again = find(&wild(), ID, &RUNS, COMPARED).expect("expected the same seeds to yield a run again");
    assert_eq!((&again.seed, &again.run.steps), (seed, &run.steps));
}

#[test]
fn verification_detects_edited_intervals_and_specification_states() {
    let model = wild();
    let run = &KEPT.run;
    let form = form();
    let trace = Recorder::new(&model, form).trace(&run.init, &run.steps, CheckInfo::default());
    let harness = trace.harness.as_ref().expect("expected a recorded trace to have a harness section");
    assert!(
        harness.spans.iter().any(|span| span.label.starts_with("leader of ") && span.to.is_some()),
        "no leader stops leading"
    );
    let ops = &harness.ops;
    assert!(ops.iter().any(|op| op.result.as_deref() == Some("chosen in slot 0")), "{ops:?}");
    assert!(harness.expected.iter().all(Option::is_some), "a state lacks its specification state");
    verify(&model, &form, &trace).expect("expected the unchanged trace to be valid");

    type Edit = fn(&mut quorate::trace::Harness);
    let edits: [(&str, Edit); 3] = [
        ("harness.spans[0]", |harness| harness.spans[0].from += 1),
        ("harness.ops[0]", |harness| harness.ops[0].label.push('0')),
        ("harness.expected[1]", |harness| harness.expected[1] = None),
    ];
    for (path, edit) in edits {
        let mut edited: Trace = trace.clone();
        edit(edited.harness.as_mut().expect("expected a recorded trace to have a harness section"));
        let found = verify(&model, &form, &edited).expect_err(path);
        assert_eq!(found.at, path);
    }
}
