//! Compares a logged value, which is plain JSON, with a model's, which is in the Informal Trace Format (ITF).

use crate::trace::from_debug;
use serde_json::{Map, Value};

/// The value that has this `Debug` text.
pub(super) fn parsed(text: &str) -> Value {
    from_debug(&format_args!("{text}"))
}

/// The name and the contents of a variant, or of a struct that `Debug` has named.
pub(super) fn as_variant(value: &Value) -> Option<(&str, &Value)> {
    let fields = value.as_object().filter(|fields| fields.len() == 2)?;
    Some((fields.get("tag")?.as_str()?, fields.get("value")?))
}

/// The fields of a struct without a name.
pub(super) fn as_record(value: &Value) -> Option<impl Iterator<Item = (&String, &Value)>> {
    let fields = value.as_object()?.iter().filter(|(name, _)| *name != "#meta");
    let is_record = as_variant(value).is_none() && fields.clone().all(|(name, _)| !name.starts_with('#'));
    is_record.then_some(fields)
}

fn as_sequence(value: &Value) -> Option<&Vec<Value>> {
    value.get("#tup").unwrap_or(value).as_array()
}

/// The items of a set, or the pairs of a map.
fn as_unordered(value: &Value) -> Option<&Vec<Value>> {
    value.get("#set").or(value.get("#map"))?.as_array()
}

fn is_unit(value: &Value) -> bool {
    value["#tup"].as_array().is_some_and(Vec::is_empty)
}

/// The contents of a wrapper whose name a log may omit, such as `Some(3)` or `Id(3)`.
fn unwrapped(value: &Value) -> Option<&Value> {
    let (_, contents) = as_variant(value)?;
    (!is_unit(contents)).then_some(contents)
}

/// The value, and the contents of each of its wrappers.
pub(super) fn layers(value: &Value) -> impl Iterator<Item = &Value> {
    std::iter::successors(Some(value), |value| unwrapped(value))
}

/// A field of a record, a value of a map, an item of a sequence, or the contents of a variant.
pub(super) fn member<'v>(value: &'v Value, name: &str) -> Option<&'v Value> {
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

pub(super) fn matches(logged: &Value, modelled: &Value) -> bool {
    if logged == modelled {
        return true;
    }

    match (logged, as_variant(modelled)) {
        (Value::String(text), _) => matches_text(text, modelled),
        (Value::Null, Some((tag, contents))) => {
            tag == "None" || (as_variant(contents).is_some() && matches(logged, contents))
        }
        (Value::Object(fields), Some((tag, contents))) if fields.len() == 1 && fields.contains_key(tag) => {
            matches(&fields[tag], contents)
        }
        (_, Some(_)) => unwrapped(modelled).is_some_and(|contents| matches(logged, contents)),
        (Value::Object(fields), None) => matches_fields(fields, modelled),
        (Value::Null, None) => is_unit(modelled),
        (Value::Array(items), None) => matches_items(items, modelled, matches),
        (Value::Number(number), None) => match modelled["#unserializable"].as_str() {
            Some(fraction) => fraction.parse().ok() == number.as_f64(),
            None => modelled["#bigint"].as_str() == Some(&number.to_string()),
        },
        (Value::Bool(_), None) => false,
    }
}

/// Compares an object with all entries of a map, or with those parts of another value that it names.
fn matches_fields(logged: &Map<String, Value>, modelled: &Value) -> bool {
    if logged.is_empty() {
        return matches_items(&[], modelled, matches);
    }

    let is_whole = modelled["#map"].as_array().is_none_or(|pairs| pairs.len() == logged.len());
    is_whole
        && logged.iter().all(|(name, part)| member(modelled, name).is_some_and(|other| matches(part, other)))
}

/// Compares a text with a string, the name of a variant, or the `Debug` text of any value.
fn matches_text(text: &str, modelled: &Value) -> bool {
    if layers(modelled).any(|layer| layer == text || as_variant(layer).is_some_and(|(tag, _)| tag == text)) {
        return true;
    }

    let logged = parsed(text);
    layers(modelled).any(|layer| *layer == logged) || matches_parsed(&logged, modelled)
}

/// Compares parsed `Debug` text with a value that serde has written: without the names of structs, and with sets as lists.
fn matches_parsed(logged: &Value, modelled: &Value) -> bool {
    if let Some((tag, contents)) = as_variant(logged) {
        return match as_variant(modelled) {
            Some((other_tag, other)) => tag == other_tag && matches_parsed(contents, other),
            None => tag != "Err" && !is_unit(contents) && matches_parsed(contents, modelled),
        };
    }
    if let Some(items) = as_sequence(logged) {
        return matches_items(items, modelled, matches_parsed);
    }
    if let Some(items) = as_unordered(logged) {
        let others = as_unordered(modelled).or(modelled.as_array());
        return others.is_some_and(|others| matches_in_any_order(items, others, matches_parsed));
    }

    match (as_record(logged), as_record(modelled)) {
        (Some(fields), Some(others)) => {
            let fields: Vec<_> = fields.collect();
            fields.len() == others.count()
                && fields.into_iter().all(|(name, part)| matches_parsed(part, &modelled[name]))
        }
        _ => logged == modelled,
    }
}

type Comparison = fn(&Value, &Value) -> bool;

/// Compares a list with a sequence in order, or with a set or the pairs of a map in any order.
fn matches_items(logged: &[Value], modelled: &Value, agree: Comparison) -> bool {
    if let Some(items) = as_sequence(modelled) {
        return logged.len() == items.len() && logged.iter().zip(items).all(|(one, other)| agree(one, other));
    }
    as_unordered(modelled).is_some_and(|items| matches_in_any_order(logged, items, agree))
}

fn matches_in_any_order(logged: &[Value], items: &[Value], agree: Comparison) -> bool {
    logged.len() == items.len()
        && logged.iter().all(|one| items.iter().any(|other| agree(one, other)))
        && items.iter().all(|other| logged.iter().any(|one| agree(one, other)))
}
