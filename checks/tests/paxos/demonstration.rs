//! The demonstration run is found, is as short as removing single events can make it, and is the same every time.

use quorate::registry::{SelectedRun, find};
use quorate::trace::{CheckInfo, Recorder, Trace, verify};
use quorate_checks::paxos::log::demonstration::{COMPARED, ID, RUNS, wild};
use quorate_checks::paxos::refine::claim::{Refining, form};
use quorate_spec::{Kind, Spec};
use std::{collections::BTreeSet, sync::LazyLock};

/// Both tests look at one run, which takes seconds to find.
static KEPT: LazyLock<SelectedRun<Refining>> =
    LazyLock::new(|| find(&wild(), ID, &RUNS, COMPARED).expect("some seed shows it"));

#[test]
fn the_wild_run_shows_every_fault_and_is_found_again() {
    let model = wild();
    let SelectedRun { seed, from, run } = &*KEPT;
    println!("seed {seed}: {from} events, shortened to {}", run.len());
    let kinds: BTreeSet<Kind> = run.actions().map(|event| model.kind(event)).collect();
    for kind in ["drop", "duplicate", "restart", "request"].map(Kind) {
        assert!(kinds.contains(&kind), "no {kind} among {kinds:?}");
    }
    assert!(run.len() < *from, "seed {seed}: {} of {from} events are left", run.len());
    let again = find(&wild(), ID, &RUNS, COMPARED).expect("the same seed shows it");
    assert_eq!((&again.seed, &again.run.steps), (seed, &run.steps));
}

#[test]
fn the_intervals_and_specification_states_of_its_trace_are_verified() {
    let model = wild();
    let run = &KEPT.run;
    let form = form();
    let trace = Recorder::new(&model, form).trace(&run.init, &run.steps, CheckInfo::default());
    let harness = trace.harness.as_ref().expect("our own traces have it");
    assert!(
        harness.spans.iter().any(|span| span.label.starts_with("leader of ") && span.to.is_some()),
        "no leader stops leading"
    );
    let ops = &harness.ops;
    assert!(ops.iter().any(|op| op.result.as_deref() == Some("chosen in slot 0")), "{ops:?}");
    assert!(harness.expected.iter().all(Option::is_some), "a state has no state of the specification");
    verify(&model, &form, &trace).expect("the unchanged trace is valid");

    type Edit = fn(&mut quorate::trace::Harness);
    let edits: [(&str, Edit); 3] = [
        ("harness.spans[0]", |harness| harness.spans[0].from += 1),
        ("harness.ops[0]", |harness| harness.ops[0].label.push('0')),
        ("harness.expected[1]", |harness| harness.expected[1] = None),
    ];
    for (place, edit) in edits {
        let mut edited: Trace = trace.clone();
        edit(edited.harness.as_mut().expect("our own traces have it"));
        let found = verify(&model, &form, &edited).expect_err(place);
        assert_eq!(found.at, place);
    }
}
