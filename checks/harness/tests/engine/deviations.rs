//! A search with a bound on deviations examines exactly the runs within it, and claims no more.

use super::toy::{Toy, says};
use quorate::engine::{Ended, Limits, Options, Report, Store, search_within_deviations};
use quorate::test::within_deviations;

/// Appends 24 binary digits to a 1. Each further 1 is a deviation.
fn digits() -> Toy<u32> {
    Toy::new(
        || vec![1],
        |_| vec![0, 1],
        |number, digit| (*number < 1 << 24).then(|| number * 2 + u32::from(digit)),
    )
}

fn three_deviations_deep() -> Toy<u32> {
    Toy { always: |_, number| *number != 0x100_1011, ..digits() }
}

fn search(model: &Toy<u32>, max: u8) -> Report<Toy<u32>> {
    search_within_deviations(model, max, &Options::single())
}

fn counterexample(report: &Report<Toy<u32>>, id: &str) -> Option<Vec<u32>> {
    Some(report.finding(id)?.verdict.run()?.states().copied().collect())
}

#[test]
fn a_violation_is_found_with_enough_deviations_and_not_with_fewer() {
    let report = search(&three_deviations_deep(), 2);
    assert_eq!(report.unique_states, 25 + 300 + 2_300, "the sum of 25 choose 1, 2 and 3");
    assert_eq!(report.findings[0].verdict.word(), "bounded");
    assert_eq!(report.deviations(), Some(2));
    assert!(says(&report.failures(), &["cut at 2 deviations"]));

    let run = counterexample(&search(&three_deviations_deep(), 3), "state");
    assert_eq!(run.map(|states| states.len()), Some(25));
}

#[test]
fn threads_and_an_audit_change_no_result() {
    let model = three_deviations_deep();
    let alone = search(&model, 4);

    for options in
        [Options { threads: 3, ..Options::single() }, Options { store: Store::Audit, ..Options::single() }]
    {
        let report = search_within_deviations(&model, 4, &options);
        assert_eq!(report.levels, alone.levels);
        assert_eq!(counterexample(&report, "state"), counterexample(&alone, "state"));
        assert_eq!(report.failures()[0], alone.failures()[0]);
    }
}

#[test]
fn a_state_that_is_reached_again_with_fewer_deviations_is_expanded_again() {
    // A deviation skips a number, and only a deviation leads from 2 to 4.
    let model =
        Toy::new(|| vec![0], |_| vec![1, 2], |number, step| (*number < 3).then(|| number + u32::from(step)));
    let model = Toy { always: |_, number| *number != 4, ..model };

    assert_eq!(counterexample(&search(&model, 1), "state"), Some(vec![0, 1, 2, 4]));
    assert_eq!(counterexample(&search(&model, 2), "state"), Some(vec![0, 2, 4]));
}

#[test]
fn the_default_step_is_enabled_changes_the_state_and_stays_within_the_boundary() {
    let next = |number: &u32, action| match action {
        0 => None,
        1 => Some(*number),
        2 => Some(100),
        _ => (*number < 3).then(|| number + 1),
    };
    let model = Toy::new(|| vec![0], |_| vec![0, 1, 2, 3], next);
    let model = Toy { within: |number| *number < 100, end: Some(|_, _| false), ..model };

    let report = search(&model, 0);
    assert_eq!(report.unique_states, 4);
    assert_eq!(counterexample(&report, "end"), None, "a run that could leave the boundary has not ended");
}

#[test]
fn a_panic_in_a_default_step_names_that_step() {
    let model = Toy::new(|| vec![0], |_| vec![7, 8], |_, _| panic!("broken"));
    assert!(matches!(search(&model, 0).ended, Ended::Panicked { during: Some(7), .. }));
}

#[test]
fn a_search_that_another_limit_cuts_names_no_bound() {
    let limits = Limits { depth: Some(5), ..Limits::default() };
    let report = search_within_deviations(&digits(), 1, &Options { limits, ..Options::single() });
    assert_eq!(report.deviations(), None);
}

#[test]
fn a_test_accepts_the_bound() {
    assert!(
        within_deviations(three_deviations_deep(), 1).summary().starts_with("every run within 1 deviation ")
    );
}

#[test]
#[should_panic(expected = "is violated in 24 steps")]
fn a_test_rejects_a_violation_within_the_bound() {
    within_deviations(three_deviations_deep(), 3);
}
