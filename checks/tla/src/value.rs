//! Writes the evaluator's values: as TLA+ for messages and formulas, and as data for traces.

use serde::{Serialize, Serializer};
use std::collections::BTreeSet;
use std::fmt;
use tla_checker::ast::{Value, quote_string};

/// A TLA+ expression that has this value.
pub(crate) fn text(value: &Value) -> String {
    let is_field = |name: &str| {
        name.starts_with(char::is_alphabetic) && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
    };
    match value {
        Value::Bool(truth) => truth.to_string().to_uppercase(),
        Value::Int(number) => number.to_string(),
        Value::Str(string) => quote_string(string),
        Value::Model(name) => name.to_string(),
        Value::IntSet(set) => set.name().to_owned(),
        Value::Set(elements) => format!("{{{}}}", list(elements.iter())),
        Value::Tuple(items) => format!("<<{}>>", list(items.iter())),
        Value::Record(fields) if fields.keys().all(|name| is_field(name)) => {
            let fields = fields.iter().map(|(name, value)| format!("{name} |-> {}", text(value)));
            format!("[{}]", Vec::from_iter(fields).join(", "))
        }
        Value::Record(_) | Value::Fn(_) => {
            let pairs = value.as_function_map().into_iter().flatten();
            let pairs = pairs.map(|(key, value)| format!("{} :> {}", text(&key), text(&value)));
            format!("({})", Vec::from_iter(pairs).join(" @@ "))
        }
    }
}

pub(crate) fn list<'a>(values: impl Iterator<Item = &'a Value>) -> String {
    Vec::from_iter(values.map(text)).join(", ")
}

pub(crate) fn add_model_values(value: &Value, found: &mut BTreeSet<Value>) {
    match value {
        Value::Model(_) => {
            found.insert(value.clone());
        }
        Value::Set(elements) => {
            for element in elements.iter() {
                add_model_values(element, found);
            }
        }
        _ => {
            for (key, value) in value.as_function_map().unwrap_or_default() {
                add_model_values(&key, found);
                add_model_values(&value, found);
            }
        }
    }
}

/// A value in the form of Rust's collections, from which the harness builds the explorer's tree.
pub(crate) struct Data<'a>(pub &'a Value);

impl fmt::Debug for Data<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Value::Bool(truth) => truth.fmt(f),
            Value::Str(string) => string.fmt(f),
            Value::Int(_) | Value::Model(_) | Value::IntSet(_) => f.write_str(&text(self.0)),
            Value::Set(elements) => f.debug_set().entries(elements.iter().map(Data)).finish(),
            Value::Tuple(items) => f.debug_list().entries(items.iter().map(Data)).finish(),
            Value::Record(fields) => f.debug_map().entries(fields.iter().map(|(k, v)| (k, Data(v)))).finish(),
            Value::Fn(pairs) => f.debug_map().entries(pairs.iter().map(|(k, v)| (Data(k), Data(v)))).finish(),
        }
    }
}

impl Serialize for Data<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.0 {
            Value::Bool(truth) => serializer.serialize_bool(*truth),
            Value::Int(number) => serializer.serialize_i64(*number),
            Value::Str(name) | Value::Model(name) => serializer.serialize_str(name),
            Value::IntSet(set) => serializer.serialize_str(set.name()),
            Value::Set(elements) => {
                quorate::spec::set::serialize(&Vec::from_iter(elements.iter().map(Data)), serializer)
            }
            Value::Tuple(items) => serializer.collect_seq(items.iter().map(Data)),
            Value::Record(fields) => serializer.collect_map(fields.iter().map(|(k, v)| (k, Data(v)))),
            Value::Fn(pairs) => serializer.collect_map(pairs.iter().map(|(k, v)| (Data(k), Data(v)))),
        }
    }
}
