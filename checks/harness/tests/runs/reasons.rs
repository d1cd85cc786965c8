//! Tests that a trace records why a property is violated, and which steps wrote the offending values.

use quorate::refine::{Mapping, Refinement, Walk};
use quorate::trace::{CheckInfo, Form, Harness, Recorder, Trace};
use quorate::verdict::Run;
use quorate_spec::{Claims, Kind, Reason, Spec};
use serde::{Deserialize, Serialize};
use stateright::Model;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

/// Two learners learn values, a clock ticks, and marks are collected.
struct Learners;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum Act {
    Tick,
    Learn { learner: usize, value: u8 },
    Mark { mark: u8 },
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct State {
    learned: [Option<u8>; 2],
    ticks: u8,
    #[serde(with = "quorate_spec::set")]
    marks: std::collections::BTreeSet<u8>,
}

impl Model for Learners {
    type State = State;
    type Action = Act;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, _: &State, actions: &mut Vec<Act>) {
        actions.push(Act::Tick);
        actions.extend((1..=2).map(|mark| Act::Mark { mark }));
        actions.extend([(0, 1), (1, 1), (1, 2)].map(|(learner, value)| Act::Learn { learner, value }));
    }

    fn next_state(&self, state: &State, action: Act) -> Option<State> {
        let mut next = state.clone();
        match action {
            Act::Tick => next.ticks += 1,
            Act::Learn { learner, value } => next.learned[learner] = Some(value),
            Act::Mark { mark } => _ = next.marks.insert(mark),
        }
        Some(next)
    }
}

fn agree(_: &Learners, state: &State) -> bool {
    !matches!(state.learned, [Some(one), Some(other)] if one != other)
}

/// Like [`agree`], with a reason that names the two values.
fn explained(model: &Learners, state: &State) -> Result<(), Reason> {
    let reason = || Reason::new("the learners disagree").rests_on("learned.0").rests_on("learned.1");
    if agree(model, state) { Ok(()) } else { Err(reason()) }
}

impl Spec for Learners {
    fn kinds(&self) -> Vec<Kind> {
        ["tick", "learn", "mark"].map(Kind).to_vec()
    }

    fn kind(&self, action: &Act) -> Kind {
        Kind(match action {
            Act::Tick => "tick",
            Act::Learn { .. } => "learn",
            Act::Mark { .. } => "mark",
        })
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("silent", "all learn the same", agree);
        claims.always("explained", "all learn the same", explained);
        claims.always("lost", "all learn the same", |model: &Learners, state: &State| {
            match agree(model, state) {
                true => Ok(()),
                false => Err(Reason::new("").rests_on("lerned.0")),
            }
        });
        claims.always("dated", "all learn the same", agree).because(|run| {
            run.disagreement("slot", |state| state.learned.into_iter().flatten().map(|value| (0, value)))
        });
        claims
            .always_step("ticked", "no tick follows a mark", |_, before, act, _| {
                before.marks.is_empty() || *act != Act::Tick
            })
            .because(|run| Some(format!("a mark was made {}", run.when(|state| !state.marks.is_empty()))));
        claims.always("marks", "not both marks", |_, state| state.marks.len() < 2);
    }
}

const RUN: [Act; 5] = [
    Act::Tick,
    Act::Learn { learner: 0, value: 1 },
    Act::Mark { mark: 2 },
    Act::Tick,
    Act::Learn { learner: 1, value: 2 },
];

/// Records the trace of a run that violates `property`. Also returns the problems that the recorder reported.
fn recorded(actions: &[Act], property: &str) -> (Trace, Vec<String>) {
    let mut run: Run<Learners> = Run { init: State::default(), steps: Vec::new() };
    for action in actions {
        let next = Learners.next_state(run.last(), *action).unwrap();
        run.steps.push((*action, next));
    }
    let recorder = Recorder::new(&Learners, Form::serde());
    let about = CheckInfo { property: property.to_owned(), ..CheckInfo::default() };
    let trace = recorder.trace(&run.init, &run.steps, about);
    (trace, recorder.problems())
}

fn harness(trace: &Trace) -> &Harness {
    trace.harness.as_ref().unwrap()
}

/// The trace's evidence, as (path, value, step that wrote the value).
fn evidence(trace: &Trace) -> Vec<(&str, &str, usize)> {
    let all = harness(trace).evidence.iter();
    all.map(|one| (one.path.as_str(), one.value.as_deref().unwrap_or("absent"), one.since)).collect()
}

#[test]
fn evidence_for_a_claim_without_a_reason_is_inferred_by_replay() {
    let (trace, problems) = recorded(&RUN, "silent");
    assert_eq!(evidence(&trace), [("learned.0", "1", 2), ("learned.1", "2", 5)]);
    let needed: Vec<usize> = (0..)
        .zip(&harness(&trace).steps)
        .filter(|(_, step)| step.necessary == Some(true))
        .map(|(at, _)| at)
        .collect();
    assert_eq!((needed, problems), (vec![2, 5], Vec::new()), "neither the clock nor the mark matters");
    let end = "is broken at step 5, Learn { learner: 1, value: 2 }: perhaps because learned.0 is 1 since step 2, and learned.1 is 2 since step 5";
    assert_eq!(trace.description, format!("silent (all learn the same) {end}"));
}

#[test]
fn a_violations_evidence_lists_each_set_element_with_the_step_that_added_it() {
    let marks = [1, 2].map(|mark| Act::Mark { mark });
    let (trace, _) = recorded(&[marks[0], Act::Tick, marks[1]], "marks");
    assert_eq!(evidence(&trace), [("marks", "1", 1), ("marks", "2", 3)]);
    assert!(
        trace.description.ends_with("marks has 1 since step 1, and marks has 2 since step 3"),
        "{}",
        trace.description
    );
}

#[test]
fn a_trace_uses_the_explanation_and_evidence_that_the_claim_provides() {
    let (trace, problems) = recorded(&RUN, "explained");
    assert_eq!(evidence(&trace), [("learned.0", "1", 2), ("learned.1", "2", 5)]);
    assert!(trace.description.ends_with(": the learners disagree"), "{}", trace.description);
    assert_eq!(problems, Vec::<String>::new());
}

#[test]
fn a_claims_explanation_that_names_an_unknown_state_variable_is_reported() {
    let (_, problems) = recorded(&RUN, "lost");
    assert_eq!(problems, ["the reason of lost names the variable lerned, which the state does not have"]);
}

/// Code that keeps the learners' state under other names.
struct Renamed;

impl Model for Renamed {
    type State = [State; 1];
    type Action = Act;

    fn init_states(&self) -> Vec<[State; 1]> {
        vec![[State::default()]]
    }

    fn actions(&self, [state]: &[State; 1], actions: &mut Vec<Act>) {
        Learners.actions(state, actions);
    }

    fn next_state(&self, [state]: &[State; 1], action: Act) -> Option<[State; 1]> {
        Learners.next_state(state, action).map(|next| [next])
    }
}

impl Spec for Renamed {
    fn kinds(&self) -> Vec<Kind> {
        Learners.kinds()
    }

    fn kind(&self, action: &Act) -> Kind {
        Learners.kind(action)
    }

    fn claims(&self, _: &mut Claims<Self>) {}
}

impl Mapping for Renamed {
    type Concrete = Renamed;
    type Abstract = Learners;

    fn specification(&self) -> &Learners {
        &Learners
    }

    fn abstraction(&self, _: &Renamed, [state]: &[State; 1]) -> State {
        state.clone()
    }

    fn view(&self, _: &Renamed, state: &[State; 1]) -> u128 {
        BuildHasherDefault::<DefaultHasher>::default().hash_one(state).into()
    }

    fn witness(&self, _: &Renamed, _: &[State; 1], act: &Act, _: &[State; 1], walk: &mut Walk<'_, Learners>) {
        walk.take(*act);
    }

    fn same(&self, wanted: &Act, named: &Act) -> bool {
        wanted == named
    }
}

#[test]
fn the_paths_of_a_specifications_reason_are_not_sought_in_the_state_of_the_code() {
    let refinement = Refinement::new(Renamed, Renamed);
    let init = refinement.init_states().remove(0);
    let mut run: Run<Refinement<Renamed>> = Run { init, steps: Vec::new() };
    for action in [RUN[1], RUN[4]] {
        let next = refinement.next_state(run.last(), action).unwrap();
        run.steps.push((action, next));
    }

    let recorder = Recorder::new(&refinement, Form::debug());
    let about = CheckInfo { property: "explained".to_owned(), ..CheckInfo::default() };
    let trace = recorder.trace(&run.init, &run.steps, about);
    assert!(trace.description.contains("the learners disagree"), "{}", trace.description);
    assert_eq!(recorder.problems(), Vec::<String>::new());
}

#[test]
fn tampered_evidence_does_not_verify() {
    let (mut trace, _) = recorded(&RUN, "silent");
    let verify = |trace: &Trace| quorate::trace::verify(&Learners, &Form::serde(), trace);
    verify(&trace).unwrap();
    trace.harness.as_mut().unwrap().evidence[0].since = 1;
    let divergence = verify(&trace).unwrap_err().to_string();
    assert!(divergence.contains("evidence"), "{divergence}");
}

#[test]
fn a_reason_from_the_whole_run_names_steps() {
    for (property, reason) in [
        ("dated", ": slot 0 was decided as 1 at step 2 and as 2 at step 5"),
        ("ticked", ": a mark was made at step 3"),
    ] {
        let (trace, _) = recorded(&RUN, property);
        assert!(trace.description.ends_with(reason), "{}", trace.description);
        quorate::trace::verify(&Learners, &Form::serde(), &trace).unwrap();
    }
}

#[test]
fn a_reason_from_one_state_names_no_steps() {
    let mut claims = Claims::default();
    Learners.claims(&mut claims);
    let dated = claims.as_slice().iter().find(|claim| claim.id() == "dated").unwrap();
    let why = |learned| dated.why(&Learners, &State { learned, ..State::default() });
    assert_eq!(why([Some(1), Some(2)]), Some("slot 0 was decided as 1 and as 2".into()));
    assert_eq!(why([Some(1), Some(1)]), None);
}

#[test]
fn only_the_evidence_for_a_claim_without_a_reason_is_marked_as_guessed() {
    let is_guessed = |property| harness(&recorded(&RUN, property).0).extra.contains_key("guessed");
    assert_eq!(["silent", "explained", "dated"].map(is_guessed), [true, false, false]);
}

#[test]
fn a_registered_model_lists_its_claims_without_a_reason() {
    let mut registry = quorate::registry::Registry::new("test", "");
    registry.add(quorate::check::Search::new("toy", "learners", Learners, Form::serde()));
    assert_eq!(registry.models().next().unwrap().without_reason(), ["silent", "marks"]);
}
