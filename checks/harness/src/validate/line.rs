//! Parses one line of a log, and separates the program's fields from those of its logger.

use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::{Map, Value};
use std::fmt;

const LEVELS: [&str; 5] = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR"];

/// The fields that `tracing` writes before those of a flattened event, and after them.
const LEADING: [&str; 2] = ["timestamp", "level"];
const TRAILING: [&str; 7] = ["target", "filename", "line_number", "span", "spans", "threadName", "threadId"];

/// The fields that make a line an event.
const RESERVED: [&str; 4] = ["action", "state", "send", "receive"];

/// Whether a field names or links its event, or is one that loggers add.
pub(super) fn is_metadata(name: &str) -> bool {
    ["action", "send", "receive", "message", "time"].contains(&name)
        || LEADING.contains(&name)
        || TRAILING.contains(&name)
}

/// The first part of a dotted path.
pub(super) fn root(path: &str) -> &str {
    path.split('.').next().unwrap_or(path)
}

pub(super) fn shortened(text: &str, characters: usize) -> String {
    match text.char_indices().nth(characters) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

#[derive(Default)]
pub(super) struct Line {
    /// The fields of the event and of its spans.
    pub(super) fields: Map<String, Value>,
    /// The names of those that come from a span.
    pub(super) inherited: Vec<String>,
    /// The fields that `tracing` has put next to those of a flattened event.
    pub(super) envelope: Map<String, Value>,
}

impl Line {
    pub(super) fn parse(text: &str) -> Result<Line, String> {
        let Entries(mut entries) = serde_json::from_str(text).map_err(|error| {
            let cause = error.to_string().replace("line 1 column", "column");
            format!("expected a JSON object on one line: {cause}")
        })?;
        let has_spans = entries.iter().any(|(name, _)| name == "span" || name == "spans");

        let mut line = Line::default();
        if entries.iter().all(|(name, _)| name != "action")
            && let Some((_, Value::Object(own))) = entries.iter_mut().find(|(name, _)| name == "fields")
        {
            line.fields = std::mem::take(own);
        } else {
            line.envelope = take_envelope(&mut entries);
            line.fields.extend(entries);
        }

        // A field `span` of another shape is the program's own.
        if has_spans && let Ok(Spans { span, spans }) = serde_json::from_str(text) {
            for span in spans.into_iter().chain(span).rev() {
                line.inherit(span);
            }
        }
        Ok(line)
    }

    /// Adds the fields of a span that neither the event nor an inner span has.
    fn inherit(&mut self, Entries(mut span): Entries) {
        // The name of the span follows its fields, one of which may be `name` too.
        if let Some(index) = span.iter().rposition(|(name, _)| name == "name") {
            span.remove(index);
        }

        for (name, value) in span {
            // A span covers many lines, so it cannot say which of them is a step, or what the state is after it.
            let name = if RESERVED.contains(&root(&name)) { format!("span.{name}") } else { name };
            if !self.fields.contains_key(&name) {
                self.inherited.push(name.clone());
                self.fields.insert(name, value);
            }
        }
    }
}

/// Removes the logger's fields from a flattened event of `tracing`. The program's may have the same names.
fn take_envelope(entries: &mut Vec<(String, Value)>) -> Map<String, Value> {
    let mut envelope = Map::new();
    let level = usize::from(entries.first().is_some_and(|(name, _)| name == "timestamp"));
    let is_tracing = entries
        .get(level)
        .is_some_and(|(name, value)| name == "level" && LEVELS.iter().any(|level| value == level));

    if is_tracing {
        envelope.extend(entries.drain(..=level));

        // Only those at the end, and in the logger's order, are its own.
        for trailing in TRAILING.into_iter().rev() {
            envelope.extend(entries.pop_if(|(name, _)| name == trailing));
        }
    }
    envelope
}

#[derive(serde::Deserialize)]
struct Spans {
    span: Option<Entries>,
    /// The outermost comes first.
    #[serde(default)]
    spans: Vec<Entries>,
}

/// The entries of an object in their order, including those with the same name.
struct Entries(Vec<(String, Value)>);

impl<'de> Deserialize<'de> for Entries {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Entries(Vec::new()))
    }
}

impl<'de> Visitor<'de> for Entries {
    type Value = Entries;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut object: A) -> Result<Entries, A::Error> {
        while let Some(entry) = object.next_entry()? {
            self.0.push(entry);
        }
        Ok(self)
    }
}
