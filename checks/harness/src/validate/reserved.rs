//! Notices a field that stands for `action`, `receive` or a part of `state`, but has another name.
//!
//! A log may have any fields of its own, so an unknown one is suspect only on evidence:
//!
//! | it may stand for | if its line lacks that field, and |
//! |---|---|
//! | `action` | its value names an action, or its name is `action` misspelt |
//! | `receive` | its value is the id of a message from another file, which its own has not received yet |
//! | `state` | its value has only fields of the state; for a state without fields, its name resembles `state` |
//! | a part of `state` | its name resembles that part's |
//!
//! A field is cleared if some line has it beside the one that it may stand for. The fields of spans and of the logger are
//! never suspect. A misnamed `send` needs no rule, because the receipt of its message is an error.

use super::line::{Line, is_metadata};
use super::outcome::Outcome;
use super::pattern::is_restyled;
use super::reader::Fields;
use super::recording::{EventId, Recording};
use super::value::{as_record, layers, member, parsed};
use crate::linear::damage::{is_misspelt, resembles};
use quorate_spec::Gap;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The names under which loggers write the text of a line.
const TEXTS: [&str; 3] = ["message", "msg", "event"];

/// A line of a file.
#[derive(Clone, Copy)]
struct Place {
    /// The line's event, or else the next one.
    event: EventId,
    line: usize,
}

struct Inquiry<'a> {
    recording: &'a Recording,
    outcome: &'a Outcome,
    /// The paths of the fields of the model's state.
    variables: Vec<String>,
    /// The index of the first event by which a process receives a message.
    receipts: BTreeMap<(usize, usize), usize>,
    /// The names of the actions in the events. They need not be kinds of the model.
    actions: BTreeSet<String>,
    /// The first line of each unknown field, by its name and the name that it may stand for.
    suspects: BTreeMap<(String, String), Place>,
    /// The pairs of those names that one line has.
    cleared: BTreeSet<(String, String)>,
    /// The variables that each unknown field resembles.
    resembled: BTreeMap<String, Vec<String>>,
}

/// A gap for each field that may be misnamed.
pub(super) fn gaps(recording: &Recording, outcome: &Outcome) -> Vec<Gap> {
    let knows_every_field = outcome.state.is_some() && outcome.unknown.is_empty();
    let skips_nothing = recording.processes.iter().all(|process| process.skipped.is_empty());
    if outcome.stop.is_some() || (knows_every_field && skips_nothing) {
        return Vec::new();
    }

    let mut inquiry = Inquiry::new(recording, outcome);
    inquiry.examine_events();
    inquiry.examine_skipped_lines();

    let mut suspects = Vec::from_iter(inquiry.suspects);
    suspects.retain(|(names, _)| !inquiry.cleared.contains(names));
    suspects.dedup_by(|(one, _), (other, _)| one.0 == other.0);

    let mut gaps = Vec::new();
    for ((field, meant), place) in suspects {
        let location = recording.processes[place.event.process].location(place.line);
        gaps.push(Gap::Misnamed { field, location, lacking: vec![meant] });
    }
    gaps
}

impl<'a> Inquiry<'a> {
    fn new(recording: &'a Recording, outcome: &'a Outcome) -> Self {
        let mut variables = Vec::new();
        if let Some(state) = &outcome.state {
            push_variables("state", state, &mut variables);
        }

        let mut receipts = BTreeMap::new();
        for id in &recording.order {
            for message in &recording.event(*id).receives {
                receipts.entry((id.process, *message)).or_insert(id.index);
            }
        }

        Inquiry {
            recording,
            outcome,
            variables,
            receipts,
            actions: BTreeSet::new(),
            suspects: BTreeMap::new(),
            cleared: BTreeSet::new(),
            resembled: BTreeMap::new(),
        }
    }

    fn examine_events(&mut self) {
        for id in &self.recording.order {
            let event = self.recording.event(*id);
            let place = Place { event: *id, line: event.line };
            let line = event.parsed();
            self.actions.extend(line.fields.get("action").and_then(action_name).map(str::to_owned));

            let unknown = self.outcome.unknown.get(id);
            for (field, value) in own_fields(&line) {
                if self.outcome.state.is_none() {
                    // A mapping may read any field, but only `receive` orders the events.
                    self.examine_receipt(place, &line.fields, field, value);
                } else if unknown.is_some_and(|unknown| unknown.contains(field)) {
                    self.examine(place, &line.fields, field, value, true);
                }
            }
        }
    }

    fn examine_skipped_lines(&mut self) {
        for (process, file) in self.recording.processes.iter().enumerate() {
            for skipped in &file.skipped {
                let place =
                    Place { event: EventId { process, index: skipped.next_event }, line: skipped.line };
                let line = skipped.parsed();

                // An ordinary line such as `info!(term, "elected")` often names a variable without observing it.
                let has_text = TEXTS.iter().any(|name| line.fields.contains_key(*name));
                for (field, value) in own_fields(&line) {
                    self.examine(place, &line.fields, field, value, !has_text || resembles(field, "state"));
                }
            }
        }
    }

    fn examine(&mut self, place: Place, line: &Fields, field: &str, value: &Value, may_be_state: bool) {
        if line.contains_key("action") || self.names_action(value) || is_misspelt(field, "action") {
            self.note(place, field, "action", line.contains_key("action"));
        }
        self.examine_receipt(place, line, field, value);

        if may_be_state {
            if self.is_whole_state(field, value) {
                self.note(place, field, "state", line.contains_key("state"));
            }
            for path in self.variables_like(field) {
                self.note(place, field, &path, observes(line, &path));
            }
        }
    }

    fn examine_receipt(&mut self, place: Place, line: &Fields, field: &str, value: &Value) {
        if line.contains_key("receive") || self.is_receipt(place.event, field, value) {
            self.note(place, field, "receive", line.contains_key("receive"));
        }
    }

    fn note(&mut self, place: Place, field: &str, meant: &str, has_both: bool) {
        let names = (field.to_owned(), meant.to_owned());
        if has_both {
            self.cleared.insert(names);
        } else {
            self.suspects.entry(names).or_insert(place);
        }
    }

    fn names_action(&self, value: &Value) -> bool {
        action_name(value).is_some_and(|name| {
            self.actions.contains(name)
                || self.outcome.kinds.iter().any(|kind| kind.0 == name || is_restyled(name, *kind))
        })
    }

    fn is_receipt(&self, at: EventId, field: &str, value: &Value) -> bool {
        let mut messages = self.recording.messages_in(value);
        messages.any(|(id, message, send)| {
            let is_new = self.receipts.get(&(at.process, message)).is_none_or(|index| *index > at.index);
            let is_number = id.parse::<f64>().is_ok();

            // Any count or duration may equal a numeric id by chance.
            send.process != at.process
                && is_new
                && (!is_number || self.receipts.is_empty() || resembles(field, "receive"))
        })
    }

    fn is_whole_state(&self, field: &str, value: &Value) -> bool {
        let Some(state) = self.outcome.state.as_ref().filter(|_| !self.variables.is_empty()) else {
            return resembles(field, "state");
        };

        let value = structured(value);
        let Some(fields) = layers(&value).find_map(as_record) else { return false };
        let mut fields = fields.peekable();
        fields.peek().is_some() && fields.all(|(name, _)| member(state, name).is_some())
    }

    fn variables_like(&mut self, field: &str) -> Vec<String> {
        let is_like = |path: &&String| {
            resembles(field, path.rsplit('.').next().unwrap_or(path)) || is_misspelt(field, path)
        };
        let paths = || self.variables.iter().filter(is_like).cloned().collect();
        self.resembled.entry(field.to_owned()).or_insert_with(paths).clone()
    }
}

/// The fields of a line that come from neither a span nor the logger.
fn own_fields(line: &Line) -> impl Iterator<Item = (&String, &Value)> {
    line.fields.iter().filter(|(field, _)| !is_metadata(field) && !line.inherited.contains(field))
}

/// The name of the action, if this value were that of `action`.
fn action_name(value: &Value) -> Option<&str> {
    let text = match value {
        Value::String(text) => text,
        Value::Object(variant) if variant.len() == 1 => variant.keys().next()?,
        _ => return None,
    };
    let name = text.split(['(', '{', '#']).next()?.trim_matches([' ', '"']);
    (!name.is_empty()).then_some(name)
}

/// Adds the paths of the fields of a struct, and of the structs within it.
fn push_variables(path: &str, value: &Value, paths: &mut Vec<String>) {
    for (name, part) in layers(value).find_map(as_record).into_iter().flatten() {
        let path = format!("{path}.{name}");
        push_variables(&path, part, paths);
        paths.push(path);
    }
}

/// Whether a line has the whole value at this path of the state.
fn observes(line: &Fields, path: &str) -> bool {
    line.iter().any(|(field, value)| match path.strip_prefix(field.as_str()) {
        Some("") => true,
        Some(rest) if rest.starts_with('.') => {
            rest[1..].split('.').try_fold(&structured(value), member).is_some()
        }
        _ => false,
    })
}

/// The value, or the struct whose `Debug` text it is.
fn structured(value: &Value) -> Value {
    value.as_str().filter(|text| text.contains('{')).map_or_else(|| value.clone(), parsed)
}
