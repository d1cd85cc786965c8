//! Reads a trace. Errors name the problem and its location; no input causes a panic.

use super::apalache::decode_lasso;
use super::error::TraceError;
use super::format::{Harness, SCHEMA, SOURCE_LINE, Trace};
use super::json;
use super::states::{Edit, Frame, States};
use super::tlc;
use crate::trace::sorting::inserted;
use quorate_spec::words::plural;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use std::collections::BTreeSet;
use std::path::Path;

fn malformed(at: impl Into<String>, problem: impl Into<String>) -> TraceError {
    TraceError::Malformed { at: at.into(), problem: problem.into() }
}

/// Parses a file of any supported tool, and converts it to ITF.
pub(crate) fn parse_as_itf(text: &str) -> Result<Value, TraceError> {
    let parsed = json::parse(text).map_err(|error| tlc::console_output_error(text).unwrap_or(error))?;
    match parsed {
        Value::Array(mut traces) if !traces.is_empty() && traces.iter().all(tlc::is_trace) => {
            match traces.len() {
                1 => Ok(decode_lasso(tlc::from_tlc(traces.remove(0)))),
                count => Err(malformed(
                    "the file",
                    format!("expected one trace, found a list of {count}; save each in its own file"),
                )),
            }
        }
        other => Ok(decode_lasso(tlc::from_tlc(other))),
    }
}

impl Trace {
    /// Reads a file.
    ///
    /// # Errors
    /// [`TraceError`] names the problem and its location.
    pub fn load(path: &Path) -> Result<Trace, TraceError> {
        Trace::from_json(&Trace::text(path)?)
    }

    /// The text of a file, in UTF-8 or UTF-16.
    pub(crate) fn text(path: &Path) -> Result<String, TraceError> {
        let failed = |source| TraceError::Io { path: path.to_owned(), source };
        if !std::fs::metadata(path).map_err(failed)?.is_file() {
            // Opening a pipe would block, and a device may never end.
            return Err(failed(std::io::Error::new(
                std::io::ErrorKind::InvalidInput,
                "this is not a regular file",
            )));
        }
        let bytes = std::fs::read(path).map_err(failed)?;
        json::text(&bytes)
    }

    /// Parses the text of a trace file.
    ///
    /// # Errors
    /// [`TraceError`] names the problem and its location.
    pub fn from_json(text: &str) -> Result<Trace, TraceError> {
        let Value::Object(mut top) = parse_as_itf(text)? else {
            return Err(malformed("the file", "expected a JSON object"));
        };
        let meta: Map<String, Value> = part(&mut top, "#meta", "")?.unwrap_or_default();
        let text_of = |name: &str| meta.get(name).and_then(Value::as_str).unwrap_or_default().to_owned();
        let mut trace = Trace {
            source: text_of("source"),
            status: text_of("status"),
            description: text_of("description"),
            vars: unique(part(&mut top, "vars", "")?.unwrap_or_default()),
            loop_start: part(&mut top, "loop", "")?,
            ..Trace::default()
        };
        let states: Vec<Value> =
            part(&mut top, "states", "")?.ok_or_else(|| malformed("states", "this key is required"))?;
        let harness: Option<Map<String, Value>> = part(&mut top, "harness", "")?;
        let deltas = read_harness(&mut trace, harness)?;
        trace.states = read_states(states, deltas)?;
        trace.check_references()?;
        Ok(trace)
    }

    /// Checks that every reference in the trace points to an existing state, step or message.
    fn check_references(&self) -> Result<(), TraceError> {
        let count = self.states.len();
        if count == 0 {
            return Err(malformed("states", "expected at least one state"));
        }
        let inside = |at: String, step: Option<usize>| match step {
            Some(step) if step >= count => Err(malformed(
                at,
                format!("step {step} does not exist: the trace has {}", plural(count, "state")),
            )),
            _ => Ok(()),
        };
        inside("loop".to_owned(), self.loop_start)?;
        let Some(harness) = &self.harness else { return Ok(()) };
        inside("harness.check.at".to_owned(), harness.check.at)?;
        same_length("harness.steps", harness.steps.len(), count)?;
        if !harness.alternatives.is_empty() {
            same_length("harness.alternatives", harness.alternatives.len(), count)?;
        }
        for (index, message) in harness.messages.iter().enumerate() {
            inside(format!("harness.messages[{index}].sent"), Some(message.sent))?;
            inside(format!("harness.messages[{index}].recv"), message.recv)?;
        }
        if !harness.expected.is_empty() {
            same_length("harness.expected", harness.expected.len(), count)?;
        }
        for (index, op) in harness.ops.iter().enumerate() {
            inside(format!("harness.ops[{index}].call"), Some(op.call))?;
            inside(format!("harness.ops[{index}].ret"), op.ret)?;
        }
        for (index, span) in harness.spans.iter().enumerate() {
            inside(format!("harness.spans[{index}].from"), Some(span.from))?;
            inside(format!("harness.spans[{index}].to"), span.to)?;
        }
        for row in &harness.properties {
            let at = format!("harness.properties.{}.values", row.name);
            same_length(&at, row.values.chars().count(), count)?;
            if let Some(odd) = row.values.chars().find(|c| !"TF?.".contains(*c)) {
                return Err(malformed(at, format!("{odd:?} is not one of T, F, ? and .")));
            }
            let fails: Vec<usize> =
                row.values.chars().enumerate().filter(|(_, c)| *c == 'F').map(|(at, _)| at).collect();
            if let Some(at) = row.why.keys().find(|at| !fails.contains(at)) {
                let part = format!("harness.properties.{}.why", row.name);
                return Err(malformed(
                    part,
                    format!("state {at} has a reason, but the property does not fail there"),
                ));
            }
        }
        let known: BTreeSet<&str> = inserted(harness.messages.iter().map(|message| message.id.as_str()));
        for (index, step) in harness.steps.iter().enumerate() {
            let mut named = step.recv.iter().chain(&step.sends).chain(&step.drops);
            if let Some(id) = named.find(|id| !known.contains(id.as_str())) {
                return Err(malformed(
                    format!("harness.steps[{index}]"),
                    format!("message {id} does not exist"),
                ));
            }
        }
        Ok(())
    }
}

fn same_length(at: &str, length: usize, count: usize) -> Result<(), TraceError> {
    if length == count {
        return Ok(());
    }
    Err(malformed(at, format!("expected {}, one per state, got {length}", plural(count, "entry"))))
}

/// Removes the field `name` from a JSON object, and deserializes it.
fn part<T: DeserializeOwned>(
    object: &mut Map<String, Value>,
    name: &str,
    within: &str,
) -> Result<Option<T>, TraceError> {
    // Other tools write `null` for a missing field.
    let Some(value) = object.remove(name).filter(|value| !value.is_null()) else { return Ok(None) };
    let at = format!("{within}{name}");
    serde_json::from_value(value).map(Some).map_err(|error| malformed(at, error.to_string()))
}

/// Removes the list `name` from a JSON object, and deserializes it. An error gives the index of the invalid
/// item.
fn list<T: DeserializeOwned>(object: &mut Map<String, Value>, name: &str) -> Result<Vec<T>, TraceError> {
    let items: Vec<Value> = part(object, name, "harness.")?.unwrap_or_default();
    let read = |(index, item)| {
        serde_json::from_value(item).map_err(|error: serde_json::Error| {
            malformed(format!("harness.{name}[{index}]"), error.to_string())
        })
    };
    items.into_iter().enumerate().map(read).collect()
}

fn unique(names: Vec<String>) -> Vec<String> {
    let mut kept: Vec<String> = Vec::new();
    for name in names {
        if !kept.contains(&name) {
            kept.push(name);
        }
    }
    kept
}

/// Reads the key `harness` into `trace`, and returns the deltas between keyframes.
fn read_harness(
    trace: &mut Trace,
    harness: Option<Map<String, Value>>,
) -> Result<Vec<Option<Vec<Edit>>>, TraceError> {
    let Some(mut parts) = harness else { return Ok(Vec::new()) };
    let schema: String = part(&mut parts, "schema", "harness.")?.unwrap_or_default();
    if schema != SCHEMA {
        trace.notices.push(format!("expected the schema {SCHEMA:?}, got {schema:?}: shown as a plain trace"));
        return Ok(Vec::new());
    }
    let deltas = list(&mut parts, "deltas")?;
    trace.harness = Some(Harness {
        schema,
        check: part(&mut parts, "check", "harness.")?.unwrap_or_default(),
        actors: list(&mut parts, "actors")?,
        messages: list(&mut parts, "messages")?,
        steps: list(&mut parts, "steps")?,
        properties: list(&mut parts, "properties")?,
        alternatives: list(&mut parts, "alternatives")?,
        annotations: list(&mut parts, "annotations")?,
        ops: list(&mut parts, "ops")?,
        spans: list(&mut parts, "spans")?,
        expected: list(&mut parts, "expected")?,
        evidence: list(&mut parts, "evidence")?,
        extra: parts,
    });
    Ok(deltas)
}

fn read_states(states: Vec<Value>, deltas: Vec<Option<Vec<Edit>>>) -> Result<States, TraceError> {
    let mut whole = Vec::new();
    for (index, state) in states.into_iter().enumerate() {
        let Value::Object(mut vars) = state else {
            return Err(malformed(format!("states[{index}]"), "expected a JSON object"));
        };
        if let Some(source) = vars.remove("#meta").and_then(|meta| meta.get("source").cloned()) {
            vars.insert(SOURCE_LINE.to_owned(), source);
        }
        whole.push(Value::Object(vars));
    }
    if deltas.is_empty() {
        return Ok(whole.into_iter().collect());
    }
    let mut all = States::default();
    let mut keyframes = whole.into_iter();
    for (index, edits) in deltas.into_iter().enumerate() {
        let frame = match edits {
            Some(edits) => Frame::Edits(edits),
            None => Frame::Whole(keyframes.next().ok_or_else(|| {
                malformed(format!("harness.deltas[{index}]"), "its keyframe is missing from states")
            })?),
        };
        all.push_frame(frame).map_err(|problem| malformed(format!("harness.deltas[{index}]"), problem))?;
    }
    match keyframes.next() {
        Some(_) => Err(malformed("states", "more keyframes than harness.deltas says")),
        None => Ok(all),
    }
}
