//! Tests of exhaustive searches on the command line: their output and their exit codes.

use super::toys::{run_checks, run_in, sound, toy};
use quorate::check::{Check, Search, Untraced};
use quorate::engine::Limits;
use quorate::trace::Form;
use quorate_harness_tests::Toy;
use quorate_spec::Remarks;
use quorate_spec::{Claims, Kind, Spec};
use stateright::Model;

#[test]
fn check_exits_0_if_every_result_is_as_expected() {
    let (code, text) = run_checks(vec![toy().violated("T-S1", 7).into(), sound().into()], &["check"]);
    assert_eq!(code, 0, "{text}");
    assert!(text.contains("T-S1 is refuted as expected in 7 steps"), "{text}");

    assert!(text.contains("toy-toy-T-S1.itf.json"), "{text}");
    assert!(text.contains("Everything came out as expected."), "{text}");
}

#[test]
fn list_finds_a_property_by_description_and_prints_its_definition_and_a_planted_defect() {
    let checks =
        || vec![sound().into(), toy().scope("lossy", "").planted("forgets").violated("T-S1", 7).into()];
    let sentence = "at most one live client holds the lock";
    let (code, text) = run_checks(checks(), &["list", "--property", sentence]);
    assert_eq!(code, 0, "{text}");
    assert!(
        text.contains(
            "The closest is T-S1, which lacks \"live\":\nT-S1  at most one client holds the lock\n"
        ),
        "{text}"
    );
    assert!(text.contains("defined in checks/harness/tests/src/lib.rs:"), "{text}");
    assert!(text.contains("see a planted defect violate it: `toys check toy --scope lossy`"), "{text}");
    let (code, text) = run_checks(checks(), &["list", "--property", "nothing alike"]);
    assert_eq!(code, 2, "{text}");
}

#[test]
fn an_unexpected_violation_exits_1() {
    let (code, text) = run_checks(vec![toy().into()], &["check"]);
    assert_eq!(code, 1, "{text}");
    assert!(
        text.contains("✗ toy toy two: T-S1 (at most one client holds the lock) is violated in 7 steps"),
        "{text}"
    );
    assert!(text.contains("Not everything came out as expected:\n  toy toy T-S1 (two): violated"), "{text}");
}

#[test]
fn check_exits_1_if_an_expected_counterexample_is_missing_or_too_long() {
    let (code, text) = run_checks(vec![sound().violated("T-S1", None).into()], &["check"]);
    assert_eq!(code, 1, "{text}");
    assert!(text.contains("a refutation of T-S1 was expected, and none was found"), "{text}");
    let (code, text) = run_checks(vec![toy().violated("T-S1", 6).into()], &["check"]);
    assert_eq!(code, 1, "{text}");
    assert!(text.contains("expected a shortest run of 6 steps, found one of 7"), "{text}");
}

#[test]
fn a_search_that_hits_a_limit_exits_3_and_is_not_reported_as_holding() {
    let cut = || sound().limits(Limits { states: Some(3), ..Limits::default() });
    let (code, text) = run_checks(vec![cut().into()], &["check"]);
    assert_eq!(code, 3, "{text}");
    assert!(text.contains("cut at ") && !text.contains("holds"), "{text}");
    assert!(text.contains("Some checks are undecided"), "{text}");
}

#[test]
fn a_command_stays_within_its_memory_limit() {
    use quorate::judge::Expect;
    let endless = || {
        let counter = Search::new("toy", "endless", Endless, Form::debug()).scope("all", "unbounded");
        Check::from(counter.expect("any", Expect::Holds))
    };
    let (code, text) = run_checks(vec![endless()], &["check", "--memory", "1"]);
    assert_eq!(code, 3, "{text}");
    assert!(text.contains("cut at 834.47 MiB of memory in this process"), "{text}");
    let (code, text) = run_checks(vec![endless()], &["check", "--memory", "0.1"]);
    assert!(code == 3 && text.contains("cut at 83.45 MiB"), "{text}");
    for wrong in ["0", "NaN", "inf", "much"] {
        let (code, text) = run_checks(vec![endless()], &["check", "--memory", wrong]);
        assert_eq!(code, 2, "{text}");
    }
}

/// A model with infinitely many large states. They fill a gigabyte before a level is large enough to be rebuilt instead of stored.
struct Endless;

impl Model for Endless {
    type State = Vec<u64>;
    type Action = u64;

    fn init_states(&self) -> Vec<Vec<u64>> {
        vec![vec![1; 5_000]]
    }

    fn actions(&self, _: &Vec<u64>, actions: &mut Vec<u64>) {
        actions.extend([0, 1]);
    }

    fn next_state(&self, state: &Vec<u64>, bit: u64) -> Option<Vec<u64>> {
        let mut next = state.clone();
        next[0] = 2 * next[0] + bit;
        Some(next)
    }
}

impl Spec for Endless {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("double")]
    }

    fn kind(&self, _: &u64) -> Kind {
        Kind("double")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("any", "always true", |_, _| true);
    }
}

#[test]
fn a_deep_tier_check_needs_the_deep_flag_and_may_declare_that_it_is_cut() {
    let cut = || sound().limits(Limits { states: Some(3), ..Limits::default() }).only(&["T-S1"]).deep();
    let cut = || cut().may_be_cut("it is too large");
    let (code, text) = run_checks(vec![cut().into(), toy().violated("T-S1", 7).into()], &["check"]);
    assert_eq!(code, 0, "{text}");
    assert!(
        text.contains("Not run:\n  1 check of the deep tier: `toys check --deep`") && !text.contains("sound"),
        "{text}"
    );
    let (code, text) = run_checks(vec![cut().into()], &["check", "--deep"]);
    assert_eq!(code, 0, "{text}");
    assert!(
        text.contains("T-S1 holds within 3 states (bounded)") && text.contains("nothing is known beyond"),
        "{text}"
    );
    assert!(text.contains("not evaluated: the states beyond 3 states (it is too large)"), "{text}");
    let (code, _) = run_checks(vec![cut().into()], &["check"]);
    assert_eq!(code, 2, "nothing is selected");
}

#[test]
fn a_violation_is_reported_even_if_the_claim_is_not_selected() {
    let (code, text) = run_checks(vec![toy().only(&["T-R1"]).into()], &["check"]);
    assert_eq!(code, 1, "{text}");
    assert!(text.contains("T-S1") && text.contains("is violated in 7 steps"), "{text}");
    let (code, text) = run_checks(vec![sound().only(&["T-R1"]).into()], &["check", "-v"]);
    assert_eq!(code, 0, "{text}");
    assert!(!text.contains("T-S1"), "{text}");
}

/// A counter with configurable claims and kinds.
struct Counter {
    inits: Vec<u8>,
    kinds: &'static [&'static str],
    claims: fn(&mut Claims<Counter>),
}

impl Model for Counter {
    type State = u8;
    type Action = u8;

    fn init_states(&self) -> Vec<u8> {
        self.inits.clone()
    }

    fn actions(&self, state: &u8, actions: &mut Vec<u8>) {
        actions.extend((*state < 5).then_some(1));
    }

    fn next_state(&self, state: &u8, by: u8) -> Option<u8> {
        Some(state + by)
    }
}

impl Spec for Counter {
    fn kinds(&self) -> Vec<Kind> {
        self.kinds.iter().copied().map(Kind).collect()
    }

    fn kind(&self, _: &u8) -> Kind {
        Kind("count")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        (self.claims)(claims);
    }
}

fn small(claims: &mut Claims<Counter>) {
    claims.always("C-1", "small", |_, state| *state < 6);
}

fn counter(counter: Counter) -> Check {
    Search::new("toy", "counter", counter, Form::serde()).scope("five", "counts to five").into()
}

#[track_caller]
fn fails(model: Counter, message: &str) {
    let (code, text) = run_checks(vec![counter(model)], &["check"]);
    assert_eq!(code, 1, "{text}");
    assert!(text.contains(message), "{text}");
}

#[test]
fn a_model_without_initial_states_fails() {
    fails(Counter { inits: vec![], kinds: &["count"], claims: small }, "the model has no initial state");
}

#[test]
fn an_undetected_planted_defect_fails_the_check_unless_it_is_declared_to_survive() {
    let model = || Counter { inits: vec![0], kinds: &["count"], claims: small };
    let planted = || Search::new("toy", "counter", model(), Form::serde()).planted("none");
    let (code, text) = run_checks(vec![planted().into()], &["check"]);
    assert!(code == 1 && text.contains("no violation is expected"), "{text}");
    assert_eq!(run_checks(vec![planted().waive("planted", "it is harmless").into()], &["check"]).0, 0);
}

#[test]
#[should_panic(expected = "has no property C-2; it has C-1")]
fn selecting_an_unknown_claim_panics() {
    let model = Counter { inits: vec![0], kinds: &["count"], claims: small };
    let _ = Search::new("toy", "counter", model, Form::serde()).only(&["C-1", "C-2"]);
}

#[test]
fn a_missing_expected_violation_fails_the_check_even_if_its_claim_is_not_selected() {
    let both = |claims: &mut Claims<Counter>| small(claims.always("C-2", "anything", |_, _| true));
    let model = Counter { inits: vec![0], kinds: &["count"], claims: both };
    let search = Search::new("toy", "counter", model, Form::serde()).violated("C-2", None).only(&["C-1"]);
    let (code, text) = run_checks(vec![search.into()], &["check"]);
    assert!(code == 1 && text.contains("a refutation of C-2 was expected"), "{text}");
}

#[test]
fn an_untriggered_claim_fails() {
    let never = |claims: &mut Claims<Counter>| {
        claims.always("C-1", "small", |_, _| true).when(|_, n| *n > 9);
    };
    fails(
        Counter { inits: vec![0], kinds: &["count"], claims: never },
        "C-1 is vacuous: it is never triggered",
    );
}

#[test]
fn a_kind_of_action_that_is_never_taken_fails_unless_waived() {
    fails(
        Counter { inits: vec![0], kinds: &["count", "reset"], claims: small },
        "no step of kind reset was ever taken",
    );
    fails(
        Counter { inits: vec![0], kinds: &["reset"], claims: small },
        "no step of kind reset was ever taken",
    );
    let waived = Counter { inits: vec![0], kinds: &["count", "reset"], claims: small };
    let search = Search::new("toy", "counter", waived, Form::serde()).waive("reset", "not resettable yet");
    let (code, text) = run_checks(vec![search.into()], &["check"]);
    assert_eq!(code, 0, "{text}");
    assert!(text.contains("waived: reset (not resettable yet)"), "{text}");
}

#[test]
fn a_model_without_claims_fails() {
    fails(Counter { inits: vec![0], kinds: &["count"], claims: |_| () }, "the model has no claims");
}

#[test]
fn a_panic_in_a_model_is_reported_as_a_violation_with_a_counterexample() {
    let panics = |claims: &mut Claims<Counter>| {
        claims.always("C-1", "small", |_, n| if *n < 3 { true } else { panic!("{n} is too much") });
    };
    let model = Counter { inits: vec![0], kinds: &["count"], claims: panics };
    let folder = tempfile::tempdir().unwrap();
    let (code, text) = run_in(folder.path(), vec![counter(model)], &["check"]);
    assert_eq!(code, 1, "{text}");
    assert!(text.contains("no-panic (five): violated"), "{text}");
    assert!(text.contains("the checked code panics after 3 steps: 3 is too much"), "{text}");
    assert!(text.contains("C-1 (five): the model panicked"), "{text}");
    assert!(folder.path().join("traces/toy-counter-no-panic.itf.json").exists());
}

#[test]
fn a_counterexample_file_is_deleted_once_its_check_passes() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("traces/toy-toy-T-S1.itf.json");
    run_in(folder.path(), vec![toy().into()], &["check"]);
    assert!(file.exists());
    let fixed = Search::new("toy", "toy", Toy { durable: true }, Form::serde()).scope("two", "");
    run_in(folder.path(), vec![fixed.into()], &["check"]);
    assert!(!file.exists());
}

#[test]
fn an_empty_registry_is_an_error() {
    assert_eq!(run_checks(vec![], &["check"]).0, 2);
}

/// A model that only has something to remark.
struct Remarking(Remarks);

impl Model for Remarking {
    type State = bool;
    type Action = ();

    fn init_states(&self) -> Vec<bool> {
        vec![false]
    }

    fn actions(&self, _: &bool, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, _: &bool, (): ()) -> Option<bool> {
        Some(true)
    }
}

impl Spec for Remarking {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("go")]
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("go")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("true", "anything goes", |_, _| true);
    }

    fn after_search(&self, _: bool) -> Remarks {
        self.0.clone()
    }
}

#[test]
fn remarks_of_a_model_are_printed_and_can_fail_its_check() {
    let check = |remarks| vec![Search::new("toy", "remarking", Remarking(remarks), Form::serde()).into()];

    let counted = || Remarks { statistics: vec!["4 of 5 actions hit".to_owned()], ..Remarks::default() };
    let (code, text) = run_checks(check(counted()), &["check"]);
    assert!(code == 0 && !text.contains("4 of 5"), "{text}");
    let (code, text) = run_checks(check(counted()), &["check", "-v"]);
    assert!(code == 0 && text.contains("      4 of 5 actions hit"), "{text}");

    let failed = Remarks { failures: vec!["accept is misused".to_owned()], ..Remarks::default() };
    let (code, text) = run_checks(check(failed), &["check"]);
    assert!(code == 1 && text.contains("accept is misused"), "{text}");
}

#[test]
fn the_defects_table_shows_whether_each_defect_was_caught_survived_as_expected_or_was_missed() {
    let checks = || -> Vec<Check> {
        vec![
            toy().planted("D01").scope("d01-two", "writes are lost").violated("T-S1", 7).into(),
            sound().planted("D01").scope("d01-durable", "writes are lost").into(),
            sound().planted("D02").scope("d02", "nothing at all").violated("T-S1", None).into(),
            sound().into(),
        ]
    };
    let folder = tempfile::tempdir().unwrap();
    let (code, text) = run_in(folder.path(), checks(), &["defects"]);
    assert_eq!(code, 1, "a defect that was missed: {text}");
    let line = |id: &str| text.lines().find(|line| line.starts_with(id)).unwrap_or_default().to_owned();
    assert_eq!(line("D01"), "D01  T-S1 in 7  escapes  writes are lost", "{text}");
    assert_eq!(line("D02"), "D02  ·          missed   nothing at all", "{text}");

    let file = folder.path().join("defects.json");
    let written: serde_json::Value = serde_json::from_str(&std::fs::read_to_string(&file).unwrap()).unwrap();
    let caught = &written["defects"][0]["found"]["toy"][0];
    assert_eq!((&caught["verdict"], &caught["steps"]), (&"caught".into(), &7.into()));
    assert_eq!(caught["properties"][0], "T-S1", "the property of the shortest run comes first");
    assert!(folder.path().join("traces").join(caught["file"].as_str().unwrap()).is_file());

    std::fs::remove_file(&file).unwrap();
    run_in(folder.path(), checks(), &["check"]);
    assert!(file.is_file(), "an unfiltered `check` must write the table too");
}

#[test]
fn a_failure_without_a_trace_is_listed_in_a_file_until_it_is_fixed() {
    let never: fn(&mut Claims<Counter>) = |claims| {
        claims.always("C-1", "small", |_, _| true).when(|_, n| *n > 9);
        claims.always("C-2", "whole", |_, _| true);
    };
    let check =
        |claims: fn(&mut Claims<Counter>)| counter(Counter { inits: vec![0], kinds: &["count"], claims });
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("traces/toy-counter.untraced.json");
    run_in(folder.path(), vec![check(never)], &["check"]);
    let listed = Untraced::load(&file).unwrap();
    let [failure] = listed.as_slice() else { panic!("{listed:?}") };
    assert_eq!((failure.property.as_str(), failure.cut), ("C-1", false));
    assert_eq!(failure.reason, "C-1 is vacuous: it is never triggered");
    run_in(folder.path(), vec![check(never)], &["check", "--property", "C-2"]);
    assert_eq!(Untraced::load(&file).unwrap(), listed, "an unselected property must keep its entry");
    run_in(folder.path(), vec![check(small)], &["check"]);
    assert!(!file.exists());
}
