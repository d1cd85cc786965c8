//! Reads events that name an action, any of its arguments, and any part of the state.

use super::event::Event;
use super::model::{Logged, Move};
use crate::error::or_stop;
use crate::program::Program;
use crate::state::State;
use quorate::prelude::Kind;
use quorate::validate::{Discrepancy, EventReader, Fields, Gaps, Validator};
use std::sync::Arc;

/// A step that is enabled has come further than any that is not.
const ENABLED: usize = 1 << 20;

struct Named;

pub(crate) fn validator(program: &Arc<Program>) -> Validator {
    let model = Logged::new(program);
    let name = model.name().to_owned();
    Validator::with_reader(&name, model, Named)
}

fn parsed<'e>(model: &Logged, line: &'e Fields) -> Event<'e> {
    Event::parse(model, line).expect("expected the validator to examine each event first")
}

/// The steps of the event's action, which may differ from it in their arguments and in their states.
fn attempts(model: &Logged, state: &State, event: &Event<'_>) -> Vec<Move> {
    let of_kind =
        |kind: &Kind| model.moves(state, &model.focus(*kind, event.candidates(&model.program, *kind)));
    event.kinds.iter().flat_map(of_kind).collect()
}

fn label_difference(model: &Logged, state: &State, event: &Event<'_>, step: &Move) -> Option<String> {
    let label = event.label?;
    let is_same = if label.ends_with(|last: char| last.is_ascii_digit()) {
        // Only the list of all steps shows the number of one.
        let successors = or_stop(model.program.successors(state.values()));
        let labels = or_stop(model.program.labels(state.values(), &successors));
        let mut steps = labels.iter().zip(&successors);
        steps.any(|(own, other)| {
            **own == *label && Some(other.action) == step.action && other.state == *step.after.values()
        })
    } else {
        label.replace(' ', "") == step.label.replace(' ', "")
    };
    (!is_same).then(|| format!("the event has `{label}`"))
}

/// How the arguments of a step differ from the event, and how its state does.
fn differences(model: &Logged, state: &State, event: &Event<'_>, step: &Move) -> (Vec<String>, Vec<String>) {
    let mut in_arguments = event.argument_differences(&model.program, step);
    in_arguments.extend(label_difference(model, state, event, step));
    (in_arguments, event.state_differences(step.after.values()))
}

fn mismatch(model: &Logged, state: &State, event: &Event<'_>) -> Discrepancy {
    let mut mismatch = Discrepancy::default();
    if event.kinds.is_empty() {
        mismatch.reason = event.state_differences(state.values()).join(", ");
        return mismatch;
    }

    let steps =
        attempts(model, state, event).into_iter().map(|step| (differences(model, state, event, &step), step));
    if let Some(((in_arguments, in_state), step)) =
        steps.min_by_key(|((one, other), _)| (one.len(), other.len()))
    {
        mismatch.progress = if in_arguments.is_empty() { 2 * ENABLED } else { ENABLED } - in_state.len();
        mismatch.reason = if in_arguments.is_empty() { in_state } else { in_arguments }.join(", ");
        mismatch.place = model.program.place_of(step.kind);
        mismatch.nearest = Some(step.label);
        return mismatch;
    }

    let reasons = event.kinds.iter().map(|kind| {
        let focus = model.focus(*kind, event.candidates(&model.program, *kind));
        (model.program.why_disabled(state.values(), &focus), kind)
    });
    if let Some((explanation, kind)) = reasons.max_by_key(|(explanation, _)| explanation.progress()) {
        mismatch.progress = explanation.progress();
        mismatch.reason = format!("{kind} is not enabled: {explanation}");
        mismatch.place = explanation.place().map(str::to_owned);
    }
    mismatch
}

impl EventReader<Logged> for Named {
    fn reads_every_line(&self) -> bool {
        false
    }

    fn examine(&self, model: &Logged, line: &Fields) -> Result<bool, String> {
        Event::parse(model, line).map(|event| event.says_anything())
    }

    fn explanations(&self, model: &Logged, state: &State, line: &Fields) -> Vec<Vec<Move>> {
        let event = parsed(model, line);
        if event.kinds.is_empty() {
            return Vec::from_iter(event.state_differences(state.values()).is_empty().then(Vec::new));
        }
        let fits = |step: &Move| differences(model, state, &event, step) == Default::default();
        attempts(model, state, &event).into_iter().filter(fits).map(|step| vec![step]).collect()
    }

    fn kinds_named(&self, model: &Logged, name: &str) -> Option<Vec<Kind>> {
        model.kinds_named(name)
    }

    fn actions_of(&self, model: &Logged, state: &State, kind: Kind) -> Vec<Move> {
        model.moves(state, &model.focus(kind, Vec::new()))
    }

    fn mismatch(&self, model: &Logged, state: &State, line: &Fields) -> Discrepancy {
        let event = parsed(model, line);
        let mut mismatch = mismatch(model, state, &event);
        if let Some(fraction) = event.fraction(&model.program) {
            mismatch.reason = format!("{fraction}: log it without a decimal point or an exponent");
        }
        mismatch
    }

    fn gaps(&self, model: &Logged, line: &Fields, steps: &[Move]) -> Gaps {
        parsed(model, line).gaps(&model.program, steps.first())
    }

    fn caveats(&self, model: &Logged) -> Vec<String> {
        model.caveats()
    }

    fn doubts(&self, model: &Logged) -> Vec<String> {
        model.program.undecided_beside_code()
    }
}
