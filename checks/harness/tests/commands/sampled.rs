//! Tests of random runs on the command line: selected seeds, and models that panic.

use super::toys::{run_checks, run_in};
use quorate::check::{Check, Sampling, Search};
use quorate::judge::Expect;
use quorate::trace::Form;
use quorate_spec::{Claims, Kind, Spec};
use stateright::Model;

/// Counts up by one or two, up to 40.
#[derive(Clone)]
struct Up {
    /// The claim about a number.
    claim: fn(u8) -> bool,
    /// The trigger of the claim.
    when: fn(u8) -> bool,
}

impl Model for Up {
    type State = u8;
    type Action = u8;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, n: &u8, actions: &mut Vec<u8>) {
        actions.extend((*n < 40).then_some([1, 2]).into_iter().flatten());
    }

    fn next_state(&self, n: &u8, by: u8) -> Option<u8> {
        Some(n + by)
    }
}

impl Spec for Up {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("up")]
    }

    fn kind(&self, _: &u8) -> Kind {
        Kind("up")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims
            .always("U-1", "the count is acceptable", |model, n| (model.claim)(*n))
            .when(|m, n| (m.when)(*n));
    }
}

fn sampled(scope: &str, claim: fn(u8) -> bool, when: fn(u8) -> bool, expect: Expect) -> Check {
    let sampling = Sampling::new("toy", "up", Up { claim, when }, Form::serde())
        .scope(scope, "")
        .seeds(0..10)
        .steps(50)
        .property("U-1")
        .exercised(&["up"]);
    if expect == Expect::Holds { sampling.into() } else { sampling.violated("U-1").into() }
}

fn sound(scope: &str) -> Check {
    sampled(scope, |_| true, |_| true, Expect::Holds)
}

fn searched() -> Check {
    let model = Up { claim: |_| true, when: |_| true };
    Search::new("toy", "searched", model, Form::serde()).scope("whole", "every count up to 40").into()
}

#[test]
fn the_seeds_flag_runs_only_random_checks_with_the_given_seeds() {
    let (code, text) = run_checks(vec![searched(), sound("one")], &["check", "--seeds", "700..703"]);
    assert_eq!(code, 0, "{text}");
    assert!(text.contains("no claim is violated in 3 runs (sampled)"), "{text}");
    assert!(text.contains("scope:  seeds 700..703, ") && !text.contains("0..10"), "{text}");
    assert!(!text.contains("searched"), "a search has no seeds: {text}");
    let (_, json) = json(vec![sound("one")], &["check", "--seeds", "700..703"]);
    assert_eq!(json[0]["bounds"]["seeds"], "700..703");
}

/// Runs a command, and returns its exit code and its JSON results.
fn json(checks: Vec<Check>, arguments: &[&str]) -> (u8, Vec<serde_json::Value>) {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("results.json");
    let mut all = arguments.to_vec();
    all.extend(["--json", file.to_str().unwrap()]);
    let (code, text) = run_in(folder.path(), checks, &all);
    let results = std::fs::read_to_string(&file).unwrap_or_else(|error| panic!("{error}: {text}"));
    (code, results.lines().map(|line| serde_json::from_str(line).unwrap()).collect())
}

#[test]
fn the_summary_suggests_an_unexpected_counterexample_before_an_expected_one() {
    let broken = |scope, expect| sampled(scope, |n| n != 7, |_| true, expect);
    let known = || broken("known", Expect::Violated { steps: None });
    let first = |checks| {
        let (_, text) = run_checks(checks, &["check"]);
        text.lines().find(|line| line.starts_with("Look at this one first")).expect(&text).to_owned()
    };
    assert!(first(vec![known(), sound("fine")]).contains("known"));
    assert!(first(vec![known(), broken("surprise", Expect::Holds)]).contains("surprise"));
}

#[test]
fn replay_prints_a_trace_written_by_a_test_without_replaying_it() {
    let model = Up { claim: |n| n != 7, when: |_| true };
    let message = quorate::foreign::caught(|| drop(quorate::test::complete(model))).unwrap_err();
    let (_, page) = message.split_once("open:   ").expect(&message);
    let file = format!("{}.itf.json", page.split_once(".html").expect(page).0);
    let (code, text) = run_checks(vec![searched()], &["replay", &file]);
    assert!(code == 0 && text.contains("✗ U-1") && text.contains("Printed but not replayed"), "{text}");
    assert_eq!(run_checks(vec![searched()], &["trace", "verify", &file]).0, 2, "verify needs the model");
}

#[test]
fn a_scope_is_selected_by_name() {
    let checks = || vec![sound("one"), sound("other"), searched()];
    let (code, text) = run_checks(checks(), &["check", "toy", "--scope", "other", "--seeds", "1..3"]);
    assert!(code == 0 && text.matches("no claim is violated in 2 runs").count() == 1, "{text}");
    let (code, text) = run_checks(checks(), &["check", "--scope", "whole"]);
    assert!(code == 0 && text.contains("searched") && !text.contains("random"), "{text}");
    assert_eq!(
        run_checks(checks(), &["check", "--scope", "whole", "--seeds", "1..3"]).0,
        2,
        "--seeds must be rejected for a scope without random runs"
    );
    assert_eq!(run_checks(checks(), &["check", "--scope", "none"]).0, 2);
}

#[test]
fn an_invalid_seed_range_is_a_usage_error() {
    for range in ["5", "5..", "..5", "5..5", "9..5", "a..b", "-3..5", "1..99999999999999999999", "1..=4", ""]
    {
        let (code, text) = run_checks(vec![sound("one")], &["check", "--seeds", range]);
        assert_eq!(code, 2, "{range:?}: {text}");
    }
}

#[test]
fn the_command_printed_for_a_violation_reproduces_it() {
    let odd = || vec![sampled("one", |n| n != 7, |_| true, Expect::Holds)];
    let (code, text) = run_checks(odd(), &["check"]);
    assert_eq!(code, 1, "{text}");
    let again = text
        .lines()
        .find_map(|line| line.trim().strip_prefix("reproduce: toys "))
        .expect("expected the command to be printed");
    let again: Vec<&str> = again.split(' ').collect();
    let (code, once) = run_checks(odd(), &again);
    assert_eq!(code, 1, "{once}");
    let found = |text: &str| text.lines().find(|line| line.contains(", shortened from ")).unwrap().to_owned();
    assert_eq!(found(&once), found(&text), "the same run");
    // The command is also printed when many results are summarized.
    let many = (0..30).map(|n| sound(&format!("sound-{n}"))).chain(odd()).collect();
    let (code, text) = run_checks(many, &["check"]);
    assert!(code == 1 && text.matches("reproduce: toys ").count() == 1, "{text}");
}

#[test]
fn a_check_is_undecided_if_user_chosen_seeds_never_trigger_its_claim() {
    let never = || vec![sampled("one", |_| true, |n| n > 50, Expect::Holds)];
    let (code, text) = run_checks(never(), &["check"]);
    assert!(code == 1 && text.contains("U-1 is vacuous"), "{text}");
    let (code, text) = run_checks(never(), &["check", "--seeds", "1..3"]);
    assert_eq!(code, 3, "{text}");
    assert!(text.contains("U-1 is vacuous") && !text.contains("holds"), "{text}");
    let planted = vec![sampled("one", |_| true, |_| true, Expect::Violated { steps: None })];
    let (code, text) = run_checks(planted, &["check", "--seeds", "1..3"]);
    assert!(code == 3 && text.contains("none of these runs refutes U-1"), "{text}");
}

#[test]
fn a_panic_in_one_check_does_not_end_the_others() {
    let panics = |n: u8| if n < 7 { true } else { panic!("{n} is too much") };
    let checks = || vec![sampled("one", panics, |_| true, Expect::Holds), searched()];
    let (code, results) = json(checks(), &["check"]);
    assert_eq!(code, 1);
    let reported: Vec<_> =
        results.iter().map(|result| (result["model"].clone(), result["property"].clone())).collect();
    let wanted = [("up", "no-panic"), ("searched", "U-1"), ("searched", "coverage")];
    let wanted: Vec<_> =
        wanted.iter().map(|(model, property)| ((*model).into(), (*property).into())).collect();
    assert_eq!(reported, wanted, "the JSON is complete");
    let (_, text) = run_checks(checks(), &["check"]);
    assert!(text.contains("the checked code panics"), "{text}");
    assert!(text.contains("seed 0, ") && text.contains("is too much"), "{text}");
    assert!(text.contains("toy searched") && text.contains("holds (complete)"), "{text}");
}

#[test]
fn trace_commands_succeed_on_the_trace_of_a_panic() {
    let folder = tempfile::tempdir().unwrap();
    let panics = |n: u8| if n < 7 { true } else { panic!("{n} is too much") };
    let checks = || vec![sampled("one", panics, |_| true, Expect::Holds)];
    run_in(folder.path(), checks(), &["check"]);
    let file = folder.path().join("traces/toy-up-random-no-panic.itf.json");
    let file = file.to_str().unwrap();
    assert_eq!(run_checks(checks(), &["trace", "verify", file]).0, 0);
    let (code, text) = run_checks(checks(), &["replay", file]);
    assert!(code == 0 && text.contains("is too much"), "{text}");
    let output = folder.path().join("short.itf.json");
    let output = output.to_str().unwrap();
    assert_eq!(run_checks(checks(), &["trace", "minimise", file, "-o", output]).0, 0);
    assert_eq!(run_checks(checks(), &["trace", "verify", output]).0, 0);
}
