//! Code that panics is reported by its check, wherever it panics.

use crate::properties::graph::{panic_of, untraced};
use quorate::check::{Check, Context, Inductive, Property, ProptestCheck, Sampling, Search};
use quorate::foreign::{Foreign, Replayed, sample_projection};
use quorate::judge::{Conclusion, Expect, Identity, Judgement, Outcome, PropertyResult};
use quorate::trace::{Form, Trace};
use quorate_spec::{Claims, Diagram, Kind, Remarks, Spec};
use serde::{Deserialize, Serialize, Serializer};
use stateright::Model;
use std::fmt;

/// The point at which the model panics.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum At {
    Init,
    Actions,
    Next,
    Boundary,
    Claim,
    StepClaim,
    EndClaim,
    Kind,
    Debugging,
    Serializing,
    Drawing,
    ListingClaims,
    Remarking,
    Nowhere,
}

#[derive(Clone, PartialEq, Eq, Hash)]
struct Count {
    n: u8,
    shy: Option<At>,
}

impl fmt::Debug for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Count({})", self.n)
    }
}

impl Serialize for Count {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        assert_ne!(self.shy, Some(At::Serializing), "not to be serialized");
        serializer.serialize_u8(self.n)
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct Up {
    by: u8,
    shy: bool,
}

impl fmt::Debug for Up {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        assert!(!self.shy, "not to be debugged");
        write!(f, "Up({})", self.by)
    }
}

#[derive(Clone)]
struct Touchy(At);

impl Touchy {
    fn at(&self, place: At, n: u8) {
        assert!(self.0 != place || n < 3, "{place:?} at {n}");
    }
}

impl Model for Touchy {
    type State = Count;
    type Action = Up;

    fn init_states(&self) -> Vec<Count> {
        assert_ne!(self.0, At::Init, "no beginning");
        vec![Count { n: 0, shy: Some(self.0) }]
    }

    fn actions(&self, count: &Count, actions: &mut Vec<Up>) {
        self.at(At::Actions, count.n);
        let shy = self.0 == At::Debugging;
        actions.extend((1..3).filter(|by| count.n + by < 6).map(|by| Up { by, shy }));
    }

    fn next_state(&self, count: &Count, up: Up) -> Option<Count> {
        self.at(At::Next, count.n);
        Some(Count { n: count.n + up.by, ..count.clone() })
    }

    fn within_boundary(&self, count: &Count) -> bool {
        self.at(At::Boundary, count.n);
        true
    }
}

fn small(model: &Touchy, count: &Count) -> bool {
    model.at(At::Claim, count.n);
    // The claim is violated on purpose, so that the check writes a trace and reaches the panic there.
    count.n < 5 || !matches!(model.0, At::Debugging | At::Serializing | At::Drawing)
}

impl Spec for Touchy {
    fn after_search(&self, _: bool) -> Remarks {
        self.after_runs()
    }

    fn after_runs(&self) -> Remarks {
        assert!(self.0 != At::Remarking, "nothing to say");
        Remarks::default()
    }

    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("up")]
    }

    fn kind(&self, up: &Up) -> Kind {
        self.at(At::Kind, up.by + 1);
        Kind("up")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        assert_ne!(self.0, At::ListingClaims, "no claims");
        claims.always("small", "the count is small", small);
        claims.always_step("up", "the count increases", |model, _, _, after| {
            model.at(At::StepClaim, after.n);
            true
        });
        claims.at_end("end", "the run ends", |model, count| {
            model.at(At::EndClaim, count.n);
            true
        });
    }

    fn picture(&self, _: &Count, up: &Up, _: &Count) -> Diagram {
        assert_ne!(self.0, At::Drawing, "not to be drawn");
        Diagram { label: format!("up by {}", up.by), kind: "up".to_owned(), ..Diagram::default() }
    }
}

const EVERYWHERE: [At; 12] = [
    At::Init,
    At::Actions,
    At::Next,
    At::Boundary,
    At::Claim,
    At::StepClaim,
    At::EndClaim,
    At::Kind,
    At::Debugging,
    At::Serializing,
    At::Drawing,
    At::ListingClaims,
];

fn sampling(at: At) -> Check {
    let sampling =
        Sampling::new("toy", "touchy", Touchy(at), Form::serde()).seeds(40..60).steps(9).property("small");
    Check::from(sampling.scope("all", ""))
}

/// Runs a check, and verifies every trace that it writes.
pub(crate) fn run(check: &Check, name: &str) -> Outcome {
    let folder = tempfile::tempdir().unwrap();
    let context = Context { traces: Some(folder.path().to_owned()), threads: 1, ..Context::default() };
    let outcome = check.run(&context, name);
    for result in &outcome.results {
        if let Some(file) = &result.trace {
            let trace = Trace::load(file).unwrap();
            check.live().unwrap().verify(&trace).unwrap_or_else(|problem| panic!("{name}: {problem}"));
        }
    }
    outcome
}

pub(crate) fn no_panic<'o>(outcome: &'o Outcome, name: &str) -> &'o PropertyResult {
    let result = outcome.results.iter().find(|result| result.property == "no-panic");
    let result = result.unwrap_or_else(|| panic!("{name}: {:?}", outcome.results));
    assert_eq!(result.conclusion, Conclusion::Violated, "{name}");
    assert!(matches!(result.judgement, Judgement::Unmet(_)), "{name}");
    result
}

#[test]
fn a_panic_during_a_step_names_the_action() {
    for (at, has_one) in [(At::Next, true), (At::StepClaim, true), (At::Claim, false), (At::EndClaim, false)]
    {
        for check in [sampling(at), Search::new("toy", "touchy", Touchy(at), Form::serde()).into()] {
            let outcome = run(&check, "named");
            let sentence = no_panic(&outcome, "named").sentence.as_deref().unwrap();
            assert_eq!(sentence.contains(", in Up("), has_one, "{at:?}: {sentence}");
        }
    }
}

#[test]
fn random_runs_report_a_panic_in_any_method_of_the_model() {
    let sound = run(&sampling(At::Nowhere), "nowhere");
    assert!(sound.results.iter().all(|result| result.judgement == Judgement::Met), "{:?}", sound.results);
    for at in EVERYWHERE {
        let name = format!("{at:?}");
        let outcome = run(&sampling(at), &name);
        assert_eq!(outcome.exit_code(), 1, "{name}");
        let result = no_panic(&outcome, &name);
        let sentence = result.sentence.as_deref().unwrap();
        match at {
            At::Init | At::ListingClaims | At::Debugging | At::Serializing | At::Drawing => {
                assert!(sentence.contains("no ") || sentence.contains("not to be"), "{name}: {sentence}");
            }
            _ => {
                assert!(outcome.case[0].starts_with("seed "), "{name}: {outcome:?}");
                assert!(sentence.contains(&format!("{name} at ")), "{name}: {sentence}");
                assert!(result.trace_steps <= Some(3), "the run must be shortened: {sentence}");
                assert!(result.trace.is_some(), "{name}: {sentence}");
            }
        }
    }
}

#[test]
fn a_search_reports_a_panic_in_any_method_of_the_model() {
    for at in EVERYWHERE {
        let name = format!("{at:?}");
        let search = Search::new("toy", "touchy", Touchy(at), Form::serde());
        let outcome = run(&Check::from(search), &name);
        no_panic(&outcome, &name);
    }
}

#[test]
fn a_panic_in_the_remarks_of_a_model_fails_the_check() {
    let search = Search::new("toy", "touchy", Touchy(At::Remarking), Form::serde());
    let outcome = run(&Check::from(search), "after");
    let unmet =
        |result: &PropertyResult| format!("{:?}", result.sentence).contains("panicked: nothing to say");
    assert!(outcome.results.iter().any(unmet), "{:?}", outcome.results);
    let sampling = Sampling::new("toy", "touchy", Touchy(At::Remarking), Form::serde())
        .seeds(0..9)
        .steps(9)
        .property("small");
    let outcome = run(&Check::from(sampling.scope("after", "")), "after");
    let sentence = outcome.failures().concat();
    assert!(sentence.contains("panicked: nothing to say"), "{sentence}");
    assert_ne!(outcome.results[0].judgement, Judgement::Met);
}

#[test]
fn a_panic_in_an_inductive_invariant_check_is_reported_as_a_failure() {
    let small = |_: &Touchy, count: &Count| count.n < 9;
    let inductive = Inductive::new("toy", "touchy", Touchy(At::Next), small, || {
        Box::new((0..5).map(|n| Count { n, shy: None }))
    });
    let outcome = run(&inductive.typed(small).into(), "induction");
    let sentence = no_panic(&outcome, "induction").sentence.clone().unwrap();
    assert!(sentence.contains("in enumerated state 3: Next at 3"), "{sentence}");
}

#[test]
fn a_panic_in_a_custom_check_is_reported_as_a_failure() {
    let listed =
        Property { id: "own".to_owned(), text: "a custom property".to_owned(), expect: Expect::Holds };
    let check =
        Check::custom(Identity::new("toy", "custom", "touchy"), vec![listed], |_, _| panic!("not made"));
    let outcome = run(&check, "own");

    assert!(no_panic(&outcome, "own").sentence.as_deref().unwrap().contains("not made"));
    assert_ne!(outcome.results[0].judgement, Judgement::Met);
}

#[test]
fn random_runs_and_proptest_report_the_seed_of_a_panic() {
    let context = Context { seeds: Some(7..9), ..untraced() };
    let sampled = sampling(At::Next).run(&context, "seed");
    let sentence = no_panic(&sampled, "seed").sentence.as_deref().unwrap();
    assert!(sampled.case[0].starts_with("seed 7, ") && sentence.contains("Next at "), "{sentence}");

    let proptest = || ProptestCheck::new("toy", "touchy", Touchy(At::Next), Form::serde()).cases(20).steps(9);
    let tried = Check::from(proptest()).run(&context, "seed");
    assert_eq!(no_panic(&tried, "seed").bounds["seed"], 7);

    let tried = panic_of(|| quorate::test::check(proptest()));
    assert!(tried.contains("Next at "), "{tried}");
    assert!(tried.contains("1  up by "), "the run is printed: {tried}");
    assert!(tried.contains(&format!("panics at {}:", file!())), "{tried}");
}

/// A foreign system that panics at its third tick.
struct Bomb;

impl Foreign for Bomb {
    type Live = u8;
    type Event = ();
    type Projection = u8;

    fn start(&self) -> u8 {
        0
    }
    fn events(&self, _: &u8) -> Vec<()> {
        vec![()]
    }
    fn apply(&self, live: &mut u8, (): &()) {
        assert!(*live < 2, "it went off");
        *live += 1;
    }
    fn project(&self, live: &u8) -> u8 {
        *live
    }
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("tick")]
    }
    fn kind(&self, (): &()) -> Kind {
        Kind("tick")
    }
    fn claims(&self, claims: &mut Claims<Replayed<Self>>) {
        claims.always("quiet", "there are fewer than 9 ticks", |_, past| *past.projection() < 9);
    }
}

#[test]
fn a_panic_of_a_foreign_system_is_reported_with_the_events_before_it() {
    let sample = sample_projection(&Bomb, 1, 5, 9);
    assert!(!sample.is_green());
    assert_eq!(sample.panicked, Some((vec![(), (), ()], "it went off".to_owned())));

    let runs = Sampling::new("toy", "bomb", Replayed::new(Bomb), Form::debug()).seeds(3..4).steps(9);
    let outcome = Check::from(runs).run(&untraced(), "bomb");
    let result = no_panic(&outcome, "bomb");
    assert_eq!(result.trace_steps, Some(2));
    assert!(result.sentence.as_ref().is_some_and(|sentence| sentence.contains("it went off")), "{result:?}");
}
