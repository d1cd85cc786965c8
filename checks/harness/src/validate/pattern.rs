//! Compares the plain JSON of an event with a model's values, which are in the Informal Trace Format (ITF).

use super::recording::{METADATA, shortened};
use crate::trace::{parse_debug, show};
use quorate_spec::Kind;
use quorate_spec::words::list;
use serde_json::{Map, Value};

/// What an event says about a step. A field that it lacks may have any value.
pub(super) struct Pattern {
    /// `None` if the event is not a step.
    pub(super) kind: Option<Kind>,
    /// The logged values, by their dotted paths in the action.
    fields: Vec<(String, Value)>,
    /// Those of the state after the step. Their paths begin with `state`.
    state: Vec<(String, Value)>,
}

/// The kind of action with this name.
pub(super) fn kind_named(name: &str, kinds: &[Kind]) -> Result<Kind, String> {
    let kind = kinds.iter().copied().find(|kind| kind.0 == name);
    kind.ok_or_else(|| format!("the model has no action {:?}; it has {}", shortened(name, 60), list(kinds)))
}

impl Pattern {
    pub(super) fn new(mut event: Map<String, Value>, kinds: &[Kind]) -> Result<Pattern, String> {
        let kind = match event.remove("action") {
            Some(Value::String(name)) => Some(kind_named(&name, kinds)?),
            _ => None,
        };

        let (state, fields) = event.into_iter().partition(|(path, _)| root(path) == "state");
        Ok(Pattern { kind, fields, state })
    }

    pub(super) fn observes_state(&self) -> bool {
        !self.state.is_empty()
    }

    /// The logged fields that an action with these arguments does not have.
    pub(super) fn uncompared(&self, arguments: &Map<String, Value>) -> impl Iterator<Item = &str> {
        let names = self.fields.iter().map(|(path, _)| root(path));
        names.filter(|name| !arguments.contains_key(*name) && !METADATA.contains(name))
    }

    /// The differences from an action with these arguments, each of which is wrapped in `Some`.
    pub(super) fn action_differences(&self, arguments: &Map<String, Value>) -> Vec<Difference<'_>> {
        let fields = self.fields.iter();
        fields
            .filter_map(|(path, logged)| difference(path, logged, &arguments.get(root(path))?["value"]))
            .collect()
    }

    pub(super) fn state_differences(&self, state: &Value) -> Vec<Difference<'_>> {
        self.state.iter().filter_map(|(path, logged)| difference(path, logged, state)).collect()
    }
}

/// A field in which the event and the model disagree.
pub(super) struct Difference<'p> {
    path: &'p str,
    logged: &'p Value,
    modelled: Option<Value>,
}

impl std::fmt::Display for Difference<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let logged = shortened(&self.logged.to_string(), 120);
        let modelled =
            self.modelled.as_ref().map_or("absent".to_owned(), |value| shortened(&show(value), 120));
        write!(f, "`{}` is {logged} in the event, but {modelled} in the model", self.path)
    }
}

fn root(path: &str) -> &str {
    path.split('.').next().unwrap_or(path)
}

/// Compares a logged field with the part of `whole` that its path names. `whole` is the value of the path's root.
fn difference<'p>(path: &'p str, logged: &'p Value, whole: &Value) -> Option<Difference<'p>> {
    let modelled = path.split('.').skip(1).try_fold(whole, member);
    if modelled.is_some_and(|modelled| matches(logged, modelled)) {
        return None;
    }
    Some(Difference { path, logged, modelled: modelled.cloned() })
}

/// The name and the contents of a variant, or of a struct that `Debug` has named.
fn as_variant(value: &Value) -> Option<(&str, &Value)> {
    let fields = value.as_object().filter(|fields| fields.len() == 2)?;
    Some((fields.get("tag")?.as_str()?, fields.get("value")?))
}

fn as_sequence(value: &Value) -> Option<&Vec<Value>> {
    value.get("#tup").unwrap_or(value).as_array()
}

/// A field of a record, a value of a map, an item of a sequence, or the contents of a variant.
fn member<'v>(value: &'v Value, name: &str) -> Option<&'v Value> {
    if let Some((tag, contents)) = as_variant(value) {
        return if tag == name { Some(contents) } else { member(contents, name) };
    }
    if let Some(Value::Array(pairs)) = value.get("#map") {
        let key = Value::from(name);
        return pairs.iter().find(|pair| matches(&key, &pair[0])).map(|pair| &pair[1]);
    }

    match as_sequence(value) {
        Some(items) => items.get(name.parse::<usize>().ok()?),
        None => value.get(name),
    }
}

/// Compares an object with all entries of a map, or with those parts of another value that it names.
fn matches_fields(logged: &Map<String, Value>, modelled: &Value) -> bool {
    let is_whole = modelled["#map"].as_array().is_none_or(|pairs| pairs.len() == logged.len());
    is_whole
        && logged.iter().all(|(name, part)| member(modelled, name).is_some_and(|other| matches(part, other)))
}

fn matches(logged: &Value, modelled: &Value) -> bool {
    if logged == modelled || logged.as_str().and_then(parse_debug).as_ref() == Some(modelled) {
        return true;
    }

    match (logged, as_variant(modelled)) {
        (Value::Object(fields), _) => matches_fields(fields, modelled),
        (Value::Null, Some((tag, contents))) => {
            tag == "None" || (as_variant(contents).is_some() && matches(logged, contents))
        }
        (_, Some(("None", _))) => false,
        (_, Some((tag, contents))) => logged == tag || matches(logged, contents),
        (Value::Null, None) => modelled.get("#tup").is_some() && matches_items(&[], modelled),
        (Value::Array(items), None) => matches_items(items, modelled),
        (Value::Number(number), None) => match modelled["#unserializable"].as_str() {
            Some(fraction) => fraction.parse().ok() == number.as_f64(),
            None => modelled["#bigint"].as_str() == Some(&number.to_string()),
        },
        (Value::Bool(_) | Value::String(_), None) => false,
    }
}

/// Compares a list with a sequence in order, or with a set or the pairs of a map in any order.
fn matches_items(logged: &[Value], modelled: &Value) -> bool {
    if let Some(items) = as_sequence(modelled) {
        return logged.len() == items.len()
            && logged.iter().zip(items).all(|(one, other)| matches(one, other));
    }

    let Some(Value::Array(items)) = modelled.get("#set").or(modelled.get("#map")) else { return false };
    logged.len() == items.len()
        && logged.iter().all(|one| items.iter().any(|other| matches(one, other)))
        && items.iter().all(|other| logged.iter().any(|one| matches(one, other)))
}
