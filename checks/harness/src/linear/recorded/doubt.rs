//! Notices that a part of a history may have been overlooked, so that an order of the rest proves nothing.
//!
//! A history may have any fields of its own, so an unknown one is suspect only on evidence. Only `time`, `key` and `value`
//! need rules, because an event without one of the other fields is an error.

use super::call::{Specification, token};
use super::event::{Event, Kind, Record, Records, Time};
use super::value::Value;
use crate::linear::damage::resembles;
use crate::trace::sorting::SharedSort;
use quorate_spec::Gap;
use std::collections::{BTreeMap, BTreeSet};

/// All doubts about a file. `has_keys` says whether its operations name their objects.
pub(super) fn doubts(file: &Records, spec: Specification, has_keys: bool) -> Vec<Gap> {
    let mut doubts = Vec::from_iter(file.garbled.map(|line| Gap::Garbled(format!("line {line}"))));

    // For each unknown field, the operations that have it in some event.
    let mut holders: BTreeMap<&str, Vec<&Record>> = BTreeMap::new();
    for record in &file.list {
        let fields = record.events().flat_map(|event| &event.unknown).map(|(field, _)| &**field);
        for field in BTreeSet::from_iter(fields) {
            holders.entry(field).or_default().push(record);
        }
    }

    let has_times = file.list[0].invocation.time.is_some();

    // Without a release, a lock is granted once, and any token will do.
    let needs_tokens = matches!(spec, Specification::Lock | Specification::OwnedMutex)
        && file.list.iter().any(|record| record.invocation.function == "release");

    for (field, records) in holders {
        let is_everywhere = records.len() == file.list.len();
        let suspects = [
            ("time", if has_times { None } else { as_time(field, &records, is_everywhere) }),
            ("key", if has_keys { None } else { as_key(field, &records) }),
            ("value", as_value(field, &records, spec, needs_tokens)),
        ];
        doubts.extend(suspects.into_iter().find_map(|(meant, event)| {
            let location = format!("line {}", event?.line);
            Some(Gap::Misnamed { field: field.to_owned(), location, lacking: vec![meant.to_owned()] })
        }));
    }
    doubts
}

/// A value that may be a time.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Stamp<'v> {
    Number(Time),
    /// Such as `2026-01-05T10:00:00Z`.
    Text(&'v str),
}

fn stamp<'v>(event: &'v Event, field: &str) -> Option<Stamp<'v>> {
    match event.unknown_field(field)? {
        Value::Text(text) => match text.parse() {
            Ok(number) => Some(Stamp::Number(Time::whole(number))),
            Err(_) => text.starts_with(|first: char| first.is_ascii_digit()).then_some(Stamp::Text(text)),
        },
        Value::Tagged(_, text) => text.name().map(Stamp::Text),
        number => Time::of(number).map(Stamp::Number),
    }
}

/// A completion that `field`, if it is a time, puts before an invocation that precedes it in the file.
fn as_time<'r>(field: &str, records: &[&'r Record], is_everywhere: bool) -> Option<&'r Event> {
    let is_named = ["time", "timestamp", "ts"].iter().any(|name| resembles(field, name));
    let is_time = is_named || (is_everywhere && is_clock(field, records));
    if !is_time {
        return None;
    }

    let mut events = Vec::from_iter(records.iter().flat_map(|record| record.events()));
    events.shared_sort_by_key(|event| event.position);

    let mut latest_invocation = None;
    for event in events {
        let time = stamp(event, field);
        match event.kind {
            Kind::Invoke => latest_invocation = latest_invocation.max(time),
            Kind::Ok | Kind::Fail if time.is_some() && time < latest_invocation => return Some(event),
            _ => {}
        }
    }
    None
}

/// Whether every event has `field`, it goes back in no process, and it advances during some operation.
fn is_clock(field: &str, records: &[&Record]) -> bool {
    let mut latest = BTreeMap::new();
    let mut advances = false;
    for event in records.iter().flat_map(|record| record.events()) {
        let Some(time) = stamp(event, field) else { return false };
        match latest.get(&event.process) {
            Some(earlier) if time < *earlier => return false,
            Some(earlier) => advances |= event.kind != Kind::Invoke && time > *earlier,
            None => {}
        }
        latest.insert(&event.process, time);
    }
    advances
}

/// An invocation whose `field`, if it is a key, names a second object. Only its name tells a key from a server.
fn as_key<'r>(field: &str, records: &[&'r Record]) -> Option<&'r Event> {
    if !resembles(field, "key") && !resembles(field, "k") {
        return None;
    }

    let mut invocations = records.iter().map(|record| &record.invocation);
    let first = invocations.next()?.unknown_field(field);
    invocations.find(|event| event.unknown_field(field) != first)
}

/// An event whose `field` may be its value. No event must have both.
fn as_value<'r>(
    field: &str,
    records: &[&'r Record],
    spec: Specification,
    needs_tokens: bool,
) -> Option<&'r Event> {
    let events = records.iter().flat_map(|record| record.events());
    let mut values = events.filter_map(|event| Some((event, event.unknown_field(field)?)));
    if values.clone().any(|(event, _)| event.value.is_some()) {
        return None;
    }

    let is_named = resembles(field, "value");
    let may_be_token = needs_tokens && may_be_token(field, records);

    let is_suspect = |value: &Value| {
        let is_key_of_mutex = spec.is_mutex() && matches!(value.pair(), Some((_, Value::Nil)));
        (is_named && *value != Value::Nil) || is_key_of_mutex || (may_be_token && token(value).is_some())
    };
    values.find(|(_, value)| is_suspect(value)).map(|(event, _)| event)
}

/// Whether `field` occurs only where a fencing token can: in a grant, or alike in both events of a release.
fn may_be_token(field: &str, records: &[&Record]) -> bool {
    records.iter().all(|record| {
        let [argument, result] = [Some(&record.invocation), record.completion.as_ref()]
            .map(|event| event?.unknown_field(field).filter(|value| **value != Value::Nil));

        if record.invocation.function == "release" {
            return result.is_none() || result == argument;
        }
        let is_granted = record.completion.as_ref().is_some_and(|completion| completion.kind == Kind::Ok);
        (argument.is_none() || record.invocation.is_whole) && (result.is_none() || is_granted)
    })
}
