//! Lists the steps of a run for a terminal. Failing tests and `replay` both print this listing.
//!
//! Control characters appear as escapes, a text of more than 1,000 characters loses its middle, and a timed run lists
//! its last 40 steps.

use super::diff::{Change, step_changes};
use super::format::{EFFECTS, Harness, LOGS, PANIC, Trace, TraceStep};
use super::lasso::{ending, loop_heading};
use crate::escape::{abridged, visible};
use crate::user_code::stated::titled;
use quorate_spec::words::plural;
use serde_json::{Map, Value};
use std::fmt;
use std::time::Duration;

/// How much of a run is listed.
#[derive(Clone, Copy)]
pub(crate) struct Listing<'a> {
    /// Only this many final steps are listed.
    pub(crate) steps: usize,
    /// Only this many final steps have their logs, effects and changes.
    pub(crate) detailed: usize,
    /// The variables whose changes are left out.
    pub(crate) hide: &'a [String],
}

/// One line. Long text in it is abridged, but not yet escaped.
pub(crate) enum Row {
    /// The beginning of a loop.
    Heading(&'static str),
    /// A step, or the initial state, with the titles of the properties that begin to fail there.
    Step { index: usize, text: String, violated: Vec<String> },
    /// Something that the step above does.
    Detail(String),
    /// A remark on the listing, or on how the run ends.
    Note(String),
}

impl Row {
    /// A step that violates nothing.
    pub(crate) fn step(index: usize, text: &str) -> Row {
        Row::Step { index, text: abridged(text).into_owned(), violated: Vec::new() }
    }

    pub(crate) fn detail(text: &str) -> Row {
        Row::Detail(abridged(text).into_owned())
    }
}

impl fmt::Display for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Row::Step { index, text, .. } => write!(f, "{index:>4}  {text}"),
            Row::Detail(text) => write!(f, "        {text}"),
            Row::Heading(text) => f.write_str(text),
            Row::Note(text) => f.write_str(text),
        }
    }
}

/// The rows as escaped lines, which continue the message of a failure.
pub(crate) fn indented(rows: Vec<Row>) -> String {
    let mut message = String::new();
    let mut rows = rows.into_iter().peekable();
    while let Some(row) = rows.next() {
        let has_details = matches!(rows.peek(), Some(Row::Detail(_)));
        if has_details || !matches!(row, Row::Step { index: 0, .. }) {
            message += "\n  ";
            message += &visible(&row.to_string());
        }
    }
    message
}

impl Listing<'_> {
    pub(crate) const WHOLE: Listing<'static> = Listing { steps: usize::MAX, detailed: usize::MAX, hide: &[] };

    /// There are no rows for a trace of another tool.
    pub(crate) fn rows(&self, trace: &Trace) -> Vec<Row> {
        let Some(harness) = &trace.harness else { return Vec::new() };
        let first = harness.steps.len().saturating_sub(self.steps);
        let first_detailed = harness.steps.len().saturating_sub(self.detailed);

        let mut rows = Vec::new();
        if first > 1 {
            rows.push(Row::Note(format!("({} omitted)", plural(first - 1, "earlier step"))));
        }
        if self.detailed > 0 && first_detailed > first.max(1) {
            rows.push(Row::Note(format!("(the changes are shown from step {first_detailed} on)")));
        }

        let mut before = None;
        for (index, (step, state)) in harness.steps.iter().zip(trace.states.iter()).enumerate() {
            if index >= first {
                rows.extend(loop_heading(trace, index).map(Row::Heading));
                rows.push(headline(harness, index, step));
                // The labels of a simulation name its calls, but not the code that makes them.
                if index < first_detailed && harness.check.kind == "simulation" {
                    rows.extend(last_place(&step.extra).map(|place| Row::detail(&format!("at {place}"))));
                }
                let actions = step.refines.as_deref().filter(|actions| *actions != "stutter");
                rows.extend(actions.map(|actions| Row::detail(&format!("specification: {actions}"))));
            }
            if index >= first.max(first_detailed) {
                rows.extend(logs_and_effects(&step.extra));
                let changes = before.iter().flat_map(|before| step_changes(before, &state, self.hide));
                rows.extend(changes.map(change));
            }
            before = Some(state);
        }

        rows.extend(ending(trace).iter().map(|line| Row::Note(abridged(line).into_owned())));
        if let Some(panic) = harness.extra.get(PANIC).and_then(Value::as_object) {
            rows.extend(logs_and_effects(panic));
        }
        rows
    }
}

fn headline(harness: &Harness, index: usize, step: &TraceStep) -> Row {
    let mut text = abridged(&harness.caption(step)).into_owned();
    if let Some(nanos) = step.extra.get("time").and_then(Value::as_u64) {
        text += &format!(" (at {:?})", Duration::from_nanos(nanos));
    }

    let violated = harness.properties.iter().filter(|row| {
        let fails_at = |index| row.values.as_bytes().get(index) == Some(&b'F');
        fails_at(index) && !index.checked_sub(1).is_some_and(fails_at)
    });
    Row::Step { index, text, violated: violated.map(|row| titled(&row.name, &row.text)).collect() }
}

/// The source line of the last effect that has one, or else of the last event. A wait tells the least.
fn last_place(step: &Map<String, Value>) -> Option<&str> {
    let lines = [LOGS, EFFECTS].into_iter().filter_map(|list| step.get(list)?.as_array()).flatten();
    lines.filter(|line| line["place"].is_string()).max_by_key(|line| line["method"] != "waits")?["place"]
        .as_str()
}

pub(super) fn logs_and_effects(step: &Map<String, Value>) -> Vec<Row> {
    let mut rows = Vec::new();
    for (list, kind) in [(LOGS, "level"), (EFFECTS, "method")] {
        for line in step.get(list).and_then(Value::as_array).into_iter().flatten() {
            let words = [kind, "place", "text"].into_iter().filter_map(|key| line[key].as_str());
            rows.push(Row::detail(Vec::from_iter(words).join(" ").trim()));
        }
    }
    rows
}

/// Each part is abridged by itself, so that the arrow between them stays.
fn change(mut change: Change) -> Row {
    for part in [&mut change.path].into_iter().chain(&mut change.before).chain(&mut change.after) {
        *part = abridged(part).into_owned();
    }
    Row::Detail(change.to_string())
}
