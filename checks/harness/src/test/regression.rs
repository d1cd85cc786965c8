//! The functions that exported regression tests call to replay a run.

use super::explore::{CHECKS, Turn};
use super::{about, steps_of};
use crate::escape::visible;
use crate::registry::Check;
use crate::steps;
use crate::trace::{CheckInfo, Form, Named, Recorder, offered};
use crate::verdict::Run;
use quorate_spec::Spec;
use serde::Serialize;
use std::cell::RefCell;
use std::fmt::Debug;
use std::hash::Hash;
use std::panic::{catch_unwind, resume_unwind};

/// Replays the events of an exported trace, and panics if `property` fails. Exported regression tests call this. `init`
/// is the index of the initial state; each event is the JSON of an action.
///
/// If the model no longer offers one of the events, the run can no longer happen, and the test passes. A liveness
/// claim fails only while the events still form a fair loop that misses its goal.
///
/// # Panics
/// If the property fails, the model has no such property or initial state, or an event is not the JSON of an action.
pub fn replay<M>(model: &M, property: &str, init: usize, events: &[&str])
where
    M: Spec,
    M::State: Clone + Debug + Hash + Serialize,
    M::Action: Clone + Debug + Serialize,
{
    let form = Form::serde();
    let find = |state: &M::State, event: &&str| {
        let event = serde_json::from_str(event).unwrap_or_else(|error| panic!("{event}: {error}"));
        offered(model, &form, state, &Named { event: Some(&event), text: "", ordinal: 0 })
    };
    replay_with(model, form, property, init, events, find);
}

/// Like [`replay`], for a model without serde: each event is the printed text of an action.
///
/// # Panics
/// If the property fails, or the model has no such property or initial state.
pub fn replay_by_text<M>(model: &M, property: &str, init: usize, events: &[&str])
where
    M: Spec,
    M::State: Clone + Debug + Hash,
    M::Action: Clone + Debug,
{
    let form = Form::debug();
    let find = |state: &M::State, text: &&str| {
        offered(model, &form, state, &Named { event: None, text, ordinal: 0 })
    };
    replay_with(model, form, property, init, events, find);
}

/// Like [`replay_by_text`], for models in which different actions may have the same text. Each event is that text
/// and the action's index among the enabled actions with that text.
///
/// # Panics
/// If the property fails, or the model has no such property or initial state.
pub fn replay_by_place<M>(model: &M, property: &str, init: usize, events: &[(&str, usize)])
where
    M: Spec,
    M::State: Clone + Debug + Hash,
    M::Action: Clone + Debug,
{
    let form = Form::debug();
    let find = |state: &M::State, (text, ordinal): &(&str, usize)| {
        offered(model, &form, state, &Named { event: None, text, ordinal: *ordinal })
    };
    replay_with(model, form, property, init, events, find);
}

fn replay_with<M, E>(
    model: &M,
    form: Form<M>,
    property: &str,
    init: usize,
    events: &[E],
    find: impl Fn(&M::State, &E) -> Option<M::Action>,
) where
    M: Spec,
    M::State: Clone + Hash,
    M::Action: Clone + Debug,
{
    let recorder = Recorder::new(model, form);
    assert!(recorder.knows(property), "the model has no property {property}");
    let index = init;
    let init = steps::initial_at(model, index);
    let init = init.unwrap_or_else(|| panic!("the model has no initial state {index} within its boundary"));
    let mut run: Run<M> = Run { init, steps: Vec::new() };
    for (index, event) in events.iter().enumerate() {
        let next = find(run.last(), event)
            .and_then(|action| Some((action.clone(), steps::take(model, run.last(), action)?)));
        match next {
            Some(step) => run.steps.push(step),
            None => {
                eprintln!("the run can no longer happen: step {} is not enabled", index + 1);
                break;
            }
        }
    }
    if recorder.found_at(property, &run.init, &run.steps).is_some() {
        let about = CheckInfo { property: property.to_owned(), ..about::<M>() };
        let trace = recorder.trace(&run.init, &run.steps, about);
        panic!("{}{}", visible(&trace.description), steps_of(&trace, usize::MAX));
    }
}

thread_local! {
    static WANTED: RefCell<Option<Replay>> = const { RefCell::new(None) };
}

/// A run that takes the place of a test's search.
pub(super) struct Replay {
    earlier: usize,
    property: String,
    tokens: Vec<String>,
}

/// Unwinds the rest of the test, since a replay has no report to return to it. It holds the failure, if there is one.
struct Replayed(Option<String>);

/// Like [`replay`], with the model that the function `test` passes to [`complete`](super::complete),
/// [`refines`](super::refines) or [`check`](super::check) after `earlier` other checks. `test` ends there, without that
/// search. `steps` are the tokens of a trace.
///
/// # Panics
/// If the property fails, or `test` has no such check or property.
#[track_caller]
pub fn replay_in<T>(test: fn() -> T, earlier: usize, property: &str, steps: &[&str]) {
    let tokens = steps.iter().copied().map(str::to_owned).collect();
    WANTED.set(Some(Replay { earlier: CHECKS.get() + earlier, property: property.to_owned(), tokens }));
    let ending = catch_unwind(test);
    WANTED.take();

    let Err(payload) = ending else { panic!("expected the test to run more than {earlier} checks") };
    let Replayed(failure) = *payload.downcast().unwrap_or_else(|panic| resume_unwind(panic));
    if let Some(failure) = failure {
        panic!("{failure}");
    }
}

/// The replay that [`replay_in`] wants in place of this check.
pub(super) fn wanted(turn: &Turn) -> Option<Replay> {
    WANTED.with_borrow_mut(|wanted| wanted.take_if(|replay| replay.earlier == turn.earlier))
}

impl Replay {
    pub(super) fn run(&self, check: &Check) -> ! {
        let Replay { property, tokens, .. } = self;
        let walk = check.live().expect("expected a check with a model").walk(tokens);
        if walk.followed < tokens.len() {
            eprintln!("the run can no longer happen: step {} is not enabled", walk.followed);
        }

        let mut rows = walk.trace.harness.iter().flat_map(|harness| &harness.properties);
        let row = rows.find(|row| row.name == *property);
        let row = row.unwrap_or_else(|| panic!("the model has no property {property}"));
        let failure = row.values.find('F').map(|at| {
            let why = visible(row.why.get(&at).unwrap_or(&row.text));
            format!("{property} is broken at step {at}: {why}{}", steps_of(&walk.trace, usize::MAX))
        });
        resume_unwind(Box::new(Replayed(failure)))
    }
}
