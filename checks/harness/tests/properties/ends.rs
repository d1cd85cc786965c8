//! `at_end` claims in refinements and in random runs.

use crate::properties::graph::{Graph, Same, failures, is_green, refinement, run, violated};
use quorate::engine::{Options, Symmetry, search, search_symmetric};
use quorate::judge::{Conclusion, Judgement};
use quorate::prelude::*;
use quorate::verdict::Limit;

const SPECIFIED: &[(u8, u8)] = &[(0, 1), (1, 9)];
const STOPS_EARLY: Graph = Graph { edges: &[(0, 1)], probe: None, number: 0 };
const DEAD_END: &[(u8, u8)] = &[(0, 9), (0, 1), (1, 2), (2, 3)];
const LIVELOCK: &[(u8, u8)] = &[(0, 9), (0, 1), (1, 2), (2, 1)];

fn runs(edges: &'static [(u8, u8)]) -> Sampling<Graph> {
    Sampling::new("p", "m", Graph::ending_in_nine(edges), Form::debug()).seeds(0..40)
}

fn proptest(edges: &'static [(u8, u8)]) -> ProptestCheck<Graph> {
    ProptestCheck::new("p", "m", Graph::ending_in_nine(edges), Form::debug()).cases(40)
}

#[test]
fn code_that_stops_early_violates_an_at_end_claim_of_its_specification() {
    let report = search(&refinement(STOPS_EARLY, Graph::ending_in_nine(SPECIFIED)), &Options::single());
    assert_eq!(report.failures(), ["probe is violated in 1 step"]);
}

#[test]
fn an_at_end_claim_that_the_mapping_excludes_has_no_verdict_and_is_named() {
    let specification = Graph::ending_in_nine(SPECIFIED);
    let model =
        || Refinement::new(STOPS_EARLY, Same { specification, unevaluated: vec![("probe", "no timers")] });
    let searched = run(Search::new("p", "m", model(), Form::debug()));
    let sampled = run(Sampling::new("p", "m", model(), Form::debug()).seeds(0..2));
    for outcome in [searched, sampled, run(LockstepTest::new("p", "m", model()))] {
        assert!(is_green(&outcome) && outcome.results.iter().all(|result| result.property != "probe"));
        let line = "not evaluated: probe of the specification (no timers)".to_owned();
        assert!(outcome.lines().contains(&line), "{:?}", outcome.lines());
    }
}

#[test]
fn a_claim_of_the_code_replaces_an_at_end_claim_with_its_id_and_the_result_says_so() {
    let code = Graph { number: 1, ..Graph::ending_in_nine(&[(0, 1)]) };
    let report = search(&refinement(code, Graph::ending_in_nine(SPECIFIED)), &Options::single());
    assert!(
        report.is_green()
            && report.outcome().lines().concat().contains("not evaluated: probe of the specification")
    );
}

#[test]
fn a_run_that_ends_with_its_last_allowed_step_is_evaluated() {
    let outcome = run(runs(DEAD_END).steps(3));
    let result = &outcome.results[0];
    assert_eq!(
        (&*result.property, &result.conclusion, result.trace_steps),
        ("probe", &Conclusion::Violated, Some(3))
    );
    assert_eq!(violated(proptest(DEAD_END).steps(3)), ["probe"]);
}

#[test]
fn runs_that_never_end_are_counted_and_leave_the_result_undecided() {
    let outcome = run(runs(LIVELOCK).steps(10));
    let result = &outcome.results[0];
    let Conclusion::Bounded { limit, frontier: cut } = &result.conclusion else { panic!("{result:?}") };
    assert!(*limit == Limit::Steps(10) && (1..40).contains(cut), "{result:?}");
    let reason = format!("the limit of 10 steps cut {cut} runs before an end, where probe must hold");
    assert_eq!(result.judgement, Judgement::Undecided(reason));

    let allowed = run(runs(LIVELOCK).steps(10).unfinished("it may spin"));
    assert!(is_green(&allowed) && allowed.caveats() == ["waived: ends (it may spin)"], "{allowed:?}");
}

/// Spins until it stops.
struct Spinner;

impl Model for Spinner {
    /// `None` once it has stopped.
    type State = Option<bool>;
    type Action = &'static str;

    fn init_states(&self) -> Vec<Option<bool>> {
        vec![Some(false)]
    }

    fn actions(&self, state: &Option<bool>, actions: &mut Vec<&'static str>) {
        if state.is_some() {
            actions.extend(["spin", "stop"]);
        }
    }

    fn next_state(&self, state: &Option<bool>, action: &'static str) -> Option<Option<bool>> {
        Some(state.filter(|_| action == "spin").map(|side| !side))
    }
}

impl Spec for Spinner {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("spin"), Kind("stop")]
    }

    fn kind(&self, action: &&'static str) -> Kind {
        Kind(action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.at_end("stopped", "it has stopped", |_, state| state.is_none());
    }
}

#[test]
fn a_run_need_not_end_if_its_seed_has_drawn_rare_kinds() {
    let sampled = run(Sampling::new("p", "m", Spinner, Form::debug()).steps(30));
    let is_cut = sampled.caveats().into_iter().any(|line| line.contains("which the step limit cut"));
    assert!(is_green(&sampled) && is_cut, "{sampled:?}");
    assert!(is_green(&run(ProptestCheck::new("p", "m", Spinner, Form::debug()).steps(30))));
}

#[test]
fn runs_that_need_not_end_must_still_trigger_the_claim() {
    let outcome = run(runs(&[(0, 1), (1, 0)]).steps(10).unfinished("it may spin"));
    assert!(failures(&outcome)[0].contains("probe is vacuous"), "{outcome:?}");
}

#[test]
fn proptest_fails_if_its_longest_runs_do_not_end() {
    let outcome = run(proptest(LIVELOCK).steps(10));
    assert!(!is_green(&outcome) && outcome.results[0].conclusion != Conclusion::Violated, "{outcome:?}");
    assert!(is_green(&run(proptest(&[(0, 9), (0, 1), (1, 2), (2, 9)]).steps(10))));
}

/// From 0 a run goes to 1 or 9. The only step from 1 is a fault that leaves the boundary.
struct Fenced;

impl Model for Fenced {
    type State = u8;
    type Action = u8;

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, state: &u8, actions: &mut Vec<u8>) {
        Graph::ending_in_nine(&[(0, 1), (0, 9), (1, 99)]).actions(state, actions);
    }

    fn next_state(&self, _: &u8, to: u8) -> Option<u8> {
        Some(to)
    }

    fn within_boundary(&self, state: &u8) -> bool {
        *state != 99
    }
}

impl Spec for Fenced {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("go")]
    }

    fn kind(&self, _: &u8) -> Kind {
        Kind("go")
    }

    fn is_fault(&self, to: &u8) -> bool {
        *to == 99
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.at_end("nine", "it ends in 9", |_, x| *x == 9);
    }
}

#[test]
fn a_state_whose_only_step_is_a_fault_beyond_the_boundary_is_an_end_in_random_runs_too() {
    assert_eq!(search(&Fenced, &Options::single()).failures(), ["nine is violated in 1 step"]);
    assert_eq!(violated(Sampling::new("p", "m", Fenced, Form::debug()).seeds(0..40).steps(5)), ["nine"]);
}

#[test]
fn a_state_with_only_a_self_loop_is_an_end_in_every_check() {
    const EDGES: &[(u8, u8)] = &[(0, 9), (0, 1), (1, 1)];
    let stuck = Graph::ending_in_nine(EDGES);

    let identity = Symmetry { canonical: |_: &Graph, state: &u8| *state, images: |_, state| vec![*state] };
    for report in
        [search(&stuck, &Options::single()), search_symmetric(&stuck, &identity, &Options::single())]
    {
        assert_eq!(report.failures(), ["probe is violated in 1 step"]);
    }

    let code = Graph { probe: None, ..stuck };
    for outcome in [
        run(Search::new("p", "m", stuck, Form::debug())),
        run(runs(EDGES).steps(10)),
        run(ProptestCheck::new("p", "m", stuck, Form::debug())),
        run(LockstepTest::new("p", "m", refinement(code, stuck))),
    ] {
        let is_violated = outcome.results.iter().any(|result| result.conclusion == Conclusion::Violated);
        assert!(is_violated && failures(&outcome).concat().contains("probe"), "{outcome:?}");
    }
}

#[test]
fn a_self_loop_beside_a_way_out_is_no_end() {
    quorate::test::complete(Graph::ending_in_nine(&[(0, 0), (0, 9), (9, 9)]));
}

#[test]
fn a_step_to_a_symmetric_state_is_no_self_loop() {
    let symmetry = Symmetry {
        canonical: |_: &Graph, state: &u8| if *state == 2 { 1 } else { *state },
        images: |_, state| vec![if matches!(state, 1 | 2) { 3 - state } else { *state }],
    };
    let report = search_symmetric(&Graph::ending_in_nine(LIVELOCK), &symmetry, &Options::single());
    assert!(report.is_green(), "{:?}", report.failures());
}
