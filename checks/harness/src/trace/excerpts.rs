//! Copies the source around each step, log line and panic into a trace, so that an exported page can show it.

use super::format::{EXCERPTS, LOGS, PANIC, PLACE, Trace};
use crate::source;
use serde_json::{Map, Value, json};

/// The number of lines on each side of a place.
const CONTEXT: usize = 5;

pub(crate) fn add(trace: &mut Trace) {
    let Some(harness) = &mut trace.harness else { return };
    let panic = harness.extra.get(PANIC);
    let logs = harness.steps.iter().filter_map(|step| step.extra.get(LOGS)).chain(panic.map(|it| &it[LOGS]));
    let placed = logs.filter_map(Value::as_array).flatten().chain(panic);
    let of_steps = harness.steps.iter().filter_map(|step| step.extra.get(PLACE));

    let mut excerpts = Map::new();
    for place in placed.map(|item| &item["place"]).chain(of_steps).filter_map(Value::as_str) {
        excerpts.entry(place).or_insert_with(|| excerpt(place).unwrap_or_default());
    }

    excerpts.retain(|_, excerpt| !excerpt.is_null());
    if !excerpts.is_empty() {
        harness.extra.insert(EXCERPTS.to_owned(), excerpts.into());
    }
}

fn excerpt(place: &str) -> Option<Value> {
    let (file, line) = source::split(place)?;
    let text = source::read(file)?;

    let skipped = line.saturating_sub(CONTEXT + 1);
    let lines: Vec<&str> = text.lines().take(line.saturating_add(CONTEXT)).skip(skipped).collect();
    Some(json!({ "first": skipped + 1, "lines": lines }))
}
