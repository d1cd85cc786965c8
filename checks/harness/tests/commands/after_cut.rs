//! After a cut by states, a test and `check` look for a counterexample within a few deviations, and still fail.

use super::toys::run_in;
use quorate::check::{Check, Context};
use quorate::engine::Limits;
use quorate::judge::Judgement;
use quorate::prelude::*;
use quorate::test::{complete_within, within_deviations};
use serde_json::Value;
use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, LazyLock};

const WORKERS: u32 = 24;
const LIMITS: Limits = Limits { states: Some(4_000), ..quorate::test::LIMITS };

/// The first 18 workers have finished, and then two that were not next. A breadth-first search never gets this far.
const LATE: u32 = ((1 << 18) - 1) | 1 << 19 | 1 << 20;

thread_local! {
    static STEPS: Cell<u64> = const { Cell::new(0) };
}

/// Workers finish in any order. Each has one bit.
struct Workers(fn(&mut Claims<Workers>));

impl Model for Workers {
    type State = u32;
    type Action = u32;

    fn init_states(&self) -> Vec<u32> {
        vec![0]
    }

    fn actions(&self, done: &u32, workers: &mut Vec<u32>) {
        workers.extend((0..WORKERS).filter(|worker| done >> worker & 1 == 0));
    }

    fn next_state(&self, done: &u32, worker: u32) -> Option<u32> {
        Some(done | 1 << worker)
    }
}

impl Spec for Workers {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("finish")]
    }

    fn kind(&self, _: &u32) -> Kind {
        Kind("finish")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        self.0(claims);
    }
}

fn broken(claims: &mut Claims<Workers>) {
    claims.always("early", "no late state is reached", |_, done| *done != LATE);
}

fn panicking(claims: &mut Claims<Workers>) {
    claims.always("early", "no late state is reached", |_, done| *done != LATE || panic!("too late"));
}

fn counted(claims: &mut Claims<Workers>) {
    claims.always_step("counted", "each step is counted", |_, _, _, _| {
        STEPS.set(STEPS.get() + 1);
        true
    });
}

fn open(claims: &mut Claims<Workers>) {
    counted(claims);
    claims.eventually("ends", "all workers finish", |_, done| done.count_ones() == WORKERS);
    claims.sometimes("never", "a worker too many finishes", |_, done| done.count_ones() > WORKERS);
}

fn failure<T>(test: impl FnOnce() -> T) -> String {
    *catch_unwind(AssertUnwindSafe(test)).err().expect("expected a failure").downcast().unwrap()
}

fn search(claims: fn(&mut Claims<Workers>)) -> Search<Workers> {
    Search::new("toy", "workers", Workers(claims), Form::serde()).limits(LIMITS)
}

/// The exit code and the output of `check`, and its first result.
fn checked(search: impl Into<Check>) -> (u8, String, Value) {
    let folder = tempfile::tempdir().unwrap();
    let json = folder.path().join("results.json");
    let (code, text) =
        run_in(folder.path(), vec![search.into()], &["check", "--deep", "--json", json.to_str().unwrap()]);

    let results = std::fs::read_to_string(json).unwrap();
    (code, text, serde_json::from_str(results.lines().next().unwrap()).unwrap())
}

#[track_caller]
fn assert_says(text: &str, phrases: &[&str]) {
    for phrase in phrases {
        assert!(text.contains(phrase), "expected {phrase:?} in: {text}");
    }
}

#[test]
fn a_counterexample_beyond_the_cut_is_printed_with_its_bound() {
    let found =
        ["cut at 4000 states", "is violated in 20 steps", "within 2 deviations", "may not be the shortest"];
    let message = failure(|| complete_within(Workers(broken), LIMITS));
    assert_says(&message, &found);
    assert!(!message.contains("passes"), "{message}");

    let (code, text, result) = checked(search(broken));
    assert_says(&text, &found[1..]);
    assert_eq!((code, &result["verdict"], &result["met"]), (1, &"violated".into(), &false.into()));
}

#[test]
fn a_panic_beyond_the_cut_is_a_counterexample() {
    let found = ["too late", "within 2 deviations"];
    assert_says(&failure(|| complete_within(Workers(panicking), LIMITS)), &found);

    let (code, text, _) = checked(search(panicking));
    assert_says(&text, &found);
    assert_eq!(code, 1);
}

#[test]
fn without_a_counterexample_the_check_stays_undecided_and_names_a_test_that_passes() {
    let passes = ["every run within 2 deviations passes", "leave open every run with more than 2 deviations"];
    let message = failure(|| complete_within(Workers(counted), LIMITS));
    assert_says(&message, &passes);
    assert_says(&message, &["quorate::test::within_deviations(model, 2)"]);
    assert!(!message.contains("would still fail"), "{message}");
    within_deviations(Workers(counted), 2);

    let (code, text, result) = checked(search(counted));
    assert_says(&text, &passes);
    assert_says(&text, &["`.deviations(2)`"]);
    assert_eq!((code, &result["verdict"], &result["met"]), (3, &"bounded".into(), &false.into()));
    assert_eq!(checked(search(counted).deviations(2)).0, 0);
}

#[test]
fn liveness_and_unreached_goals_are_named_as_open() {
    let open_claims = [
        "liveness was not evaluated (ends)",
        "still fail for this: ends is ",
        "still fail for this: never is ",
    ];
    assert_says(&failure(|| complete_within(Workers(open), LIMITS)), &open_claims);

    let (code, text, _) = checked(search(open));
    assert_says(&text, &open_claims);
    assert_eq!(code, 3);
}

#[test]
fn an_expected_violation_beyond_the_cut_does_not_make_the_check_pass() {
    let (code, text, result) = checked(search(broken).violated("early", None));
    assert_says(&text, &["early was refuted within 2 deviations: add `.deviations(2)`"]);
    assert_eq!((code, &result["met"]), (3, &false.into()));
}

#[test]
fn the_deep_tier_goes_on_looking_and_passes_a_cut_only_if_that_is_declared() {
    assert_eq!(checked(search(broken).deep()).0, 1);
    assert_eq!(checked(search(counted).deep()).0, 3);
    assert_eq!(checked(search(counted).deep().may_be_cut("it is too large")).0, 0);
}

/// How often a check has evaluated its claim on a step, and the steps of its first search.
fn steps_of(search: Search<Workers>) -> (u64, u64) {
    STEPS.set(0);
    let check = Check::from(search.limits(Limits { states: Some(40_000), ..LIMITS }));
    let outcome = check.run(&Context { traces: None, threads: 1, ..Context::default() }, "workers");
    (STEPS.get(), outcome.results[0].transitions)
}

#[test]
fn the_later_searches_take_as_many_steps_as_the_first_and_a_pass_takes_none() {
    // Each search also repeats a sample of its steps, to test determinism.
    let (passing, first) = steps_of(search(counted).may_be_cut("it is too large"));
    assert!((first..first * 3 / 2).contains(&passing), "{passing} evaluations for {first} steps");

    let (failing, _) = steps_of(search(counted));
    assert!((first..first * 3 / 2).contains(&(failing - passing)), "{failing} evaluations for {first} steps");
}

#[test]
fn the_result_does_not_depend_on_the_threads() {
    let lines = |threads| {
        let check = Check::from(search(counted).limits(Limits { states: Some(30_000), ..LIMITS }));
        check.run(&Context { traces: None, threads, ..Context::default() }, "workers").lines()
    };
    let alone = lines(1);
    assert!(alone.iter().any(|line| line.contains("passes")), "{alone:?}");
    assert_eq!(lines(3), alone);
}

#[test]
fn an_interruption_ends_the_later_searches() {
    static FLAG: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);
    let interrupting = |claims: &mut Claims<Workers>| {
        claims.always("early", "no late state is reached", |_, done| {
            FLAG.fetch_or(done.count_ones() > 10, Relaxed);
            *done != LATE
        });
    };

    let context = Context { traces: None, interrupt: Some(Arc::clone(&FLAG)), ..Context::default() };
    let outcome = Check::from(search(interrupting)).run(&context, "workers");
    assert!(matches!(outcome.results[0].judgement, Judgement::Undecided(_)), "{outcome:?}");
    assert_says(&outcome.lines().join("\n"), &["the search within 1 deviation was cut (interrupted)"]);
}

#[test]
fn no_other_limit_is_followed_by_further_searches() {
    let by_depth = Limits { depth: Some(2), ..LIMITS };
    let by_time = Limits { seconds: Some(0.0), ..LIMITS };
    for limits in [by_depth, by_time] {
        let message = failure(|| complete_within(Workers(broken), limits));
        assert!(!message.contains("deviation"), "{message}");
    }
}
