//! An exported regression test fails while its check does, and passes after a real fix.

use crate::adapter::commands::events;
use crate::explorer::steps::failure;
use quorate::foreign::caught;
use quorate::prelude::*;
use quorate::test::{redraw_in, replay_in, replay_or_search};
use quorate::trace::Trace;
use quorate::trace::export::{RustModel, to_rust};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// Adds `step` to a number, which wraps around at `modulus`. The number 3 is forbidden.
#[derive(Clone, Copy, Debug)]
struct Dial {
    name: &'static str,
    step: u32,
    modulus: u32,
    panics: bool,
}

const DEFECTIVE: Dial = Dial { name: "turn", step: 1, modulus: 8, panics: false };
const RENAMED: Dial = Dial { name: "twist", ..DEFECTIVE };
const FIXED: Dial = Dial { step: 2, ..RENAMED };
const PANICKING: Dial = Dial { panics: true, ..DEFECTIVE };
const DIALS: [Dial; 4] = [DEFECTIVE, RENAMED, FIXED, PANICKING];

impl Model for Dial {
    type State = u32;
    type Action = &'static str;

    fn init_states(&self) -> Vec<u32> {
        vec![0]
    }

    fn actions(&self, _: &u32, actions: &mut Vec<&'static str>) {
        actions.push(self.name);
    }

    fn next_state(&self, number: &u32, _: &'static str) -> Option<u32> {
        assert!(!self.panics || *number < 2, "the dial jams");
        Some((number + self.step) % self.modulus)
    }
}

impl Spec for Dial {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("turn")]
    }

    fn kind(&self, _: &&'static str) -> Kind {
        Kind("turn")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("three", "the number is not 3", |_, number| *number != 3);
    }
}

fn searched<const DIAL: usize>() {
    quorate::test::complete(DIALS[DIAL]);
    unreachable!("a regression test ends at its check");
}

fn checked<const DIAL: usize>() {
    quorate::test::check(Search::new("dials", "dial", DIALS[DIAL], Form::debug()));
    unreachable!("a regression test ends at its check");
}

fn expected<const DIAL: usize>() {
    quorate::test::check(Search::new("dials", "dial", DIALS[DIAL], Form::debug()).violated("three", 3));
}

fn tokens(trace: &Trace) -> Vec<&str> {
    trace.harness.iter().flat_map(|harness| &harness.steps).map(|step| step.token.as_str()).collect()
}

#[track_caller]
fn fails_with(reason: &str, test: impl FnOnce()) {
    let panic = catch_unwind(AssertUnwindSafe(test)).expect_err("expected the regression test to fail");
    let message = panic.downcast::<String>().unwrap();
    assert!(message.contains(reason), "{message}");
}

#[test]
fn a_renamed_action_is_no_fix() {
    let (_, trace) = failure(searched::<0>);
    let steps = tokens(&trace);
    let tests: [[fn(); 3]; 3] = [
        [searched::<0>, searched::<1>, searched::<2>],
        [checked::<0>, checked::<1>, checked::<2>],
        [expected::<0>, expected::<1>, expected::<2>],
    ];
    for [defective, renamed, fixed] in tests {
        fails_with("three is broken at step 3", || replay_in(defective, 0, "three", &steps));
        fails_with("is violated in 3 steps", || replay_in(renamed, 0, "three", &steps));
        replay_in(fixed, 0, "three", &steps);
    }
}

#[test]
fn a_test_that_builds_its_model_searches_it_once_the_run_is_gone() {
    let (_, trace) = failure(searched::<0>);
    let test =
        to_rust(&trace, Some(&RustModel { uses: String::new(), expression: "DIAL".to_owned() })).unwrap();
    assert!(test.contains("quorate::test::replay_or_search(&model, \"three\", 0, &events);"), "{test}");
    let events = events(&test);

    fails_with("is broken at step 3", || replay_or_search(&DEFECTIVE, "three", 0, &events));
    fails_with("is broken at step 3", || replay_or_search(&RENAMED, "three", 0, &events));
    fails_with("is broken at step 3", || replay_or_search(&DEFECTIVE, "three", 1, &events));
    fails_with("has no property four", || replay_or_search(&FIXED, "four", 0, &events));
    replay_or_search(&FIXED, "three", 0, &events);
}

#[test]
fn the_test_of_a_panic_fails_until_the_panic_is_gone() {
    let (_, trace) = failure(searched::<3>);
    let steps = tokens(&trace);
    assert!(to_rust(&trace, None).unwrap().contains("0, \"no-panic\", &steps);"));

    fails_with("the dial jams", || replay_in(searched::<3>, 0, "no-panic", &steps));
    fails_with("the dial jams", || replay_or_search(&PANICKING, "no-panic", 0, &[]));
    replay_in(searched::<2>, 0, "no-panic", &steps);
    replay_or_search(&FIXED, "no-panic", 0, &[]);
}

/// One of 50 cases has the defect.
fn drawn<const IS_FIXED: bool, const SEED: u64>() {
    let build = |case| Dial { step: if case == 7 && !IS_FIXED { 1 } else { 2 }, ..DEFECTIVE };
    let check = ProptestCheck::drawn("dials", "dial", 0..50_u32, build, Form::debug());
    quorate::test::check(check.cases(500).seed(SEED));
}

#[test]
fn the_test_of_a_drawn_failure_draws_its_case_again() {
    let (_, trace) = failure(drawn::<false, 5>);
    let test = to_rust(&trace, None).unwrap();
    assert!(test.contains("the shrunk case is 7") && test.ends_with(", 0, \"three\", 5);\n}\n"), "{test}");

    // The first example follows the run, and has no defect.
    let steps = tokens(&trace);
    fails_with("the shrunk case is 7", || replay_in(drawn::<false, 0>, 0, "three", &steps));
    replay_in(drawn::<true, 0>, 0, "three", &steps);

    fails_with("reproduce: QUORATE_SEED=5", || redraw_in(drawn::<false, 0>, 0, "three", 5));
    redraw_in(drawn::<true, 0>, 0, "three", 5);
}

/// What `trace export` writes for a failing test, in a program that does not have its model. Or else the exit code.
fn exported(test: fn()) -> Result<String, u8> {
    let message = caught(test).unwrap_err();
    let (_, page) = message.split_once("open:   ").expect(&message);
    let trace = format!("{}.itf.json", page.split_once(".html").unwrap().0);

    let file = tempfile::NamedTempFile::with_suffix(".rs").unwrap();
    let arguments = ["other", "trace", "export", &trace, "-o", file.path().to_str().unwrap()];
    match quorate::cli::run(&Registry::new("other", ""), arguments, &mut Vec::new(), false) {
        0 => Ok(std::fs::read_to_string(file).unwrap()),
        code => Err(code),
    }
}

#[test]
fn the_command_line_exports_the_trace_of_each_kind_of_test() {
    use quorate::test::{check, within_deviations};

    let tests: [(fn(), &str); 7] = [
        (searched::<0>, "three"),
        (searched::<3>, "no-panic"),
        (checked::<0>, "three"),
        (|| drop(within_deviations(DEFECTIVE, 1)), "three"),
        (|| drop(check(Sampling::new("dials", "dial", DEFECTIVE, Form::debug()))), "three"),
        (|| drop(check(ProptestCheck::new("dials", "dial", DEFECTIVE, Form::debug()))), "three"),
        (
            || drop(check(Inductive::new("dials", "dial", DEFECTIVE, |_, n| *n < 3, || Box::new(0..8)))),
            "inductive",
        ),
    ];
    for (test, property) in tests {
        let source = exported(test).expect(property);
        let call = "replay_in(the_command_line_exports_the_trace_of_each_kind_of_test, ";
        assert!(source.contains(call) && source.contains(&format!("{property:?}, &steps);")), "{source}");

        let steps = source.lines().filter_map(|line| line.trim().strip_prefix('"')?.split('"').next());
        let reason = if property == "no-panic" { "the dial jams" } else { property };
        fails_with(reason, || replay_in(test, 0, property, &Vec::from_iter(steps)));
    }

    let source = exported(drawn::<false, 5>).unwrap();
    assert!(source.contains("redraw_in(") && source.ends_with(", \"three\", 5);\n}\n"), "{source}");
}

#[test]
fn the_trace_of_a_log_is_not_exported_as_a_test() {
    let rejected = || {
        let log = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&log, r#"{"state": 3}"#).unwrap();
        quorate::test::validates(&quorate::validate::Validator::new(DEFECTIVE), [&log]);
    };
    assert_eq!(exported(rejected), Err(2));
}
