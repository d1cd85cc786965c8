//! Tests that a search does not pass if it hit a limit or never triggered a claim, and that the report says
//! why.

use crate::calibration::toy::{Ring, Step};
use quorate::engine::{Ended, Limits, Options, Report, Stop, search};
use quorate::verdict::Verdict;
use quorate_spec::Kind;
use std::sync::{Arc, atomic::AtomicBool};

fn single() -> Options {
    Options::single()
}

fn verdict<'a>(report: &'a Report<Ring>, id: &str) -> &'a Verdict<Ring> {
    &report.finding(id).expect("the report must have a finding for the claim").verdict
}

#[test]
fn an_at_end_claim_is_vacuous_without_final_states() {
    let report = search(&Ring::new(100), &single());
    assert!(report.ended.is_complete());
    assert_eq!((report.unique_states, report.transitions), (101, 100 + 91 + 1));
    assert!(matches!(verdict(&report, "ends full"), Verdict::Vacuous));
    assert_eq!(report.failures(), ["ends full is vacuous: it is never triggered"]);
}

#[test]
fn an_action_kind_that_is_never_taken_is_reported() {
    let report = search(&Ring { closed: false, ..Ring::new(100) }, &single());
    assert!(matches!(verdict(&report, "ends full"), Verdict::Complete { .. }));
    assert_eq!(report.unhit(), [Kind("back")]);
    assert_eq!(report.failures(), ["no step of kind back was ever taken"]);
}

#[test]
fn an_untriggered_claim_is_vacuous_and_triggers_are_counted() {
    let report = search(&Ring::new(100).claiming(|_, _| false, |_, n| *n > 1000), &single());
    assert!(matches!(verdict(&report, "added"), Verdict::Vacuous));
    let report = search(&Ring::new(100).claiming(|_, _| true, |_, n| *n > 90), &single());
    assert!(matches!(verdict(&report, "added"), Verdict::Complete { .. }));
    assert_eq!(report.finding("added").unwrap().triggers, 10);
}

#[test]
fn a_step_claim_is_also_checked_on_steps_to_already_visited_states() {
    let report = search(&Ring::new(100), &single());
    assert_eq!(report.finding("near").unwrap().triggers, report.transitions);
}

#[test]
fn a_model_without_initial_states_is_not_green() {
    let report = search(&Ring { empty: true, ..Ring::new(5) }, &single());
    assert!(matches!(report.ended, Ended::Empty));
    assert!(matches!(verdict(&report, "small"), Verdict::Vacuous));
    assert!(matches!(verdict(&report, "full"), Verdict::Unreached));
    assert!(report.failures().contains(&"the model has no initial state".to_owned()));
}

#[test]
fn hitting_any_limit_gives_a_bounded_verdict_that_names_the_limit() {
    let limit = |limits: Limits| {
        let report = search(&Ring::new(1_000_000), &Options { limits, ..single() });
        let Ended::Bounded { limit, frontier } = &report.ended else { panic!("expected a bounded search") };
        assert!(*frontier > 0);
        assert!(matches!(verdict(&report, "small"), Verdict::Bounded { .. }));
        assert!(matches!(verdict(&report, "full"), Verdict::Bounded { .. }));
        assert!(!report.is_green());
        limit.to_string()
    };
    assert_eq!(limit(Limits { states: Some(5_000), ..Limits::default() }), "5000 states");
    assert_eq!(limit(Limits { depth: Some(7), ..Limits::default() }), "depth 7");
    assert_eq!(limit(Limits { seconds: Some(0.0), ..Limits::default() }), "0 seconds");
    assert_eq!(limit(Limits { bytes: Some(0), ..Limits::default() }), "0 B of memory");
}

#[test]
fn a_depth_limit_examines_the_states_at_that_depth() {
    let at_seven = |n: u32| Ring::new(100).claiming(|_, n| *n != 7, |_, _| true).depth(n);
    assert!(matches!(verdict(&at_seven(7), "added"), Verdict::Violated(_)));
    assert!(matches!(verdict(&at_seven(6), "added"), Verdict::Bounded { .. }));
}

impl Ring {
    fn depth(&self, depth: u32) -> Report<Ring> {
        search(self, &Options { limits: Limits { depth: Some(depth), ..Limits::default() }, ..single() })
    }
}

#[test]
fn an_interrupted_search_has_a_bounded_verdict() {
    let flag = Arc::new(AtomicBool::new(true));
    let report = search(&Ring::new(1_000_000), &Options { interrupt: Some(flag), ..single() });
    let Ended::Bounded { limit, .. } = &report.ended else { panic!("expected a bounded search") };
    assert_eq!(limit.to_string(), "interrupted");
}

#[test]
fn a_panic_in_the_model_is_reported_with_its_trace() {
    let ring = Ring { trap: Some(12), ..Ring::new(100) };
    for threads in [1, 2] {
        let report = search(&ring, &Options { threads, ..Options::default() });
        let Ended::Panicked { message, run, during } = &report.ended else {
            panic!("expected the model to panic")
        };
        assert_eq!(message, "trapped at 12");
        assert_eq!(run.actions().collect::<Vec<_>>(), [&Step::Up, &Step::Up, &Step::Jump]);
        assert_eq!(*during, Some(Step::Jump));
        assert!(!report.is_green());
    }
}

#[test]
fn a_search_that_stops_at_the_first_violation_leaves_the_rest_undecided() {
    let ring = Ring::new(100_000).claiming(|_, n| *n != 23, |_, _| true);
    let report = search(&ring, &Options { stop: Stop::FirstViolation, ..single() });
    let Verdict::Violated(run) = verdict(&report, "added") else { panic!("expected a violation") };
    assert_eq!(run.states().copied().collect::<Vec<_>>(), [0, 1, 2, 3, 13, 23]);
    assert!(matches!(report.ended, Ended::Stopped));
    assert!(matches!(verdict(&report, "small"), Verdict::Bounded { .. }));
    assert!(report.unique_states < 100);
}

#[test]
fn a_search_set_to_stop_when_all_claims_are_decided_continues_while_one_can_still_fail() {
    let ring = Ring { closed: false, ..Ring::new(40) };
    let report = search(&ring, &Options { stop: Stop::AllDecided, ..single() });
    assert!(report.ended.is_complete(), "claims that hold are decided only at the end");
}
