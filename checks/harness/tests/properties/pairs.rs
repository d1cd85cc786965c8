//! Every kind of check, with a true and a false property of every form.

use crate::properties::graph::{Graph, LINE, Opaque, Stated, failures, panic_of, refinement, run};
use quorate::check::{Check, Demonstration, Inductive, ProptestCheck};
use quorate::engine::{Options, Report, Symmetry, search, search_symmetric};
use quorate::foreign::Replayed;
use quorate::prelude::*;
use quorate::stateright::Property;

const FORMS: [Stated; 7] = [
    Stated::State,
    Stated::Step,
    Stated::End,
    Stated::Reachable,
    Stated::Always,
    Stated::Sometimes,
    Stated::Eventually,
];

/// What a check says of a graph's `probe`: its failures, and its other lines.
type Said = (Vec<String>, Vec<String>);

/// The name of a kind of check, the function that runs it, and two rows with one letter for each of [`FORMS`]: the
/// results for a true property and for a false one.
///
/// * `+`: the check passes, and does not list the property as not evaluated.
/// * `x`: the check fails, and names the property.
/// * `!`: the check fails, and says that the property was not evaluated.
/// * `?`: the check passes for other properties, and says that this one was not evaluated.
/// * `-`: this kind of model cannot state the property.
type Row = (&'static str, fn(Graph) -> Said, &'static str, &'static str);

const HOLDS: &str = "+++++++";
const FAILS: &str = "xxxxxxx";

/// The same for random runs, which refute liveness only where they end.
const HOLDS_IN_RUNS: &str = "++++++?";

const TABLE: &[Row] = &[
    ("search", |graph| reported(&search(&graph, &Options::single())), HOLDS, FAILS),
    ("symmetric search", symmetric, "++++++x", FAILS),
    ("adapter", |graph| reported(&search(&Adapter::new(graph), &Options::single())), "----+++", "----xxx"),
    ("registered search", searched, HOLDS, FAILS),
    ("refinement, of the specification", |graph| searched(refinement(LINE, graph)), HOLDS, FAILS),
    ("refinement, of the code", |graph| searched(refinement(graph, LINE)), HOLDS, FAILS),
    ("lockstep, of the specification", |graph| lockstep(LINE, graph), HOLDS_IN_RUNS, FAILS),
    ("lockstep, of the code", |graph| lockstep(graph, LINE), HOLDS_IN_RUNS, FAILS),
    ("random runs", sampled, HOLDS_IN_RUNS, FAILS),
    ("random runs, of the specification", |graph| sampled(refinement(LINE, graph)), HOLDS_IN_RUNS, FAILS),
    (
        "proptest",
        |graph| checked(ProptestCheck::new("p", "m", graph, Form::debug()).cases(9).steps(2)),
        HOLDS_IN_RUNS,
        FAILS,
    ),
    ("foreign search", |graph| searched(Replayed::new(Opaque(graph))), "++++---", "xxxx---"),
    ("foreign runs", |graph| sampled(Replayed::new(Opaque(graph))), "++++---", "xxxx---"),
    ("induction", induction, "???????", "???????"),
    ("demonstration", demonstration, "++??+??", "++??+??"),
];

fn reported<M: Model>(report: &Report<M>) -> Said {
    (failures(&report.outcome()), report.outcome().lines())
}

fn checked(check: impl Into<Check>) -> Said {
    let outcome = run(check);
    (failures(&outcome), outcome.lines())
}

fn searched<M>(model: M) -> Said
where
    M: Spec<Action = u8> + Send + Sync + 'static,
    M::State: Clone + std::fmt::Debug + std::hash::Hash + Eq + Send + Sync,
{
    checked(Search::new("p", "m", model, Form::debug()))
}

/// Random runs whose last allowed step leads to the end.
fn sampled<M>(model: M) -> Said
where
    M: Spec<Action = u8> + Send + Sync + 'static,
    M::State: Clone + std::fmt::Debug + std::hash::Hash + Send + Sync,
{
    checked(Sampling::new("p", "m", model, Form::debug()).seeds(0..3).steps(2))
}

fn symmetric(graph: Graph) -> Said {
    let none = Symmetry { canonical: |_: &Graph, x: &u8| *x, images: |_, _| Vec::new() };
    reported(&search_symmetric(&graph, &none, &Options::single()))
}

fn lockstep(code: Graph, specification: Graph) -> Said {
    checked(LockstepTest::new("p", "m", refinement(code, specification)).seeds(0..3).steps(2))
}

fn induction(graph: Graph) -> Said {
    checked(Inductive::new("p", "m", graph, |_, x| *x < 3, || Box::new(0..9)))
}

fn demonstration(graph: Graph) -> Said {
    checked(Demonstration::new("p", "m", graph, Form::debug(), "base").seeds(0..1))
}

/// The graph `0→1→2` with a property of this form.
fn probed(form: Stated, is_true: bool) -> Graph {
    let avoids = matches!(form, Stated::State | Stated::Step | Stated::Always);
    Graph { probe: Some(form), number: if avoids == is_true { 7 } else { 2 }, ..LINE }
}

fn letter((failures, lines): &Said) -> char {
    let says =
        |lines: &[String], words| lines.iter().any(|line| line.contains("probe") && line.contains(words));
    match (failures.is_empty(), says(failures, ""), says(failures, "not evaluated")) {
        (true, ..) if says(lines, "not evaluated") => '?',
        (true, ..) => '+',
        (false, true, true) => '!',
        (false, true, false) => 'x',
        (false, false, _) => '#',
    }
}

#[test]
fn every_kind_of_check_evaluates_every_form_of_property_or_says_that_it_did_not() {
    let mut wrong = Vec::new();
    for (name, check, if_true, if_false) in TABLE {
        for (is_true, row) in [(true, if_true), (false, if_false)] {
            for (form, expected) in FORMS.into_iter().zip(row.chars()).filter(|(_, letter)| *letter != '-') {
                let said = check(probed(form, is_true));
                if letter(&said) != expected {
                    wrong.push(format!("{name}, {is_true} {form:?}: expected {expected}, got {said:?}"));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_test_fails_if_a_stateright_property_beside_the_claims_is_false() {
    let message = panic_of(|| quorate::test::complete(probed(Stated::Always, false)));
    assert!(message.contains("probe is violated in 2 steps"), "{message}");
}

/// One state, the claim `same`, and these stateright properties.
struct Named(Vec<Property<Named>>);

fn is_zero(_: &Named, x: &u8) -> bool {
    *x == 0
}

impl Model for Named {
    type State = u8;
    type Action = ();

    fn init_states(&self) -> Vec<u8> {
        vec![0]
    }

    fn actions(&self, _: &u8, _: &mut Vec<()>) {}

    fn next_state(&self, _: &u8, (): ()) -> Option<u8> {
        None
    }

    fn properties(&self) -> Vec<Property<Self>> {
        self.0.clone()
    }
}

impl Spec for Named {
    fn kinds(&self) -> Vec<Kind> {
        Vec::new()
    }

    fn kind(&self, (): &()) -> Kind {
        Kind("none")
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("same", "it is 0", is_zero);
    }
}

#[test]
fn a_property_with_the_name_and_form_of_a_claim_is_replaced_and_the_result_says_so() {
    let report = search(&Named(vec![Property::always("same", |_, x| *x == 1)]), &Options::single());
    assert_eq!(report.findings.len(), 1);
    assert!(
        report.outcome().lines().concat().contains("claims of the same name replace (same)"),
        "{}",
        report.summary()
    );
}

#[test]
fn other_properties_with_a_repeated_name_are_all_evaluated() {
    let properties = vec![
        Property::sometimes("same", |_, x| *x == 1),
        Property::always("twice", is_zero),
        Property::always("twice", |_, x| *x == 1),
    ];
    let report = search(&Named(properties), &Options::single());
    let verdicts: Vec<_> = report.findings.iter().map(|one| (one.claim.id(), one.verdict.word())).collect();
    assert_eq!(
        verdicts,
        [("same", "complete"), ("same#2", "unreached"), ("twice", "complete"), ("twice#2", "violated")]
    );
}
