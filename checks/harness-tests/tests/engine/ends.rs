//! Claims about ends do not cover states that cannot reach an end: the report counts such states.

use crate::toy::{Toy, says};
use quorate::engine::{Ended, Limits, Options, Report, Stop, Symmetry, search, search_symmetric};

/// 0 leads to 1, which is an end, and to 10, which leads into an endless ring of ten states.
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
fn states_from_which_no_end_is_reachable_are_counted() {
    let report = search(&ring(), &Options::single());
    assert_eq!(report.failures(), Vec::<String>::new());
    assert_eq!(counted(&report), (Some(10), 12));
    assert!(says(&report.lines(), &["from 10 of 12 states no end can be reached"]));
    assert!(report.summary().contains("from 10 of 12 states"), "{}", report.summary());
}

#[test]
fn the_count_does_not_depend_on_threads_or_on_a_canonical_form() {
    // Wide enough for several threads: numbers below 100,000 lead to two others, and some of them to a ring.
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
fn a_search_that_was_cut_counts_nothing() {
    let limits = Limits { depth: Some(3), ..Limits::default() };
    let report = search(&ring(), &Options { limits, ..Options::single() });
    assert_eq!(report.endless, None);
    assert!(says(&report.lines(), &["were not counted"]));
}

#[test]
fn a_model_without_claims_about_ends_records_no_steps() {
    let report = search(&Toy { end: None, ..ring() }, &Options::single());
    assert_eq!((report.endless, report.lines()), (None, Vec::new()));
}

/// The rest of the level is not expanded once a claim is broken, and what would break the other claim lies behind it.
#[test]
fn a_search_that_stops_at_a_violation_decides_nothing_else() {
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
