//! The text of `ToString`, which lists the parts of a collection in TLC's order.

use super::kinds::Value;
use super::shown::{is_field, joined};

impl Value {
    pub(crate) fn text(&self) -> String {
        match self {
            Value::Set(elements) => format!("{{{}}}", joined(elements.iter().map(Value::text), ", ")),
            Value::Sequence(items) => format!("<<{}>>", joined(items.iter().map(Value::text), ", ")),
            Value::Function(function) => {
                let pairs = function.domain().iter().zip(function.values());
                if function.domain().iter().all(|key| key.as_str().is_some_and(is_field)) {
                    let field = |(key, value): (&Value, &Value)| {
                        format!("{} |-> {}", key.as_str().unwrap_or_default(), value.text())
                    };
                    return format!("[{}]", joined(pairs.map(field), ", "));
                }
                let pairs = pairs.map(|(key, value)| format!("{} :> {}", key.text(), value.text()));
                format!("({})", joined(pairs, " @@ "))
            }
            _ => self.shown().to_string(),
        }
    }
}
