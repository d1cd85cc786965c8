//! [`Shown`]: a value as messages, labels and traces show it.
//!
//! Its order is alphabetical, and does not depend on the specification. Stored traces rely on that order, so TLC's
//! governs only the evaluation.

use super::kinds::{Infinite, Value};
use serde::{Serialize, Serializer};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// `Display` writes TLA+. `Debug` and `Serialize` write Rust's collections, from which the explorer builds its tree.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Shown {
    Bool(bool),
    Int(i64),
    String(String),
    Model(&'static str),
    Set(BTreeSet<Shown>),
    Function(BTreeMap<Shown, Shown>),
    Record(BTreeMap<String, Shown>),
    Sequence(Vec<Shown>),
    Infinite(Infinite),
}

impl Value {
    pub(crate) fn shown(&self) -> Shown {
        match self {
            Value::Bool(truth) => Shown::Bool(*truth),
            Value::Int(number) => Shown::Int(*number),
            Value::String(name) => Shown::String(name.text().to_owned()),
            Value::Computed(text) => Shown::String(text.to_string()),
            Value::Model(name) => Shown::Model(name.text()),
            Value::Infinite(set) => Shown::Infinite(*set),
            Value::Set(elements) => Shown::Set(elements.iter().map(Value::shown).collect()),
            Value::Sequence(items) => Shown::Sequence(items.iter().map(Value::shown).collect()),
            Value::Function(function) => {
                let values = function.values().iter().map(Value::shown);
                let fields = function.domain().iter().map(|key| key.as_str().map(str::to_owned));
                match fields.collect::<Option<Vec<_>>>() {
                    Some(fields) => Shown::Record(fields.into_iter().zip(values).collect()),
                    None => Shown::Function(function.domain().iter().map(Value::shown).zip(values).collect()),
                }
            }
        }
    }

    /// The value as TLA+, cut off where a message would become hard to read.
    pub(crate) fn brief(&self) -> String {
        const MAX_CHARACTERS: usize = 160;

        let text = self.shown().to_string();
        match text.char_indices().nth(MAX_CHARACTERS) {
            Some((end, _)) => format!("{}…", &text[..end]),
            None => text,
        }
    }
}

pub(super) fn quoted(text: &str) -> String {
    let mut quoted = String::from('"');
    for character in text.chars() {
        match character {
            '"' => quoted += "\\\"",
            '\\' => quoted += "\\\\",
            '\n' => quoted += "\\n",
            '\r' => quoted += "\\r",
            '\t' => quoted += "\\t",
            '\x0c' => quoted += "\\f",
            _ => quoted.push(character),
        }
    }
    quoted + "\""
}

pub(super) fn is_field(name: &str) -> bool {
    name.starts_with(char::is_alphabetic) && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
}

pub(super) fn joined(parts: impl IntoIterator<Item: ToString>, separator: &str) -> String {
    Vec::from_iter(parts.into_iter().map(|part| part.to_string())).join(separator)
}

impl fmt::Display for Shown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Shown::Bool(truth) => f.write_str(if *truth { "TRUE" } else { "FALSE" }),
            Shown::Int(number) => write!(f, "{number}"),
            Shown::String(text) => f.write_str(&quoted(text)),
            Shown::Model(name) => f.write_str(name),
            Shown::Infinite(set) => f.write_str(set.name()),
            Shown::Set(elements) => write!(f, "{{{}}}", joined(elements, ", ")),
            Shown::Sequence(items) => write!(f, "<<{}>>", joined(items, ", ")),
            Shown::Record(fields) if fields.keys().all(|name| is_field(name)) => {
                let fields = fields.iter().map(|(name, value)| format!("{name} |-> {value}"));
                write!(f, "[{}]", joined(fields, ", "))
            }
            Shown::Record(fields) => {
                let pairs = fields.iter().map(|(name, value)| format!("{} :> {value}", quoted(name)));
                write!(f, "({})", joined(pairs, " @@ "))
            }
            Shown::Function(pairs) => {
                let pairs = pairs.iter().map(|(key, value)| format!("{key} :> {value}"));
                write!(f, "({})", joined(pairs, " @@ "))
            }
        }
    }
}

impl fmt::Debug for Shown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Shown::Bool(truth) => write!(f, "{truth}"),
            Shown::String(text) => write!(f, "{text:?}"),
            Shown::Int(_) | Shown::Model(_) | Shown::Infinite(_) => write!(f, "{self}"),
            Shown::Set(elements) => elements.fmt(f),
            Shown::Sequence(items) => items.fmt(f),
            Shown::Record(fields) => fields.fmt(f),
            Shown::Function(pairs) => pairs.fmt(f),
        }
    }
}

impl Serialize for Shown {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Shown::Bool(truth) => serializer.serialize_bool(*truth),
            Shown::Int(number) => serializer.serialize_i64(*number),
            Shown::String(text) => serializer.serialize_str(text),
            Shown::Model(name) => serializer.serialize_str(name),
            Shown::Infinite(set) => serializer.serialize_str(set.name()),
            Shown::Set(elements) => quorate::spec::set::serialize(&Vec::from_iter(elements), serializer),
            Shown::Sequence(items) => serializer.collect_seq(items),
            Shown::Record(fields) => serializer.collect_map(fields),
            Shown::Function(pairs) => serializer.collect_map(pairs),
        }
    }
}
