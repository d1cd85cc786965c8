//! Copies the source around each step, effect, log line, panic and planted defect into a trace, so that an exported page
//! can show it.
//!
//! An excerpt has up to 40 lines before each place, and five after it, or up to 40 if it begins a function or an
//! `impl`.

use super::format::{DEFECT, EFFECTS, EXCERPTS, LOGS, PANIC, PLACE, Trace};
use crate::user_code::source;
use serde_json::{Map, Value, json};
use std::borrow::Cow;

/// The number of lines on each side of a place.
const CONTEXT: usize = 5;

/// An excerpt begins with the signature of its function, unless that is more than this many lines above the place.
const MAX_LINES_ABOVE: usize = 40;

/// The excerpt of a function or an `impl` ends with that item, unless it has more lines than this.
const MAX_LINES_BELOW: usize = 40;

/// The environment variable that leaves source out of traces and pages.
const NO_SOURCE: &str = "QUORATE_NO_SOURCE";

fn is_left_out() -> bool {
    std::env::var_os(NO_SOURCE).is_some_and(|value| !value.is_empty() && value != "0")
}

pub(crate) fn add(trace: &mut Trace) {
    let Some(harness) = trace.harness.as_mut().filter(|_| !is_left_out()) else { return };
    let panic = harness.extra.get(PANIC);
    let steps = harness.steps.iter().map(|step| &step.extra).chain(panic.and_then(Value::as_object));
    let lists = steps.flat_map(|step| [step.get(LOGS), step.get(EFFECTS)]).flatten();
    let lines = lists.filter_map(Value::as_array).flatten();
    let callers = lines.clone().filter_map(|line| line["callers"].as_array()).flatten();
    let placed = lines.chain(callers).chain(panic);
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

/// Records the place of the defect that is planted in the checked code.
pub(crate) fn add_defect(trace: &mut Trace, place: String) {
    let Some(harness) = &mut trace.harness else { return };
    if !is_left_out()
        && let Some(excerpt) = excerpt(&place)
    {
        harness.extra.entry(EXCERPTS).or_insert_with(|| json!({}))[&place] = excerpt;
    }
    harness.extra.insert(DEFECT.to_owned(), place.into());
}

/// `trace` as it may be written to a file. It may have been recorded before source was to be left out.
pub(crate) fn for_writing(trace: &Trace) -> Cow<'_, Trace> {
    let mut trace = Cow::Borrowed(trace);
    if is_left_out()
        && has_source(&trace)
        && let Some(harness) = &mut trace.to_mut().harness
    {
        harness.extra.remove(EXCERPTS);
    }
    trace
}

/// The predicate of a sentence that warns of the source in a page or a file of `trace`; `None` if it has none.
pub(crate) fn notice(trace: &Trace) -> Option<String> {
    (has_source(trace) && !is_left_out())
        .then(|| format!("contains source code, with comments; {NO_SOURCE}=1 leaves that out"))
}

fn has_source(trace: &Trace) -> bool {
    trace.harness.as_ref().is_some_and(|harness| harness.extra.contains_key(EXCERPTS))
}

fn excerpt(place: &str) -> Option<Value> {
    let (file, line) = source::split(place)?;
    let text = source::read(file)?;
    let lines: Vec<&str> = text.lines().collect();

    let (before, after) = lines.split_at_checked(line)?;
    let skipped = lines_before_excerpt(before);
    let end = line + lines_after(before.last()?, after);
    Some(json!({ "first": skipped + 1, "lines": lines[skipped..end] }))
}

/// How many of the lines `after` the `marked` one belong to its excerpt.
fn lines_after(marked: &str, after: &[&str]) -> usize {
    let code = marked.trim_start();
    if !is_signature(code) && !code.starts_with("impl ") || code.ends_with('}') {
        return after.len().min(CONTEXT);
    }

    let closing = format!("{}}}", &marked[..marked.len() - code.len()]);
    let rest = after.iter().position(|line| *line == closing).map_or(after.len(), |index| index + 1);
    rest.min(MAX_LINES_BELOW)
}

/// The number of `lines` that precede the excerpt of the last one.
fn lines_before_excerpt(lines: &[&str]) -> usize {
    let mut above = lines.iter().enumerate().rev().take(MAX_LINES_ABOVE + 1);
    let signature = above.find(|(_, line)| is_signature(line)).map(|(index, _)| index);
    lines.len().saturating_sub(CONTEXT + 1).min(signature.unwrap_or(usize::MAX))
}

fn is_signature(line: &str) -> bool {
    let is_qualifier = |word: &&str| word.starts_with("pub") || ["async", "const", "unsafe"].contains(word);
    line.split_whitespace().find(|word| !is_qualifier(word)) == Some("fn")
}
