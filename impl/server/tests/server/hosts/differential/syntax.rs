//! Writes JSON as HCL, with a random choice among equivalent forms.

use fastrand::Rng;
use serde_json::Value;

/// The fields of an object.
pub(super) fn hcl(rng: &mut Rng, object: &Value) -> String {
    let mut text = String::new();
    for (key, value) in object.as_object().unwrap() {
        let name = if rng.u8(..5) == 0 { format!("{key:?}") } else { key.clone() };
        match value {
            Value::Array(items) if items.first().is_some_and(Value::is_object) && rng.bool() => {
                for item in items {
                    text += &format!("{name} {}\n", literal(rng, item));
                }
            }
            // A second label makes Consul panic.
            Value::Object(fields) if key == "tagged_addresses" && fields.len() == 1 && rng.bool() => {
                for (label, item) in fields {
                    let label = if rng.bool() { format!("{label:?}") } else { label.clone() };
                    text += &format!("{name} {label} {}\n", literal(rng, item));
                }
            }
            Value::Object(_) if rng.bool() => text += &format!("{name} {}\n", literal(rng, value)),
            _ => {
                let end = rng.choice(["\n", ",\n", " # note\n", " /* note */\r\n"]).unwrap();
                text += &format!("{name} = {}{end}", literal(rng, value));
            }
        }
    }
    text
}

fn literal(rng: &mut Rng, value: &Value) -> String {
    match value {
        Value::Object(_) => format!("{{\n{}}}", hcl(rng, value)),
        Value::Array(items) => {
            let items: String = items.iter().map(|item| literal(rng, item) + ",").collect();
            format!("[{items}]")
        }
        Value::Number(number) if let Some(number) = number.as_u64() => match rng.u8(..20) {
            0 => format!("{number:#x}"),
            1 => format!("0{number:o}"),
            _ => number.to_string(),
        },
        _ => value.to_string(),
    }
}
