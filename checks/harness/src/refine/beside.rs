//! For refinement checks: records the specification's state next to each state of the code in a trace.

use super::{Mapping, Mismatch, Refinement};
use crate::trace::{Arrival, Expected, Form, changes, from_debug, names, to_itf, without_name};
use serde::Serialize;
use stateright::Model;
use std::fmt::Debug;

impl<R: Mapping> Form<Refinement<R>>
where
    <R::Abstract as Model>::State: Serialize,
{
    /// Makes traces also record the specification state that corresponds to each state of the code. If the
    /// specification does not allow a step, the trace records the state that the step's mapped actions lead to.
    pub fn beside_specification(mut self) -> Self {
        self.beside = Some(beside);
        self
    }
}

impl<R: Mapping> Form<Refinement<R>>
where
    <R::Concrete as Model>::Action: Debug,
{
    /// Like [`Form::debug`], but writes the specification's state in place of the code's, which may lack `Debug`.
    pub(crate) fn of_abstraction() -> Self {
        Form {
            names,
            state: |model: &Refinement<R>, state| without_name(from_debug(&model.abstraction(state))),
            named_state: |model: &Refinement<R>, state| from_debug(&model.abstraction(state)),
            written: |_| None,
            action: |_, action| from_debug(action),
            event: |_, _| None,
            marks: None,
            beside: None,
            fidelity: "debug",
        }
    }
}

fn beside<R: Mapping>(
    model: &Refinement<R>,
    step: Arrival<'_, R::Concrete>,
    state: &<R::Concrete as Model>::State,
) -> Option<Expected>
where
    <R::Abstract as Model>::State: Serialize,
{
    let found = to_itf(&model.abstraction(state)).ok()?;
    let whole = |state| Some(Expected { state: Some(state), ..Expected::default() });
    let Some(Mismatch::Differs { expected, .. }) =
        step.and_then(|(before, action)| model.explain(before, action, state))
    else {
        return whole(found);
    };
    let expected = to_itf(&expected).ok()?;
    let mismatch = changes(&expected, &found).into_iter().map(|change| change.path).collect();
    Some(Expected { state: Some(expected), found: Some(found), mismatch, action: None })
}
