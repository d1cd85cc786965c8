//! Stores what a step logs, and the effects that it makes.

use super::format::{EFFECTS, LOGS};
use crate::logs::Line;
use serde_json::{Map, Value, json};

/// The fields of a step that has these lines.
pub(super) fn fields(lines: &[Line]) -> Map<String, Value> {
    let mut logs = Vec::new();
    let mut effects = Vec::new();
    for line in lines {
        if line.is_effect {
            let Line { level, text, place, callers, .. } = line;
            effects.push(json!({ "method": level, "text": text, "place": place, "callers": callers }));
        } else {
            logs.push(json!(line));
        }
    }

    let mut fields = Map::new();
    for (key, list) in [(LOGS, logs), (EFFECTS, effects)] {
        if !list.is_empty() {
            fields.insert(key.to_owned(), list.into());
        }
    }
    fields
}
