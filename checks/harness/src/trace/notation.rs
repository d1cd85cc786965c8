//! What the values in a trace mean: their structure, their equality and their text.

use super::tree::{as_variant, canonical, fields_of};
use serde_json::{Map, Value};
use std::collections::BTreeSet;

/// The conventions of the language that a trace comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Notation {
    /// Rust and Quint: the second element of `pc` is `pc.1`.
    Itf,
    /// TLA+: it is `pc[2]`.
    Tla,
    /// TLA+ as TLC writes it, which has no variants.
    Tlc,
}

/// The structure of an ITF value, with wrappers such as `#set` and `#map` removed.
pub(super) enum Form<'a> {
    Record(&'a Map<String, Value>),
    Variant(&'a str, &'a Value),
    Set(&'a [Value]),
    Map(&'a [Value]),
    List(&'a [Value]),
    Leaf,
}

impl Notation {
    /// The index of a sequence's first element.
    pub(super) fn first_index(self) -> usize {
        usize::from(self != Notation::Itf)
    }

    /// The path of the field, key or index `name` below `path`.
    pub(super) fn join(self, path: &str, name: &str) -> String {
        let is_field = || {
            name.starts_with(|c: char| c.is_ascii_alphabetic())
                && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
        };
        match path {
            "" => name.to_owned(),
            _ if self == Notation::Itf || is_field() => format!("{path}.{name}"),
            _ => format!("{path}[{name}]"),
        }
    }

    /// Classifies a value.
    pub(super) fn form(self, value: &Value) -> Form<'_> {
        match value {
            Value::Array(items) => Form::List(items),
            Value::Object(fields) => {
                let items = |name| fields.get(name).and_then(Value::as_array).map(Vec::as_slice);
                if let Some(items) = items("#set") {
                    Form::Set(items)
                } else if let Some(pairs) = items("#map") {
                    Form::Map(pairs)
                } else if let Some(items) = items("#tup") {
                    Form::List(items)
                } else if let Some((tag, inner)) = as_variant(fields)
                    && self != Notation::Tlc
                {
                    Form::Variant(tag, inner)
                } else if fields_of(fields).any(|(name, _)| name.starts_with('#')) {
                    Form::Leaf
                } else {
                    Form::Record(fields)
                }
            }
            _ => Form::Leaf,
        }
    }

    /// A value in a readable notation.
    pub(super) fn show(self, value: &Value) -> String {
        let show = |value: &Value| self.show(value);
        let all = |items: &[Value]| items.iter().map(show).collect::<Vec<_>>().join(", ");
        match self.form(value) {
            Form::List(items) if value.is_array() => format!("[{}]", all(items)),
            Form::List(items) => format!("({})", all(items)),
            Form::Set(items) => format!("{{{}}}", all(items)),
            Form::Map(pairs) => {
                let pair = |pair: &Value| format!("{}: {}", show(&pair[0]), show(&pair[1]));
                format!("{{{}}}", pairs.iter().map(pair).collect::<Vec<_>>().join(", "))
            }
            Form::Variant("Some", inner) => show(inner),
            Form::Variant("None", inner) if is_unit(inner) => "none".to_owned(),
            Form::Variant(tag, inner) if is_unit(inner) => tag.to_owned(),
            Form::Variant(tag, inner) => match show(inner) {
                inner if inner == "()" => tag.to_owned(),
                inner if inner.starts_with(['(', '{']) => format!("{tag} {inner}"),
                inner => format!("{tag}({inner})"),
            },
            Form::Record(fields) => {
                let field = |(name, value): (&String, &Value)| format!("{name}: {}", show(value));
                format!("{{{}}}", fields_of(fields).map(field).collect::<Vec<_>>().join(", "))
            }
            Form::Leaf => match value {
                Value::String(text) => text.clone(),
                Value::Object(fields) if fields.len() == 1 => fields
                    .values()
                    .next()
                    .and_then(Value::as_str)
                    .map_or_else(|| canonical(value), str::to_owned),
                other => canonical(other),
            },
        }
    }
}

/// Whether `value` is the payload of a variant without data. Quint has three spellings of it.
fn is_unit(value: &Value) -> bool {
    match Notation::Itf.form(value) {
        Form::List(items) => items.is_empty() && !value.is_array(),
        Form::Record(fields) => fields.is_empty(),
        form => matches!(form, Form::Variant("UNIT", _)),
    }
}

/// Whether two values are equal, whatever the order of their sets and maps and the spelling of their integers.
pub(super) fn same(one: &Value, other: &Value) -> bool {
    one == other || identity(one) == identity(other)
}

/// A text that two values share exactly if they are equal.
pub(super) fn identity(value: &Value) -> String {
    let (kind, parts) = match Notation::Itf.form(value) {
        Form::Leaf => return value["#bigint"].as_str().map_or_else(|| canonical(value), str::to_owned),
        Form::Variant(tag, inner) => return format!("{tag:?}({})", identity(inner)),
        Form::List(items) => ("list", items.iter().map(identity).collect()),
        Form::Set(items) => ("set", sorted(items.iter().map(identity))),
        Form::Map(pairs) => ("map", sorted(pairs.iter().map(identity))),
        Form::Record(fields) => {
            ("record", sorted(fields_of(fields).map(|(name, value)| format!("{name:?}:{}", identity(value)))))
        }
    };
    format!("{kind}({})", parts.join(","))
}

fn sorted(parts: impl Iterator<Item = String>) -> Vec<String> {
    let mut set = BTreeSet::new();
    set.extend(parts);
    set.into_iter().collect()
}
