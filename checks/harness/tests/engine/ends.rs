//! `at_end` claims do not cover states that cannot reach a terminal state, so the report counts such states.

use crate::engine::toy::{Toy, says};
use quorate::engine::{Ended, Limits, Options, Report, Stop, Symmetry, search, search_symmetric};

/// 0 leads to 1, which is terminal, and to 10, which enters a cycle of ten states.
fn ring() -> Toy<u32> {
    let next = |n: &u32, action: u8| match (*n, action) {
        (0, 0) => Some(1),
        (0, _) => Some(10),
        (10.., 0) => Some(10 + (n - 9) % 10),
        _ => None,
    };
    Toy { end: Some(|_, n| *n == 1), ..Toy::new(|| vec![0], |_| vec![0, 1], next) }
}

fn counted(report: &Report<Toy<u32>>) -> (Option<u64>, u64) {
    (report.endless, report.unique_states)
}

#[test]
fn states_that_cannot_reach_a_terminal_state_are_counted() {
    let report = search(&ring(), &Options::single());
    assert_eq!(report.failures(), Vec::<String>::new());
    assert_eq!(counted(&report), (Some(10), 12));
    assert!(says(&report.outcome().lines(), &["10 of 12 states cannot reach a terminal state"]));
}

#[test]
fn the_non_terminating_count_is_independent_of_threads_and_symmetry() {
    // Wide enough for several threads: a binary tree of numbers below 100,000, some of which lead into a
    // cycle.
    let next = |n: &u32, action: u8| match (*n, action) {
        (1_000_000.., 0) => Some(1_000_000 + (n + 1) % 5),
        (n, 0 | 1) if n < 50_000 && n % 7 != 3 => Some(2 * n + 1 + u32::from(action)),
        (n, 0) if n % 7 == 3 => Some(1_000_000),
        _ => None,
    };
    let toy = Toy { end: Some(|_, _| true), ..Toy::new(|| vec![0], |_| vec![0, 1], next) };
    let alone = search(&toy, &Options::single());
    assert!(alone.endless.is_some_and(|count| count > 5));
    for threads in [2, 3] {
        let together = search(&toy, &Options { threads, ..Options::default() });
        assert_eq!(counted(&together), counted(&alone));
    }
    let same = Symmetry { canonical: |_: &Toy<u32>, n: &u32| *n, images: |_, _| Vec::new() };
    assert_eq!(counted(&search_symmetric(&toy, &same, &Options::single())), counted(&alone));
}

#[test]
fn a_bounded_search_does_not_count_non_terminating_states() {
    let limits = Limits { depth: Some(3), ..Limits::default() };
    let report = search(&ring(), &Options { limits, ..Options::single() });
    assert_eq!(report.endless, None);
    assert!(says(&report.outcome().lines(), &["were not counted"]));
}

#[test]
fn non_terminating_states_are_not_counted_if_the_model_has_no_at_end_claim() {
    let report = search(&Toy { end: None, ..ring() }, &Options::single());
    assert_eq!((report.endless, report.outcome().lines()), (None, Vec::new()));
}

/// The search stops at the first claim's violation, before it expands the state that violates the second
/// claim. The second claim must not be reported as holding.
#[test]
fn a_search_that_stops_at_one_violation_does_not_report_other_claims_as_holding() {
    let next = |n: &u32, action: u8| match (*n, action) {
        (0, to) => Some(to.into()),
        (2, 1) => Some(3),
        _ => None,
    };
    let toy = Toy {
        always: |_, n| *n != 1,
        step: Some(|_, before, _, _| *before != 2),
        ..Toy::new(|| vec![0_u32], |_| vec![1, 2], next)
    };
    let report = search(&toy, &Options { stop: Stop::FirstViolation, ..Options::single() });
    assert!(matches!(report.ended, Ended::Stopped), "{:?}", report.summary());
    assert!(!report.findings[1].verdict.is_green());
}
