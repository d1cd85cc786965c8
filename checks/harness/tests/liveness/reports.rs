//! A lasso keeps its loop in a trace file, on the command line and in an exported test.

use crate::liveness::panic_of;
use crate::liveness::retries::{Defect, Peer, Retry, acknowledged, pair};
use quorate::check::{Check, Context};
use quorate::judge::PropertyResult;
use quorate::prelude::*;
use quorate::trace::{Trace, export};

fn world(defect: Defect) -> Scope<Peer> {
    acknowledged(pair(defect).lossy(1, 0).retry_timer(Retry))
}

fn livelock() -> Check {
    let search = Search::new("pair", "retry", world(Defect::AcksOnce), Form::serde());
    search.planted("acks-once").violated("acked", 4).rust("", "world()").into()
}

fn found(check: &Check) -> (PropertyResult, Trace) {
    let folder = tempfile::tempdir().unwrap();
    let context = Context { traces: Some(folder.path().to_owned()), threads: 1, ..Context::default() };
    let result = check.run(&context, "lasso").results.swap_remove(0);
    let trace = Trace::load(result.trace.as_ref().unwrap()).unwrap();
    (result, trace)
}

#[test]
fn the_result_and_the_trace_have_the_loop_and_the_fairness() {
    let (result, trace) = found(&livelock());
    assert!(result.to_json().contains(r#""fairness":["strong fairness of deliver for each message","#));
    assert_eq!((trace.loop_start, trace.states.len()), (Some(2), 5));
    assert_eq!(trace.harness.unwrap().extra["fairness"], result.bounds["fairness"]);
}

#[test]
fn a_trace_whose_loop_was_edited_does_not_verify() {
    let check = livelock();
    let (_, trace) = found(&check);
    let live = check.live().unwrap();
    assert_eq!(live.verify(&trace).unwrap().steps, 4);
    assert_eq!(live.minimise(&trace, 1_000).unwrap().loop_start, Some(2));
    for loop_start in [None, Some(1)] {
        assert_eq!(live.verify(&Trace { loop_start, ..trace.clone() }).unwrap_err().at, "loop");
    }
}

#[test]
fn an_exported_test_shows_the_loop_and_fails_until_the_livelock_is_fixed() {
    let check = livelock();
    let (_, trace) = found(&check);
    let source = check.live().unwrap().to_rust(&trace).unwrap();
    assert!(source.contains("// the loop:\n        // 3. replica 0: Retry timer fires"), "{source}");
    assert!(export::to_markdown(&trace).contains("**the loop:**\n\n3. "));
    let events = crate::adapter::commands::events(&source);
    let message = panic_of(|| quorate::test::replay_or_search(&world(Defect::AcksOnce), "acked", 0, &events));
    assert!(message.contains("steps 3 to 4 repeat forever"), "{message}");
    quorate::test::replay_or_search(&world(Defect::None), "acked", 0, &events);
}
