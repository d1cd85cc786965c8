//! Tests that searches accept any number of initial states, and that default limits end every search in a
//! test.

use crate::engine::toy::Toy;
use quorate::check::Search;
use quorate::engine::{Limits, Options, Report, Symmetry, search, search_symmetric};
use quorate::test::{LIMITS, complete, complete_within};
use quorate::trace::Form;
use std::panic::{AssertUnwindSafe, catch_unwind};

fn many(init: fn() -> Vec<u32>) -> Toy<u32> {
    Toy::new(init, |_| vec![0], |n, _| Some(n / 2))
}

#[test]
fn a_search_accepts_many_initial_states() {
    // 46,656 = 6^6 is the number of initial states of Dijkstra's EWD426. The other counts stress the capacity
    // of the table of visited states.
    for (init, count) in [
        ((|| (0..9_217).collect()) as fn() -> Vec<u32>, 9_217),
        (|| (0..46_656).collect(), 46_656),
        (|| (0..1_000_000).chain(0..1_000).collect(), 1_000_000),
    ] {
        for threads in [1, 2] {
            let report = search(&many(init), &Options { threads, ..Options::default() });
            assert_eq!(report.failures(), Vec::<String>::new());
            assert_eq!((report.unique_states, report.depth, report.transitions), (count, 1, count));
        }
    }
}

#[test]
fn every_kind_of_search_accepts_many_initial_states() {
    const COUNT: u64 = 46_656;
    let all = |report: &Report<Toy<u32>>, how: &str| {
        assert_eq!(report.failures(), Vec::<String>::new(), "{how}");
        assert_eq!((report.unique_states, report.depth, report.transitions), (COUNT, 1, COUNT), "{how}");
    };
    let toy = || many(|| (0..46_656).collect());
    let symmetry: Symmetry<Toy<u32>, u32> = Symmetry { canonical: |_, n| *n, images: |_, _| Vec::new() };
    for threads in [1, 2] {
        let options = Options { threads, ..Options::default() };
        all(&search(&toy(), &options), "search");
        all(&search_symmetric(&toy(), &symmetry, &options), "search_symmetric");
    }
}

#[test]
fn a_violation_in_the_last_of_many_initial_states_is_reported_with_that_state() {
    let toy = Toy { always: |_, n| *n != 99_999, ..many(|| (0..100_000).collect()) };
    let report = search(&toy, &Options::single());
    let run = report.findings[0].verdict.run().expect("expected a violation");
    assert_eq!((run.init, run.len()), (99_999, 0));
}

fn endless() -> Toy<u64> {
    Toy::new(|| vec![0], |_| vec![0], |n, _| Some(n + 1))
}

/// A model whose number of states doubles with each level.
fn doubling() -> Toy<u64> {
    Toy::new(|| vec![1], |_| vec![0, 1], |n, bit| Some(n.checked_mul(2)? + u64::from(bit)))
}

fn failure<T: std::fmt::Debug>(test: impl FnOnce() -> T) -> String {
    let panic = catch_unwind(AssertUnwindSafe(test)).expect_err("an infinite model must fail");
    panic.downcast_ref::<String>().cloned().expect("expected a panic message of type String")
}

#[test]
fn a_test_of_an_infinite_model_fails_and_names_the_limit() {
    let message = failure(|| complete(doubling()));
    assert!(message.contains("cut at 5000000 states, "), "{message}");
    assert!(message.contains("complete_within"), "{message}");
    let message = failure(|| {
        quorate::test::check(Search::new("test", "endless", doubling(), Form::debug()));
    });
    assert!(message.contains("5000000 states"), "{message}");
}

#[test]
fn a_test_may_set_its_own_limits() {
    let limits = Limits { states: Some(1_000), ..Limits::default() };
    let message = failure(|| complete_within(endless(), limits));
    assert!(message.contains("cut at 1000 states"), "{message}");
    let outcome = catch_unwind(AssertUnwindSafe(|| {
        quorate::test::check(Search::new("test", "endless", endless(), Form::debug()).limits(limits))
    }));
    let message = outcome
        .err()
        .and_then(|panic| panic.downcast_ref::<String>().cloned())
        .expect("expected a panic message of type String");
    assert!(message.contains("1000 states"), "{message}");
}

#[test]
fn tests_have_default_state_and_memory_limits() {
    assert_eq!((LIMITS.states, LIMITS.bytes), (Some(5_000_000), Some(4 << 30)));
}

#[test]
fn a_search_cut_by_the_memory_limit_fails_the_test_and_reports_the_limit() {
    // The memory limit should end the search. The time limit is a fallback, in case concurrent tests free
    // memory as fast as this one allocates it.
    let limits = Limits { bytes: Some(4 << 20), seconds: Some(60.0), ..Limits::default() };
    let message = failure(|| complete_within(doubling(), limits));
    assert!(message.contains("cut at 4.00 MiB of memory, "), "{message}");
}

#[test]
fn memory_held_before_a_search_counts_for_the_process_limit() {
    // This process uses more than 64 KiB before the search begins.
    let whole = Limits { process: Some(64 << 10), seconds: Some(60.0), ..Limits::default() };
    let message = failure(|| complete_within(endless(), whole));
    assert!(message.contains("cut at 64.00 KiB of memory in this process, "), "{message}");
    let roomy = Limits { process: Some(1 << 50), states: Some(1_000), ..Limits::default() };
    assert!(failure(|| complete_within(endless(), roomy)).contains("cut at 1000 states"));
}

#[test]
fn the_summary_has_states_steps_and_depth() {
    let toy = Toy { within: |n| *n <= 3, ..Toy::new(|| vec![0_u64], |_| vec![0], |n, _| Some(n + 1)) };
    let report = search(&toy, &Options::single());
    assert_eq!(report.summary(), "every state searched · 4 states · 3 steps · depth 4");
    assert_eq!(report.outcome().statistics, ["1 step left the boundary"]);
}
