//! Converts the states and actions of a model to data.

use super::captured::{CaptureError, Captured, capture};
use super::debug::{from_debug, parse_leniently};
use super::marks::{BesideFn, MarksFn};
use super::tree::{STRUCT_MARK, fields_of, join_with_dots, may_be_variant, record, tree_of, variant};
use super::write::digest;
use crate::engine::fingerprint;
use crate::trace::sorting::SharedSort;
use crate::user_code::guard::quietly;
use crate::user_code::stated;
use serde::Serialize;
use serde_json::{Map, Value};
use stateright::Model;
use std::fmt::Debug;

/// How a model's states and actions are written to traces. To read an action back, replay looks for the enabled
/// action that is written the same way.
///
/// Use [`Form::serde`] if the types implement serde, and [`Form::debug`] if they derive only `Debug`. It is a plain
/// struct of functions, so that code that records traces needs no serde bound.
pub struct Form<M: Model> {
    /// The type names of the model, its states and its actions.
    pub(crate) names: fn(&M) -> [&'static str; 3],
    pub(crate) state: fn(&M, &M::State) -> Value,
    /// Like `state`, but keeps the outermost name, which may be that of a variant.
    pub(crate) named_state: fn(&M, &M::State) -> Value,
    /// A hash of the state as it is written, which is much faster to compute than `state`. It depends on the order
    /// in which a hash set lists its elements. `None` if it cannot be computed.
    pub(crate) written: fn(&M::State) -> Option<u128>,
    pub(crate) action: fn(&M, &M::Action) -> Value,
    pub(crate) event: fn(&M, &M::Action) -> Option<Value>,
    pub(crate) marks: Option<MarksFn<M>>,
    pub(crate) beside: Option<BesideFn<M>>,
    pub(crate) fidelity: &'static str,
    pub(crate) dotted: &'static [&'static str],
}

impl<M: Model> Clone for Form<M> {
    fn clone(&self) -> Self {
        *self
    }
}
impl<M: Model> Copy for Form<M> {}

impl<M: Model> Form<M> {
    /// Uses serde: fields are stored by name, and an action replays by its serialized value.
    pub fn serde() -> Self
    where
        M::State: Serialize + Debug,
        M::Action: Serialize + Debug,
    {
        Form {
            names,
            state: |_, state| tree_or_debug(capture(state), state),
            named_state: |_, state| tree_or_debug(capture(state), state),
            written: |state| digest_of_tree(capture(state)),
            action: |_, action| tree_or_debug(capture(action), action),
            event: |_, action| event(capture(action)),
            marks: None,
            beside: None,
            fidelity: "serde",
            dotted: &[],
        }
    }

    /// Uses `Debug` output: an action replays by finding the enabled action with the same text.
    pub fn debug() -> Self
    where
        M::State: Debug,
        M::Action: Debug,
    {
        Form {
            names,
            state: |_, state| without_name(from_debug(state)),
            named_state: |_, state| from_debug(state),
            written: |state| Some(digest_of_debug(state)),
            action: |_, action| from_debug(action),
            event: |_, _| None,
            marks: None,
            beside: None,
            fidelity: "debug",
            dotted: &[],
        }
    }

    /// Adds intervals, such as leader terms and pending requests, to the traces. `marks` returns the intervals
    /// that start or end in a step.
    pub fn marked(mut self, marks: MarksFn<M>) -> Self {
        self.marks = Some(marks);
        self
    }

    /// Writes each struct that has exactly these integer fields as their values, joined with dots. With
    /// `["round", "node"]`, a ballot is `2.1` in states, as it may be in labels and reasons.
    pub fn dotted(mut self, fields: &'static [&'static str]) -> Self {
        self.dotted = fields;
        self
    }

    /// Converts a state to trace variables: one per field for a struct, otherwise a single variable named
    /// `state`.
    pub fn vars(&self, model: &M, state: &M::State) -> Map<String, Value> {
        let mut state = (self.state)(model, state);
        join_with_dots(&mut state, self.dotted);
        variables(state)
    }

    /// Like [`Form::vars`]. If serializing the state panics, the message replaces the state and is also returned.
    pub(crate) fn vars_or_panic(&self, model: &M, state: &M::State) -> (Map<String, Value>, Option<String>) {
        variables_or_panic(&|| self.vars(model, state))
    }

    /// The arguments of an action, by name, in the format that Quint's tools read.
    pub(crate) fn picks(&self, model: &M, action: &M::Action) -> Map<String, Value> {
        picks(&(self.action)(model, action))
    }
}

fn digest_of_tree(captured: Result<Captured, CaptureError>) -> Option<u128> {
    captured.ok().map(|captured| fingerprint(&captured))
}

fn digest_of_debug(value: &dyn Debug) -> u128 {
    fingerprint(&format!("{value:?}"))
}

fn tree_or_debug(captured: Result<Captured, CaptureError>, value: &dyn Debug) -> Value {
    captured.map_or_else(|_| from_debug(&value), tree_of)
}

/// Removes the type name that wraps a state parsed from `Debug`, so that the state's fields become the trace
/// variables.
pub(crate) fn without_name(state: Value) -> Value {
    match state {
        Value::Object(mut whole) if whole.contains_key("tag") && whole["value"].is_object() => {
            whole.remove("value").unwrap_or_default()
        }
        other => other,
    }
}

/// The variables of a state that a trace stores as one text. Earlier releases did that if they could not parse some
/// field of its `Debug` output.
pub(super) fn variables_of_text(recorded: &Value) -> Option<Value> {
    let state = parse_leniently(recorded.get("state")?.as_str()?)?;
    Some(Value::Object(variables(without_name(state))))
}

fn variables(state: Value) -> Map<String, Value> {
    match state {
        Value::Object(mut fields) if is_record(&fields) => {
            fields.remove(STRUCT_MARK);
            fields
        }
        other => record([("state".to_owned(), other)]),
    }
}

fn variables_or_panic(variables: &dyn Fn() -> Map<String, Value>) -> (Map<String, Value>, Option<String>) {
    match quietly(variables) {
        Ok(vars) => (vars, None),
        Err(message) => (record([("state".to_owned(), format!("panics: {message}").into())]), Some(message)),
    }
}

fn picks(action: &Value) -> Map<String, Value> {
    let some = |value: &Value| variant("Some", value.clone());
    let inner = match action {
        Value::Object(fields) if may_be_variant(fields) => &fields["value"],
        whole => whole,
    };
    match inner {
        Value::Object(fields) if is_record(fields) => {
            record(fields_of(fields).map(|(name, value)| (name.clone(), some(value))))
        }
        Value::Object(fields) if fields.contains_key("#tup") => {
            let items = fields["#tup"].as_array().into_iter().flatten().enumerate();
            record(items.map(|(index, value)| (format!("arg{index}"), some(value))))
        }
        other => record([("arg0".to_owned(), some(other))]),
    }
}

/// Formats an action. If that panics, the message replaces the text and is also returned.
pub(super) fn text_or_panic<M: Model>(model: &M, action: &M::Action) -> (String, Option<String>)
where
    M::Action: Debug,
{
    match quietly(|| model.format_action(action)) {
        Ok(text) => (text, None),
        Err(message) => (format!("panics: {message}"), Some(message)),
    }
}

/// An action as plain JSON.
fn event(action: Result<Captured, CaptureError>) -> Option<Value> {
    serde_json::to_value(action.ok()?).ok()
}

pub(crate) fn names<M: Model>(_: &M) -> [&'static str; 3] {
    [std::any::type_name::<M>(), std::any::type_name::<M::State>(), std::any::type_name::<M::Action>()]
}

/// Whether `fields` is an ordinary record, and not an ITF wrapper such as `#set` or `#map`.
fn is_record(fields: &Map<String, Value>) -> bool {
    !may_be_variant(fields) && !fields_of(fields).any(|(name, _)| name.starts_with('#'))
}

/// The fingerprint of a model: its types, their fields, its kinds and its claims. A trace stores it, so that a failing
/// replay can say whether the model has changed. Empty if the model panics while it is computed.
pub(crate) fn model_hash<M: quorate_spec::Spec>(model: &M, form: &Form<M>) -> String {
    quietly(|| hash_of(model, form)).unwrap_or_default()
}

fn hash_of<M: quorate_spec::Spec>(model: &M, form: &Form<M>) -> String {
    let mut text = String::new();
    for name in (form.names)(model) {
        text.push_str(name);
        text.push('\n');
    }
    for kind in model.kinds() {
        text.push_str(&format!("{kind}\n"));
    }
    let claims = stated::claims(model);
    for claim in claims.as_slice() {
        text.push_str(&format!("{}\n", claim.id()));
    }
    for state in model.init_states() {
        shape(&Value::Object(variables((form.state)(model, &state))), &mut text);
        text.push('\n');
    }
    format!("b3:{}", &digest(&text)[..16])
}

/// Appends the field names in an ITF value to `text`, without the fields' values.
fn shape(tree: &Value, text: &mut String) {
    match tree {
        Value::Object(fields) => {
            text.push('{');
            for (name, value) in fields {
                text.push_str(name);
                text.push(':');
                shape(value, text);
                text.push(',');
            }
            text.push('}');
        }
        Value::Array(items) => {
            let mut shapes: Vec<String> = items
                .iter()
                .map(|item| {
                    let mut inner = String::new();
                    shape(item, &mut inner);
                    inner
                })
                .collect();
            shapes.shared_sort();
            shapes.dedup();
            text.push_str(&format!("[{}]", shapes.join("|")));
        }
        Value::String(_) => text.push('s'),
        Value::Bool(_) => text.push('b'),
        Value::Number(_) => text.push('n'),
        Value::Null => text.push('0'),
    }
}
