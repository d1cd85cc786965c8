//! Converts any serde value to JSON in the Informal Trace Format (ITF).
//!
//! These rules suit all readers of the format: integers are `#bigint` (some parsers cut JSON's integers); there is no
//! `null` and no fraction; `Option` and enums are records of `tag` and `value`; tuples are `#tup`, maps `#map`, sets
//! `#set`. Sets and maps are sorted, so that equal values give equal bytes. Sources: Apalache's ADR-015, and the
//! readers in the `itf` crate, Quint and the editor plug-in.

use super::captured::{CaptureError, Captured, LEVELS, Shape, Whole, capture};
use crate::trace::sorting::SharedSort;
use serde::Serialize;
use serde_json::{Map, Value, json};
use std::fmt::Display;

/// Converts `value` to JSON in the Informal Trace Format (ITF), which traces use for states and actions.
///
/// # Errors
/// The error of the value's own `Serialize`; nothing else fails. Values nested deeper than 300 levels are replaced by
/// `#unserializable`.
pub fn to_itf<T: Serialize + ?Sized>(value: &T) -> Result<Value, CaptureError> {
    capture(value).map(tree_of)
}

/// Like [`to_itf`]. `rename` gets the type and the number of each newtype, and may replace the number by a text.
pub(crate) fn to_itf_with<T: Serialize>(value: &T, rename: Rename<'_>) -> Result<Value, CaptureError> {
    capture(value).map(|value| tree_of(renamed(value, rename)))
}

type Rename<'a> = &'a dyn Fn(&str, u128) -> Option<String>;

fn renamed(value: Captured, rename: Rename<'_>) -> Captured {
    let Captured::Whole(mut whole) = value else { return value };
    if let (Shape::Newtype(name), None, [Captured::Unsigned(number)]) =
        (whole.shape, whole.tag, &whole.parts[..])
        && let Some(text) = rename(name, *number)
    {
        return Captured::Text(text);
    }

    whole.parts = whole.parts.into_iter().map(|part| renamed(part, rename)).collect();
    Captured::Whole(whole)
}

/// Replaces each struct that has exactly the integer fields `names` by their values, joined with dots.
pub(super) fn join_with_dots(value: &mut Value, names: &[&str]) {
    match value {
        _ if names.is_empty() => {}
        Value::Array(items) => items.iter_mut().for_each(|item| join_with_dots(item, names)),
        Value::Object(fields) => {
            let numbers: Option<Vec<&str>> =
                names.iter().map(|name| fields.get(*name)?["#bigint"].as_str()).collect();
            match numbers.filter(|_| fields.len() == names.len()) {
                Some(numbers) => *value = numbers.join(".").into(),
                None => fields.values_mut().for_each(|field| join_with_dots(field, names)),
            }
        }
        _ => {}
    }
}

/// Converts a captured serde value to an ITF value.
pub(super) fn tree_of(value: Captured) -> Value {
    match value {
        Captured::Bool(value) => Value::Bool(value),
        Captured::Signed(number) => integer(number),
        Captured::Unsigned(number) => integer(number),
        Captured::Single(number) => json!({ "#unserializable": number.to_string() }),
        Captured::Double(number) => json!({ "#unserializable": number.to_string() }),
        Captured::Text(text) => Value::String(text),
        Captured::Bytes(bytes) => bytes.iter().map(integer).collect(),
        Captured::None => variant("None", tuple(Vec::new())),
        Captured::Unit => tuple(Vec::new()),
        Captured::Tag(tag) => variant(tag, tuple(Vec::new())),
        Captured::TooDeep => json!({ "#unserializable": format!("nested deeper than {LEVELS} levels") }),
        Captured::Whole(whole) => joined(whole),
    }
}

fn joined(Whole { shape, tag, names, parts }: Whole) -> Value {
    let mut parts = parts.into_iter().map(tree_of);
    let content = match shape {
        Shape::Some => variant("Some", parts.next().unwrap_or_default()),
        Shape::Newtype(name) => match (name, parts.next().unwrap_or_default()) {
            (quorate_spec::set::NAME, Value::Array(items)) => set(items),
            (_, inner) => inner,
        },
        Shape::List => Value::Array(parts.collect()),
        Shape::Tuple => tuple(parts.collect()),
        Shape::Map => map(std::iter::from_fn(|| parts.next().zip(parts.next())).collect()),
        Shape::Record => structure(record(names.into_iter().map(field_name).zip(parts))),
    };
    match tag {
        Some(tag) => variant(tag, content),
        None => content,
    }
}

/// A record of these fields. It avoids `collect`, which would instantiate a sort for each iterator type.
pub(crate) fn record(fields: impl IntoIterator<Item = (String, Value)>) -> Map<String, Value> {
    let mut record = Map::new();
    record.extend(fields);
    record
}

/// The key that marks a struct as one. It is no field, so it counts neither in comparisons nor in fingerprints.
pub(super) const STRUCT_MARK: &str = "#meta";

/// A struct with these fields. ITF writes a variant as a record too, so a struct that looks like one gets a mark.
pub(super) fn structure(mut fields: Map<String, Value>) -> Value {
    if may_be_variant(&fields) {
        fields.insert(STRUCT_MARK.to_owned(), json!({ "type": "struct" }));
    }
    Value::Object(fields)
}

/// Whether a record has the shape in which we write a variant. serde may rename its tag to any text.
pub(super) fn may_be_variant(fields: &Map<String, Value>) -> bool {
    fields.len() == 2 && fields.get("tag").is_some_and(Value::is_string) && fields.contains_key("value")
}

/// The tag and the content, if a record has just `tag` and `value`, and its tag is a capitalised name or its value is
/// the unit.
pub(super) fn as_variant(fields: &Map<String, Value>) -> Option<(&str, &Value)> {
    let tag = fields.get("tag")?.as_str()?;
    let value = fields.get("value")?;

    let is_name = tag.starts_with(char::is_uppercase) && !tag.contains(' ');
    let is_unit = value["#tup"].as_array().is_some_and(Vec::is_empty);
    (fields.len() == 2 && (is_name || is_unit)).then_some((tag, value))
}

/// The fields of a record, without the mark of a struct.
pub(super) fn fields_of(record: &Map<String, Value>) -> impl Iterator<Item = (&String, &Value)> {
    record.iter().filter(|(name, _)| *name != STRUCT_MARK)
}

/// An integer of any size.
pub(crate) fn integer(number: impl Display) -> Value {
    wrapped("#bigint", Value::String(number.to_string()))
}

/// A record with one field. It moves `value`, whereas `json!` would copy it at every level of nesting.
fn wrapped(name: &str, value: Value) -> Value {
    Value::Object(record([(name.to_owned(), value)]))
}

/// The tuple of `items`; the unit is the empty tuple.
pub(crate) fn tuple(items: Vec<Value>) -> Value {
    wrapped("#tup", Value::Array(items))
}

/// The variant `tag` with its content.
pub(crate) fn variant(tag: &str, value: Value) -> Value {
    Value::Object(record([("tag".to_owned(), Value::from(tag)), ("value".to_owned(), value)]))
}

/// The set of `items`, sorted and without duplicates.
pub(crate) fn set(mut items: Vec<Value>) -> Value {
    items.shared_sort_by_key(canonical);
    items.dedup();
    wrapped("#set", Value::Array(items))
}

/// The map of `pairs`, sorted by key.
pub(crate) fn map(mut pairs: Vec<(Value, Value)>) -> Value {
    pairs.shared_sort_by_key(|(key, _)| canonical(key));
    let pairs = pairs.into_iter().map(|(key, value)| Value::Array(vec![key, value]));
    wrapped("#map", pairs.collect())
}

/// The canonical text of an ITF value: fields sorted, no spaces. Equal values have equal texts.
pub fn canonical(tree: &Value) -> String {
    let mut text = Vec::new();
    write_canonical(tree, &mut text);
    String::from_utf8(text).expect("JSON is UTF-8")
}

fn write_canonical(tree: &Value, text: &mut Vec<u8>) {
    match tree {
        Value::Array(items) => {
            text.push(b'[');
            for (index, item) in items.iter().enumerate() {
                if index > 0 {
                    text.push(b',');
                }
                write_canonical(item, text);
            }
            text.push(b']');
        }
        Value::Object(fields) => write_canonical_record(fields_of(fields).collect(), text),
        leaf => serde_json::to_writer(text, leaf).expect("writing to memory cannot fail"),
    }
}

/// Appends the canonical text of a record with these fields.
pub(super) fn write_canonical_record(mut fields: Vec<(&String, &Value)>, text: &mut Vec<u8>) {
    fields.sort_by_key(|(name, _)| *name);

    text.push(b'{');
    for (index, (name, value)) in fields.into_iter().enumerate() {
        if index > 0 {
            text.push(b',');
        }
        serde_json::to_writer(&mut *text, name).expect("writing to memory cannot fail");
        text.push(b':');
        write_canonical(value, text);
    }
    text.push(b'}');
}

/// Escapes a field name that begins with `#`, because ITF reserves such names.
fn field_name(name: &str) -> String {
    if name.starts_with('#') { format!("_{name}") } else { name.to_owned() }
}
