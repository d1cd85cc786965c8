//! A nondeterministic model, whose results change when a call is repeated, never passes.

use crate::engine::toy::{Toy, says};
use quorate::engine::{Ended, Options, Report, Stop, search};
use quorate::verdict::Verdict;
use std::collections::HashSet;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// A different number on every call, in all tests.
fn calls() -> u64 {
    static CALLS: AtomicU64 = AtomicU64::new(0);
    CALLS.fetch_add(1, Relaxed)
}

fn is_found<S: crate::engine::toy::Plain>(report: &Report<Toy<S>>, words: &[&str]) {
    let failures = report.failures();
    let all = [&["the model is not a function of its state"], words].concat();
    assert!(says(&failures, &all), "expected {all:?} in {failures:?}");
    for finding in &report.findings {
        let doubted = matches!(finding.verdict, Verdict::Unsound { .. });
        assert!(doubted || finding.verdict.run().is_some(), "{:?}", finding.verdict);
    }
}

/// Counts up in steps of one or ten.
fn counter() -> Toy<u32> {
    Toy::new(|| vec![0], |_| vec![1, 10], |n, by| (*n < 2_000).then_some(n + u32::from(by)))
}

/// The models in this file share a counter of calls, so their tests must run one after the other.
fn alone() -> MutexGuard<'static, ()> {
    static ALONE: Mutex<()> = Mutex::new(());
    ALONE.lock().unwrap_or_else(PoisonError::into_inner)
}

fn searches<S: crate::engine::toy::Plain>(toy: &Toy<S>, words: &[&str]) {
    for threads in [1, 2] {
        for stop in [Stop::Exhausted, Stop::FirstViolation] {
            is_found(&search(toy, &Options { threads, stop, ..Options::default() }), words);
        }
    }
}

#[test]
fn a_changing_action_order_is_detected() {
    let _alone = alone();
    let turning = |_: &u32| if calls().is_multiple_of(2) { vec![1, 10] } else { vec![10, 1] };
    let toy = Toy { actions: turning, ..counter() };
    // This order changes irregularly, so that a repeated call of `actions` does not always match the first by
    // chance.
    let shuffled = Toy {
        actions: |_| if (calls() * 7 / 3).is_multiple_of(2) { vec![1, 10] } else { vec![10, 1] },
        ..counter()
    };
    for toy in [toy, shuffled] {
        searches(&toy, &["action"]);
        let violated = Toy { always: |_, n| *n != 333, ..toy };
        let report = search(&violated, &Options::single());
        is_found(&report, &["action"]);
        if let Some(run) = report.findings[0].verdict.run() {
            assert_eq!(*run.last(), 333, "a reported run must violate the claim");
            for (before, (action, after)) in run.states().zip(&run.steps) {
                assert_eq!(before + u32::from(*action), *after, "each step must be a step of the model");
            }
        }
    }
}

#[test]
fn a_changing_order_of_initial_states_is_detected() {
    let _alone = alone();
    let toy = Toy { init: || if calls().is_multiple_of(2) { vec![0, 7] } else { vec![7, 0] }, ..counter() };
    searches(&toy, &["initial state"]);
    let violated = Toy { always: |_, n| *n != 17, ..toy };
    let report = search(&violated, &Options::single());
    is_found(&report, &["initial state"]);
    let run =
        report.findings[0].verdict.run().expect("expected a run that reaches 17 from 7, in any search order");
    assert_eq!((run.init, *run.last()), (7, 17));
}

#[test]
fn a_changing_number_of_initial_states_is_detected() {
    let _alone = alone();
    let toy = Toy { init: || (0..1 + calls() as u32 % 5).collect(), ..counter() };
    is_found(&search(&toy, &Options::single()), &["there were", "initial states"]);
    let toy = Toy { init: || (0..1 + calls() as u32).collect(), ..counter() };
    searches(&toy, &["there were", "initial states"]);
}

#[test]
fn a_step_that_depends_on_hash_map_order_is_detected() {
    let _alone = alone();
    let next = |n: &u32, _: u8| {
        let set: HashSet<u32> = (0..3).collect();
        (*n < 2_000).then(|| n + 1 + set.into_iter().next().unwrap_or(0))
    };
    let toy = Toy::new(|| vec![0], |_| vec![0], next);
    searches(&toy, &["action 0 of a state, of kind act, led to"]);
    let report = search(&toy, &Options::single());
    let impurity = report
        .impure
        .iter()
        .find(|impurity| impurity.values.is_some())
        .expect("expected two values to be shown");
    let (one, other) = impurity.values.as_ref().unwrap();
    assert_ne!(one, other);
    assert!(impurity.at.is_some());
}

#[test]
fn an_intermittently_enabled_step_is_detected() {
    let _alone = alone();
    let toy = Toy { next: |n, by| (*n < 500 && calls() % 3 != 1).then_some(n + u32::from(by)), ..counter() };
    is_found(&search(&toy, &Options::single()), &["of kind act, led to", "nothing"]);
}

#[test]
fn a_claim_that_reads_a_clock_is_detected() {
    let _alone = alone();
    // The clock does not change during the search, but has changed when the claim is evaluated again.
    static CLOCK: AtomicU64 = AtomicU64::new(0);
    let reads = |_: &Toy<u32>, _: &u32| CLOCK.fetch_add(1, Relaxed) < 2_500;
    let toy = Toy {
        always: reads,
        ..Toy::new(|| vec![0], |_| vec![1], |n, by| (*n < 2_000).then_some(n + u32::from(by)))
    };
    is_found(&search(&toy, &Options::single()), &["claim state held in a state, and then was broken"]);
}

#[test]
fn an_unreproducible_violation_is_reported_as_unsound() {
    let _alone = alone();
    static ONCE: AtomicU64 = AtomicU64::new(0);
    let once = |_: &Toy<u32>, n: &u32| *n != 1_000 || ONCE.fetch_add(1, Relaxed) > 0;
    let report = search(&Toy { always: once, ..counter() }, &Options::single());
    is_found(&report, &["claim state gave a different result when its run was replayed"]);
    assert!(matches!(report.findings[0].verdict, Verdict::Unsound { .. }));
}

#[test]
fn a_nondeterministic_step_claim_is_detected() {
    let _alone = alone();
    let toy = Toy { step: Some(|_, _, _, _| calls() % 7 != 3), ..counter() };
    is_found(&search(&toy, &Options::single()), &["claim step"]);
    static CLOCK: AtomicU64 = AtomicU64::new(0);
    let late = |_: &Toy<u32>, _: &u32, _: &u8, _: &u32| CLOCK.fetch_add(1, Relaxed) < 5_500;
    let report = search(&Toy { step: Some(late), ..counter() }, &Options::single());
    is_found(&report, &["claim step", "over"]);
}

#[test]
fn a_model_that_panics_only_when_a_state_is_evaluated_again_is_detected() {
    let _alone = alone();
    static CALLS: AtomicU64 = AtomicU64::new(0);
    let next = |n: &u32, by: u8| {
        assert!(CALLS.fetch_add(1, Relaxed) < 5_000, "once too often");
        (*n < 2_000).then_some(n + u32::from(by))
    };
    let report = search(&Toy { next, ..counter() }, &Options::single());
    is_found(&report, &["once too often"]);
}

#[test]
fn a_panic_whose_run_does_not_replay_yields_a_bounded_result() {
    let _alone = alone();
    static TURN: AtomicU64 = AtomicU64::new(0);
    let toy = Toy {
        init: || vec![TURN.fetch_add(100_000, Relaxed) as u32],
        next: |n, by| {
            assert!(n % 100_000 < 500, "trapped");
            Some(n + u32::from(by))
        },
        ..counter()
    };
    let report = search(&toy, &Options::single());
    let Ended::Bounded { limit, .. } = &report.ended else {
        panic!("expected a bounded result, because the run cannot be replayed")
    };
    assert_eq!(*limit, quorate::verdict::Limit::Panic);
    assert!(report.impure.iter().any(|impurity| impurity.says.contains("trapped")), "{report:?}");
    is_found(&report, &["initial state 0"]);
}

#[test]
fn a_deterministic_model_passes_the_determinism_check() {
    let _alone = alone();
    let report = search(&counter(), &Options::single());
    assert_eq!(report.failures(), Vec::<String>::new());
    assert!(report.looks >= 500 && report.looks < report.unique_states, "{}", report.looks);
}

#[test]
fn a_nondeterminism_failure_shows_the_state_and_both_results() {
    let _alone = alone();
    let next = |n: &u32, _: u8| {
        let set: HashSet<u32> = (0..2).collect();
        (*n < 100).then(|| n + 1 + set.into_iter().next().unwrap_or(0))
    };
    let test = || quorate::test::complete(Toy::new(|| vec![0], |_| vec![0], next));
    let panic = std::panic::catch_unwind(test).expect_err("expected the test to fail");
    let message = panic.downcast_ref::<String>().cloned().expect("expected a panic message of type String");
    for part in ["not a function of its state", "\n    in ", "\n    one ", "\n    other "] {
        assert!(message.contains(part), "expected {part:?} in {message}");
    }
}
