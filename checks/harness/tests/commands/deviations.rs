//! Tests of checks with a bound on deviations, and of `check --deviations`.

use super::toys::{run_in, toy};
use quorate::engine::Limits;
use quorate::prelude::*;
use serde_json::Value;

/// Counts to 100. Its default order prefers the action that it lists last.
struct Counter(fn(&mut Claims<Counter>));

impl Model for Counter {
    type State = u8;
    type Action = u8;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, steps: &mut Vec<u8>) {
        steps.extend([1, 10]);
    }

    fn next_state(&self, number: &u8, step: u8) -> Option<u8> {
        (*number < 100).then(|| number + step)
    }
}

impl Spec for Counter {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("one"), Kind("ten")]
    }

    fn kind(&self, step: &u8) -> Kind {
        Kind(if *step == 1 { "one" } else { "ten" })
    }

    fn default_order(&self) -> Vec<Kind> {
        vec![Kind("ten")]
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        self.0(claims);
    }
}

fn invariant(claims: &mut Claims<Counter>) {
    claims.always("claim", "42 is skipped", |_, number| *number != 42);
}

fn goal(claims: &mut Claims<Counter>) {
    claims.sometimes("claim", "42 is reached", |_, number| *number == 42);
}

fn liveness(claims: &mut Claims<Counter>) {
    claims.eventually("claim", "100 is reached", |_, number| *number >= 100);
}

fn counter(claims: fn(&mut Claims<Counter>)) -> Search<Counter> {
    Search::new("toy", "counter", Counter(claims), Form::serde())
}

/// Runs `check`, which must exit with `code` and print `words`. Returns its first result.
#[track_caller]
fn first_result(search: impl Into<quorate::check::Check>, flags: &[&str], code: u8, words: &str) -> Value {
    let folder = tempfile::tempdir().unwrap();
    let json = folder.path().join("results.json");
    let arguments = [&["check", "--deep", "--json", json.to_str().unwrap()], flags].concat();

    let (found, text) = run_in(folder.path(), vec![search.into()], &arguments);
    assert!(found == code && text.contains(words), "exit code {found}: {text}");

    let results = std::fs::read_to_string(json).unwrap_or_default();
    results.lines().next().map_or(Value::Null, |line| serde_json::from_str(line).unwrap())
}

#[test]
fn a_pass_is_bounded_and_names_its_bound() {
    let result = first_result(counter(invariant).deviations(1), &[], 0, "holds within 1 deviation");
    assert_eq!(result["verdict"], "bounded");
    assert_eq!(result["deviations"], 1);

    let outcome = quorate::test::check(counter(invariant).deviations(1));
    assert_eq!(outcome.caveats(), ["not tried: runs with more than 1 deviation"]);
}

#[test]
fn what_the_bound_leaves_open_is_undecided_even_if_the_search_may_be_cut() {
    let cases = [
        (counter(goal), "not reached within 1 deviation"),
        (counter(liveness), "cannot decide liveness"),
        (counter(invariant).violated("claim", None), "not refuted within 1 deviation"),
        (counter(invariant).limits(Limits { depth: Some(3), ..Limits::default() }), "cut at depth 3"),
    ];
    for (search, words) in cases {
        assert_eq!(
            first_result(search.deviations(1).may_be_cut("it is large"), &[], 3, words).get("deviations"),
            None
        );
    }

    first_result(counter(invariant).deviations(0), &[], 3, "no step of kind one was ever taken");
    first_result(counter(goal).deviations(2), &[], 0, "claim is reached");
}

#[test]
fn the_flag_sets_or_replaces_the_bound() {
    first_result(counter(invariant), &["--deviations", "1"], 0, "holds within 1 deviation");
    first_result(counter(invariant).deviations(1), &["--deviations", "2"], 1, "is violated in 6 steps");
    first_result(toy().violated("T-S1", 1), &["--deviations", "7"], 0, "refuted as expected in 7 steps");
    first_result(counter(invariant), &["--deviations", "256"], 2, "");
}

#[test]
#[should_panic(expected = "claim is not reached within 1 deviation")]
fn a_test_rejects_a_goal_beyond_the_bound() {
    quorate::test::within_deviations(Counter(goal), 1);
}

#[test]
#[should_panic(expected = "cannot decide liveness")]
fn a_test_rejects_a_liveness_claim() {
    quorate::test::within_deviations(Counter(liveness), 1);
}
