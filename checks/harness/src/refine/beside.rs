//! For refinement checks: records the specification's state next to each state of the code in a trace.

use super::{Mapping, Mismatch, Refinement};
use crate::trace::{Arrival, Expected, Form, changes, from_debug, names, to_itf_with, without_name};
use serde::Serialize;
use serde_json::Value;
use stateright::Model;
use std::fmt::Debug;

impl<R: Mapping> Form<Refinement<R>>
where
    <R::Abstract as Model>::State: Serialize,
{
    /// Makes traces also record the specification state that corresponds to each state of the code. If the
    /// specification does not allow a step, the trace records the state that the step's mapped actions lead to.
    pub fn beside_specification(mut self) -> Self {
        self.beside = Some(|model, step, state| {
            let rename =
                |name: &str, number| translated(name, number, &|text| model.mapping().translate(text));
            beside(model, step, state, &|state| to_itf_with(state, &rename).ok())
        });
        self
    }
}

impl<R: Mapping> Form<Refinement<R>> {
    /// Like [`Form::beside_specification`], for a specification that has only `Debug`.
    pub(crate) fn beside_debug_text(mut self) -> Self {
        self.beside = Some(|model, step, state| {
            beside(model, step, state, &|state| Some(without_name(from_debug(state))))
        });
        self
    }
}

/// The code's spelling of a number of the type `name`, if the mapping translates the phrase `ballot 5` to `ballot 2.1`.
fn translated(name: &str, number: u128, translate: &dyn Fn(String) -> String) -> Option<String> {
    let noun = name.to_lowercase() + " ";
    let phrase = format!("{noun}{number}");
    let translation = Some(translate(phrase.clone())).filter(|translation| *translation != phrase)?;
    translation.strip_prefix(&noun).map(str::to_owned)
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
            dotted: &[],
        }
    }
}

fn beside<R: Mapping>(
    model: &Refinement<R>,
    step: Arrival<'_, R::Concrete>,
    state: &<R::Concrete as Model>::State,
    written: &dyn Fn(&<R::Abstract as Model>::State) -> Option<Value>,
) -> Option<Expected> {
    let found = written(&model.abstraction(state))?;
    let whole = |state| Some(Expected { state: Some(state), ..Expected::default() });
    let Some(Mismatch::Differs { expected, .. }) =
        step.and_then(|(before, action)| model.explain(before, action, state))
    else {
        return whole(found);
    };
    let expected = written(&expected)?;
    let mismatch = changes(&expected, &found).into_iter().map(|change| change.path).collect();
    Some(Expected { state: Some(expected), found: Some(found), mismatch, action: None })
}
