//! Values as the module Json reads and writes them.

use super::kinds::Value;
use super::shown::joined;
use super::strings::Strings;
use serde_json::Value as Json;

impl Value {
    /// A list becomes a sequence, and an object a record. The error is the part that TLA+ has no value for.
    pub(crate) fn of_json<'j>(json: &'j Json, strings: &Strings) -> Result<Value, &'j Json> {
        Ok(match json {
            Json::Null => return Err(json),
            Json::Bool(truth) => Value::Bool(*truth),
            Json::Number(number) => Value::Int(number.as_i64().ok_or(json)?),
            Json::String(text) => strings.string(text),
            Json::Array(items) => {
                let items = items.iter().map(|item| Value::of_json(item, strings));
                Value::sequence(items.collect::<Result<Vec<_>, _>>()?)
            }
            Json::Object(fields) => {
                let mut pairs = Vec::new();
                for (name, field) in fields {
                    pairs.push((strings.string(name), Value::of_json(field, strings)?));
                }
                Value::function_of_pairs(pairs)
            }
        })
    }

    /// The text of `ToJson`, unless the value has an infinite set. Elements and keys are in TLC's order.
    pub(crate) fn json(&self) -> Option<String> {
        let list = |items: &[Value]| {
            Some(format!("[{}]", joined(items.iter().map(Value::json).collect::<Option<Vec<_>>>()?, ",")))
        };
        match self {
            Value::Bool(truth) => Some(truth.to_string()),
            Value::Int(number) => Some(number.to_string()),
            Value::Model(_) | Value::String(_) | Value::Computed(_) => Some(self.json_string()),
            Value::Infinite(_) => None,
            Value::Set(elements) => list(elements),
            Value::Sequence(items) => list(items),
            Value::Function(_) => self.json_object(),
        }
    }

    /// The text of `ToJsonObject`, if the value is a function. The items of a sequence count from 0.
    pub(crate) fn json_object(&self) -> Option<String> {
        let mut fields = Vec::new();
        for (index, (key, value)) in self.pairs()?.into_iter().enumerate() {
            let key = if matches!(self, Value::Sequence(_)) { Value::count(index) } else { key };
            fields.push(format!("{}:{}", key.json_string(), value.json()?));
        }
        Some(format!("{{{}}}", fields.join(",")))
    }

    fn json_string(&self) -> String {
        Json::from(self.as_str().map_or_else(|| self.text(), str::to_owned)).to_string()
    }
}
