//! Tests that searches, random runs, traces and the explorer agree on a model's boundary (`within_boundary`)
//! and on its terminal states.

use crate::properties::graph::{self, failures, is_green, violated};
use crate::reachable::reachable;
use quorate::check::{Check, Context, Goal, Live, ProptestCheck, Sampling, Search};
use quorate::engine::{Induction, Options, inductive, search};
use quorate::judge::{Conclusion, Identity};
use quorate::trace::{CheckInfo, Form, Recorder, Trace};
use quorate::verdict::Run;
use quorate_spec::{Claims, Kind, Spec};
use serde::{Deserialize, Serialize};
use stateright::Model;
use std::sync::Arc;

/// A counter that starts at 0. `Hit` adds 2, and `Down` subtracts 2. Only the values -2 to 3 are within the
/// boundary.
#[derive(Clone)]
struct Hits;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Move {
    Hit,
    Down,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct At {
    x: i8,
    hits: u8,
}

impl Model for Hits {
    type State = At;
    type Action = Move;

    fn init_states(&self) -> Vec<At> {
        // The first initial state is outside the boundary.
        vec![At { x: 4, hits: 2 }, At { x: 0, hits: 0 }]
    }

    fn actions(&self, _: &At, actions: &mut Vec<Move>) {
        actions.extend([Move::Hit, Move::Down]);
    }

    fn next_state(&self, at: &At, action: Move) -> Option<At> {
        Some(match action {
            Move::Hit => At { x: at.x + 2, hits: at.hits + 1 },
            Move::Down => At { x: at.x - 2, hits: at.hits },
        })
    }

    fn within_boundary(&self, at: &At) -> bool {
        (-2..=3).contains(&at.x) && at.hits < 3
    }
}

impl Spec for Hits {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("hit"), Kind("down")]
    }

    fn kind(&self, action: &Move) -> Kind {
        Kind(if *action == Move::Hit { "hit" } else { "down" })
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("few", "there are fewer than two hits", |_, at| at.hits < 2);
    }
}

fn live() -> Live<Hits> {
    Live::new(Arc::new(Hits), Form::serde(), Identity::default())
}

fn run(moves: &[Move]) -> Run<Hits> {
    let mut run: Run<Hits> = Run { init: Hits.init_states().swap_remove(1), steps: Vec::new() };
    for action in moves {
        let next = Hits.next_state(run.last(), *action).unwrap();
        run.steps.push((*action, next));
    }
    run
}

fn trace(moves: &[Move]) -> Trace {
    let run = run(moves);
    let about = CheckInfo { property: "few".to_owned(), ..CheckInfo::default() };
    Recorder::new(&Hits, Form::serde()).trace(&run.init, &run.steps, about)
}

fn actions(trace: &Trace) -> Vec<String> {
    let harness = trace.harness.as_ref().unwrap();
    harness.steps.iter().skip(1).map(|step| step.action.clone()).collect()
}

#[test]
fn shrinking_does_not_leave_the_boundary() {
    use Move::{Down, Hit};
    let long = trace(&[Hit, Down, Down, Hit]);
    let short = live().minimise(&long, 0).unwrap();
    // Two consecutive hits would lead to 4.
    assert_eq!(actions(&short), ["Hit", "Down", "Hit"]);
    let report = search(&Hits, &Options::single());
    assert_eq!(report.findings[0].verdict.run().map(|run| run.len()), Some(3), "the search must agree");
    live().verify(&short).unwrap();
}

#[test]
fn a_trace_that_leaves_the_boundary_does_not_replay() {
    use Move::Hit;
    let problem = live().verify(&trace(&[Hit, Hit])).unwrap_err();
    assert_eq!(problem.at, "step 2", "{problem}");
    assert!(problem.what.contains("leaves the boundary"), "{problem}");
    assert_eq!(problem.replayed, 1);
}

#[test]
fn an_initial_state_outside_the_boundary_is_ignored() {
    assert_eq!(live().init_count(), 1);
    // An initial state's number is its index in the model's list, including states outside the boundary.
    let walk = live().walk(&["init~1".to_owned()]);
    assert_eq!(walk.followed, 1);
    let outside = live().walk(&["init".to_owned()]);
    assert_eq!(outside.followed, 0, "an initial state outside the boundary cannot be visited");
    let mut trace = trace(&[Move::Hit]);
    assert_eq!(trace.harness.as_ref().unwrap().steps[0].token, "init~1");
    live().verify(&trace).unwrap();
    trace.harness.as_mut().unwrap().steps[0].token = "init".to_owned();
    let problem = live().verify(&trace).unwrap_err();
    assert!(problem.what.contains("no initial state"), "{problem}");
    let all = live().graph(100);
    assert_eq!(all.nodes[0].token, "init~1");
    assert_eq!(all.nodes.len(), reachable(&Hits).len());
    let sampled = Sampling::new("p", "m", Hits, Form::serde()).seeds(0..20).steps(1);
    assert!(is_green(&graph::run(sampled)), "the violating initial state is outside the boundary");
    assert!(is_green(&graph::run(ProptestCheck::new("p", "m", Hits, Form::serde()).steps(1))));
    let found = live().find(&[], &Goal { properties: vec!["few".to_owned()], depth: 9 }, 1_000);
    assert_eq!(found.trace.map(|trace| trace.states.len()), Some(4));
}

#[test]
fn the_explorer_does_not_leave_the_boundary() {
    let tokens: Vec<String> =
        trace(&[Move::Hit, Move::Hit]).harness.unwrap().steps.into_iter().map(|step| step.token).collect();
    let walk = live().walk(&tokens);
    assert_eq!(walk.followed, 2, "the second hit leads outside");
    let offers = &walk.trace.harness.unwrap().alternatives[1];
    assert!(
        offers.iter().any(|offer| offer.outside && offer.token == tokens[2]),
        "the step must be marked: {offers:?}"
    );
}

#[test]
fn an_exported_test_does_not_leave_the_boundary() {
    let failure = |events: &[(&str, usize)]| {
        let panic = std::panic::catch_unwind(|| quorate::test::replay_or_search(&Hits, "few", 1, events));
        *panic.unwrap_err().downcast::<String>().unwrap()
    };
    let (hit, down) = (("Hit", 0), ("Down", 0));

    // Two hits in a row leave the boundary, so the failure is the longer run that a search finds.
    for events in [&[hit, hit][..], &[hit, down, hit]] {
        let message = failure(events);
        assert!(
            message.contains("is broken at step 3") || message.contains("is violated in 3 steps"),
            "{message}"
        );
    }
}

/// A model that counts up to `last`, with the boundary at 3. If `last` is beyond the boundary, no terminal
/// state is reachable.
#[derive(Clone)]
struct Inc {
    /// The highest count.
    last: u8,
}

impl Model for Inc {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, actions: &mut Vec<()>) {
        actions.push(());
    }

    fn next_state(&self, x: &u8, (): ()) -> Option<u8> {
        (*x < self.last).then_some(x + 1)
    }

    fn within_boundary(&self, x: &u8) -> bool {
        *x <= 3
    }
}

impl Spec for Inc {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("inc")]
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("inc")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("small", "x is small", |_, x| *x < 9);
        claims.at_end("ends", "the final count is 7", |_, x| *x == 7);
    }
}

/// Returns how often the claim `ends` was triggered in a search and in random runs, and its values along a
/// path in the explorer.
fn ends(model: &Inc) -> (u64, u64, String) {
    let report = search(model, &Options::single());
    let searched = report.findings.iter().find(|finding| finding.claim.id() == "ends").unwrap().triggers;
    let runs =
        Sampling::new("inc", "inc", model.clone(), Form::serde()).seeds(0..1).steps(9).property("ends");
    let result = graph::run(runs).results.remove(0);
    let sampled = result.triggers;
    assert_eq!(result.conclusion == Conclusion::Violated, sampled == 1);
    let live = Live::new(Arc::new(model.clone()), Form::serde(), Identity::default());
    let mut tokens = vec!["init".to_owned()];
    let mut walk = live.walk(&tokens);
    while let Some(offer) = walk.trace.harness.as_ref().unwrap().alternatives.last().unwrap().first() {
        tokens.push(offer.token.clone());
        walk = live.walk(&tokens);
        if walk.followed < tokens.len() {
            break;
        }
    }
    live.verify(&walk.trace).unwrap();
    let rows = walk.trace.harness.unwrap().properties;
    let row = rows.into_iter().find(|row| row.name == "ends").unwrap();
    let is_end = |node: &quorate::check::GraphNode| node.end;
    assert_eq!(live.graph(9).nodes.iter().any(is_end), sampled == 1);
    (searched, sampled, row.values)
}

fn proptest(last: u8) -> ProptestCheck<Inc> {
    ProptestCheck::new("inc", "inc", Inc { last }, Form::serde()).cases(5).steps(9)
}

#[test]
fn a_state_whose_successors_are_outside_the_boundary_is_not_terminal() {
    assert_eq!(ends(&Inc { last: 9 }), (0, 0, "....".to_owned()));
    assert!(violated(proptest(9)).is_empty());
    assert_eq!(ends(&Inc { last: 2 }), (1, 1, "..F".to_owned()));
    assert_eq!(violated(proptest(2)), ["ends"]);
}

#[test]
fn induction_starts_and_stays_within_the_boundary() {
    let kept = inductive(&Inc { last: 9 }, |_, x| *x != 4, |_, x| *x < 9, 0..9u8, 1);
    assert!(matches!(kept, Induction::Inductive { satisfying: 4, steps: 3, .. }), "{kept:?}");
}

/// A random-run check of `Inc { last }`, whose result is listed under `property`.
fn sampled(last: u8, property: &'static str) -> Check {
    let sampling =
        Sampling::new("inc", "inc", Inc { last }, Form::serde()).seeds(0..5).steps(9).property(property);
    Check::from(sampling)
}

/// The judgement of the check's only result.
fn judged(check: &Check) -> String {
    let outcome = check.run(&Context { traces: None, ..Context::default() }, "inc");
    let result = &outcome.results[0];
    format!("{:?} {}", result.judgement, result.sentence.clone().unwrap_or_default())
}

#[test]
fn a_claim_that_no_run_triggered_fails() {
    let open = judged(&sampled(9, "small"));
    assert!(open.contains("Unmet") && open.contains("ends is vacuous"), "{open}");
    assert!(
        judged(&sampled(2, "small")).contains("ends (the final count is 7) is broken"),
        "an end within the boundary violates `ends`"
    );
    let open = failures(&graph::run(proptest(9))).concat();
    assert!(open.contains("ends is vacuous"), "{open}");
}

#[test]
fn random_runs_for_an_unknown_property_id_are_an_error() {
    let unknown = judged(&sampled(7, "smal"));
    assert!(unknown.contains("the model has no property smal; it has small, ends"), "{unknown}");
}

#[test]
fn a_search_does_not_evaluate_at_end_claims_at_the_boundary() {
    let search = Search::new("inc", "inc", Inc { last: 9 }, Form::serde());
    let outcome = Check::from(search).run(&Context { traces: None, ..Context::default() }, "inc");
    let result = outcome.results.iter().find(|result| result.property == "ends").unwrap();
    assert!(format!("{:?}", result.judgement).contains("vacuous"), "{result:?}");
}

#[test]
#[should_panic(expected = "the model has no kind of action timers; it has ")]
fn declaring_an_unknown_action_kind_as_a_fault_panics() {
    let _ = Sampling::new("inc", "inc", Inc { last: 9 }, Form::serde()).faults(&["crash", "timers"]);
}

#[test]
fn a_waiver_of_an_unknown_name_fails_the_check() {
    let search = Search::new("inc", "inc", Inc { last: 9 }, Form::serde()).waive("synk", "misspelt");
    assert!(judged(&search.into()).contains("the check waives synk, but has nothing of that name; it has "));
}
