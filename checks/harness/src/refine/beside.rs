//! For refinement checks: records the specification's state next to each state of the code in a trace.

use super::{Mapping, Mismatch, Refinement};
use crate::trace::{Arrival, Expected, Form, changes, from_debug, itf_map, names, to_itf_with, without_name};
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
            let mapping = model.mapping();
            let name_in_code = |noun: &str, number| mapping.name_in_code(noun, number);
            let rename = |name: &str, number| {
                let noun = name.to_lowercase();
                name_in_code(&noun, number)
                    .or_else(|| translated(&noun, number, &|text| mapping.translate(text)))
            };

            beside(model, step, state, &|state| {
                let mut tree = to_itf_with(state, &rename).ok()?;
                name_elements(&mut tree, &name_in_code);
                Some(tree)
            })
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

/// The code's spelling of a number, if the mapping translates the phrase `ballot 5` to `ballot 2.1`.
fn translated(noun: &str, number: u128, translate: &dyn Fn(String) -> String) -> Option<String> {
    let phrase = format!("{noun} {number}");
    let translation = Some(translate(phrase.clone())).filter(|translation| *translation != phrase)?;
    translation.strip_prefix(noun)?.strip_prefix(' ').map(str::to_owned)
}

/// Turns each list among the variables, such as `clients`, into a map if the code has a name for any of its elements.
/// A reader would otherwise take an index for the number of one of the code's actors.
fn name_elements(state: &mut Value, name_in_code: &dyn Fn(&str, u128) -> Option<String>) {
    for (variable, value) in state.as_object_mut().into_iter().flatten() {
        let (Some(noun), Value::Array(elements)) = (variable.strip_suffix('s'), &mut *value) else {
            continue;
        };
        if (0..elements.len()).all(|index| name_in_code(noun, index as u128).is_none()) {
            continue;
        }

        let name = |index| name_in_code(noun, index).unwrap_or_else(|| format!("{noun} {index}"));
        let pairs = (0..).zip(elements.drain(..)).map(|(index, element)| (name(index).into(), element));
        *value = itf_map(pairs.collect());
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
