//! Turns a definition in a file into the body of its endpoint. Consul reads the two by slightly different rules.

use super::hcl::into_items;
use crate::consul::input::is_named;
use serde_json::{Map, Value};

/// The fields with a service's checks, in the order in which Consul numbers them; and in that of releases up to 0.1.3.
pub(super) const CHECK_ORDER: [&str; 2] = ["Checks", "Check"];
pub(super) const OLD_CHECK_ORDER: [&str; 2] = ["Check", "Checks"];

type Fields = Map<String, Value>;

/// Removes a field in all its spellings, and returns its items.
fn take(fields: &mut Fields, name: &str) -> Vec<Value> {
    let mut items = Vec::new();
    fields.retain(|key, value| {
        if is_named(key, name) {
            items.extend(into_items(value.take()));
        }
        !is_named(key, name)
    });
    items
}

/// A map may be written as a list of blocks.
fn merge_blocks(value: &mut Value) {
    if value.as_array().is_some_and(|items| items.iter().all(Value::is_object)) {
        let mut merged = Fields::new();
        for block in into_items(value.take()).iter_mut().filter_map(Value::as_object_mut) {
            merged.append(block);
        }
        *value = merged.into();
    }
}

fn merge_maps(fields: &mut Fields) {
    for (key, value) in fields {
        if ["Meta", "Weights", "TaggedAddresses", "Header"].iter().any(|name| is_named(key, name)) {
            merge_blocks(value);
        }

        let Value::Object(map) = value else { continue };
        if is_named(key, "TaggedAddresses") {
            for address in map.values_mut() {
                merge_blocks(address);
            }
        } else if is_named(key, "Weights") {
            for name in ["Passing", "Warning"] {
                let weight = take(map, name).pop().unwrap_or(1.into());
                map.insert(name.to_owned(), weight);
            }
        }
    }
}

pub(super) fn service_body(definition: Value, order: [&str; 2]) -> Value {
    let Value::Object(mut body) = definition else { return definition };
    merge_maps(&mut body);

    let mut checks = order.map(|name| take(&mut body, name)).concat();
    for check in checks.iter_mut().filter_map(Value::as_object_mut) {
        merge_maps(check);
        // Consul accepts these here, and takes both from the service.
        take(check, "ServiceID");
        take(check, "Token");
        if let Some(id) = take(check, "ID").pop() {
            check.insert("CheckID".to_owned(), id);
        }
    }

    body.insert("Checks".to_owned(), checks.into());
    body.into()
}

/// Also returns whether the check has a name. The endpoint needs one, and a file does not.
pub(super) fn check_body(definition: Value) -> (Value, bool) {
    let Value::Object(mut body) = definition else { return (definition, true) };
    merge_maps(&mut body);

    let id = body.iter().find(|(key, _)| is_named(key, "ID")).map(|(_, id)| id.clone());
    let name = take(&mut body, "Name").pop().filter(|name| name != "");
    let has_name = name.is_some();
    body.insert("Name".to_owned(), name.or(id).into());
    (body.into(), has_name)
}
