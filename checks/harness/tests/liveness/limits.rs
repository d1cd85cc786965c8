//! Liveness is never green if the search was cut, or cannot see every cycle, or its fairness makes no sense.

use crate::liveness::graph::{Graph, OUTSIDE};
use crate::liveness::philosophers::{Table, weakly_fair};
use crate::liveness::{panic_of, searched, words};
use quorate::check::{Check, Context};
use quorate::engine::{Limits, Options, Symmetry, search, search_symmetric};
use quorate::judge::{Judgement, Outcome};
use quorate::prelude::*;
use quorate::verdict::Verdict;

fn run(check: impl Into<Check>) -> Outcome {
    check.into().run(&Context { traces: None, threads: 1, ..Context::default() }, "liveness")
}

/// A counter that may climb forever, and may fall back from `falls_at` to 0. The goal is to stay above 3.
struct Climb {
    falls_at: u32,
}

impl Model for Climb {
    type State = u32;
    type Action = u32;

    fn init_states(&self) -> Vec<u32> {
        vec![0]
    }

    fn actions(&self, height: &u32, next: &mut Vec<u32>) {
        next.push(height + 1);
        next.extend((*height == self.falls_at).then_some(0));
    }

    fn next_state(&self, _: &u32, next: u32) -> Option<u32> {
        Some(next)
    }
}

impl Spec for Climb {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("move")]
    }

    fn kind(&self, _: &u32) -> Kind {
        Kind("move")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.eventually_always("high", "the counter stays above 3", |_, height| *height > 3);
    }

    fn fairness(&self) -> Vec<Fairness> {
        vec![if self.falls_at == 0 { Fairness::progress().per("node") } else { Fairness::progress() }]
    }
}

#[test]
fn a_cut_search_is_bounded_unless_it_has_seen_a_whole_lasso() {
    for limits in
        [Limits { depth: Some(9), ..Limits::default() }, Limits { states: Some(9), ..Limits::default() }]
    {
        let verdict =
            |falls_at| words(&search(&Climb { falls_at }, &Options { limits, ..Options::single() }));
        assert_eq!((verdict(5), verdict(500)), (vec!["violated"], vec!["bounded"]), "{limits:?}");
    }
}

#[test]
fn a_test_finds_a_lasso_in_an_endless_state_space() {
    let limits = Limits { states: Some(50_000), ..Limits::default() };
    let message = panic_of(|| quorate::test::complete_within(Climb { falls_at: 2 }, limits));
    assert!(message.contains("steps 1 to 3 repeat forever") && !message.contains("cut at"), "{message}");
}

#[test]
fn a_bound_that_disables_a_fair_step_is_named() {
    let report = searched(&Graph::of(&[(0, 1, 0), (0, OUTSIDE, 1)], 1));
    let Verdict::Bounded { limit, frontier: 1 } = &report.findings[0].verdict else { panic!("{report:?}") };
    assert_eq!(limit.to_string(), "a bound that disables a fair step of kind b");
}

#[test]
fn a_symmetric_search_is_bounded_and_a_check_turns_the_reduction_off() {
    let symmetry =
        || Symmetry { canonical: |_: &Table, held: &Vec<usize>| held.clone(), images: |_, _| Vec::new() };
    assert_eq!(words(&search_symmetric(&weakly_fair(3), &symmetry(), &Options::single())), ["bounded"; 2]);
    let search = Search::new("p", "m", weakly_fair(3), Form::debug()).symmetric(symmetry());
    let outcome = run(search.violated("first", None));
    assert!(outcome.results.iter().all(|result| result.judgement == Judgement::Met), "{:?}", outcome.results);
    assert!(
        outcome.lines().iter().any(|line| line.contains("symmetry reduction is off")),
        "{:?}",
        outcome.lines()
    );
}

#[test]
fn fairness_of_an_unknown_kind_or_of_a_missing_owner_is_an_error() {
    let misspelt = searched(&Table { fairness: vec![Fairness::weak("tkae")], ..weakly_fair(3) });
    let why = "fairness is assumed of the kind tkae, but the model has only take, put";
    assert!(misspelt.failures()[0].contains(why), "{:?}", misspelt.failures());
    let options = Options { limits: Limits { depth: Some(3), ..Limits::default() }, ..Options::single() };
    let ownerless = search(&Climb { falls_at: 0 }, &options).failures();
    assert!(ownerless.iter().any(|line| line.contains("`Spec::owner` returns `None`")), "{ownerless:?}");
}

#[test]
fn random_runs_that_never_end_do_not_pass_a_liveness_claim() {
    let outcome = run(Sampling::new("p", "m", weakly_fair(3), Form::debug()).seeds(0..3));
    let [result] = outcome.results.as_slice() else { panic!("{:?}", outcome.results) };
    assert_eq!(result.gaps, [quorate::judge::Gap::Untriggered("somebody".to_owned())]);
    assert!(matches!(result.judgement, Judgement::Unmet(_)), "{result:?}");
}

#[test]
fn a_claim_whose_goal_no_run_waits_for_is_vacuous() {
    let failures = searched(&Graph::of(&[(0, 1, 0), (1, 0, 1)], 0)).failures();
    assert!(
        failures[2]
            .starts_with("eventually is vacuous: it is never triggered: its goal already holds at the start"),
        "{failures:?}"
    );
    assert!(
        failures[3]
            .starts_with("leads-to is vacuous: it is never triggered: its premise never holds without"),
        "{failures:?}"
    );
}
