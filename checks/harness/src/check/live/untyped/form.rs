//! The trace format of a type-erased model.

use super::{Action, State, Untyped};
use crate::trace::{Expected, Form, Mark};

/// A [`Form`] (trace format) that delegates every call to the typed model's [`Form`].
pub(super) fn untyped_form(
    has_marks: bool,
    has_beside: bool,
    fidelity: &'static str,
    dotted: &'static [&'static str],
) -> Form<Untyped> {
    Form {
        names: |model: &Untyped| model.0.names(),
        state: |model: &Untyped, state| model.0.state_value(state),
        named_state: |model: &Untyped, state| model.0.named_state_value(state),
        written: |_| None,
        action: |model: &Untyped, action| model.0.action_value(action),
        event: |model: &Untyped, action| model.0.event(action),
        marks: has_marks.then_some(marks),
        beside: has_beside.then_some(beside),
        fidelity,
        dotted,
    }
}

fn marks(model: &Untyped, before: &State, action: &Action, after: &State) -> Vec<Mark> {
    model.0.marks(before, action, after)
}

fn beside(model: &Untyped, step: Option<(&State, &Action)>, state: &State) -> Option<Expected> {
    model.0.beside(step, state)
}
