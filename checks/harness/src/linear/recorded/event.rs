//! The events of a history file, and the operations that they form.

use super::log_clock::LogClock;
use super::value::Value;
use std::collections::BTreeMap;

/// This many characters of the value of a nemesis event are kept.
const MAX_FAULT_CHARS: usize = 500;

/// The fields that the checker reads, and those that Jepsen and its tests add.
const KNOWN_FIELDS: [&str; 12] =
    ["process", "type", "f", "key", "value", "time", "start", "end", "error", "exception", "index", "node"];

/// A defect of a history file.
#[derive(Debug)]
pub(crate) struct Invalid {
    /// The line, from 1.
    pub(crate) line: usize,
    pub(crate) cause: String,
}

/// The `type` of an event.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Invoke,
    /// The operation took effect.
    Ok,
    /// The operation did not take effect, and never will.
    Fail,
    /// The outcome is unknown.
    Info,
}

/// A timestamp: its integer part, and the bits of its fraction, which order as the fractions do. An `f64` alone
/// would merge nearby nanoseconds since 1970.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Time(i128, u64);

impl Time {
    pub(super) const ZERO: Time = Time::whole(0);

    pub(super) const fn whole(time: i128) -> Time {
        Time(time, 0)
    }

    /// `None` unless the value is a number.
    pub(super) fn of(value: &Value) -> Option<Time> {
        match *value {
            Value::Integer(time) => Some(Time(time, 0)),
            Value::Fraction(bits) => {
                let time = f64::from_bits(bits);
                Some(Time(time.floor() as i128, (time - time.floor()).to_bits()))
            }
            _ => None,
        }
    }

    pub(super) fn floor(self) -> i128 {
        self.0
    }

    /// The time from `origin` to this one, rounded.
    pub(super) fn since(self, origin: Time) -> f64 {
        (self.0 - origin.0) as f64 + f64::from_bits(self.1) - f64::from_bits(origin.1)
    }

    /// The time of the event with this index, in a file without timestamps.
    pub(super) fn of_position(position: usize) -> Time {
        Time(position as i128, 0)
    }
}

/// An invocation or a completion.
#[derive(Clone)]
pub(super) struct Event {
    pub(super) line: usize,
    /// The event's index in the file.
    pub(super) position: usize,
    pub(super) process: Value,
    pub(super) kind: Kind,
    pub(super) function: String,
    pub(super) key: Option<Value>,
    pub(super) value: Option<Value>,
    /// Why the operation failed, or why its outcome is unknown.
    pub(super) error: Option<String>,
    pub(super) time: Option<Time>,
    /// Whether the entry describes a whole operation, and so is both its invocation and its completion.
    pub(super) is_whole: bool,
    /// The fields that are not among the [`KNOWN_FIELDS`], as far as they can be read.
    pub(super) unknown: Box<[(Box<str>, Value)]>,
}

impl Event {
    pub(super) fn unknown_field(&self, name: &str) -> Option<&Value> {
        self.unknown.iter().find(|(field, _)| **field == *name).map(|(_, value)| value)
    }

    pub(super) fn invalid(&self, cause: String) -> Invalid {
        Invalid { line: self.line, cause }
    }
}

/// One operation.
pub(super) struct Record {
    pub(super) invocation: Event,
    pub(super) completion: Option<Event>,
}

impl Record {
    pub(super) fn events(&self) -> impl Iterator<Item = &Event> + Clone {
        std::iter::once(&self.invocation).chain(&self.completion)
    }
}

/// An event of the nemesis, Jepsen's fault injector.
#[derive(Clone)]
pub(super) struct Fault {
    pub(super) line: usize,
    pub(super) position: usize,
    /// The event's own time, or else that of the event before it.
    pub(super) time: Option<Time>,
    pub(super) function: String,
    pub(super) value: String,
}

/// Looks up a field of a JSON object or an EDN map.
pub(super) type Fields<'a> = &'a dyn Fn(&str) -> Result<Option<Value>, String>;

/// The operations of a file so far.
#[derive(Default)]
pub(super) struct Records {
    pub(super) list: Vec<Record>,
    pub(super) faults: Vec<Fault>,
    /// Whether the file is in EDN, in which Jepsen counts nanoseconds.
    pub(super) is_edn: bool,
    pub(super) log_clock: Option<LogClock>,
    /// The number of lines of a log that are not events.
    pub(super) other_lines: usize,
    /// A skipped line that may be a damaged completion, and the line of an invocation without a completion.
    pub(super) garbled: Option<usize>,
    /// Whether some process invokes an operation at the time of its previous completion.
    pub(super) has_tie_in_process: bool,
    events: usize,
    latest_time: Option<Time>,
    /// The index in `list` of each process's latest operation.
    latest: BTreeMap<Value, usize>,
}

impl Records {
    /// Adds the entry at `line`: an event, or a whole operation with `start` and `end`. `names` lists its fields.
    pub(super) fn add(&mut self, line: usize, names: &[&str], fields: Fields<'_>) -> Result<(), Invalid> {
        self.entry(line, names, fields).map_err(|cause| Invalid { line, cause })
    }

    fn entry(&mut self, line: usize, names: &[&str], fields: Fields<'_>) -> Result<(), String> {
        let required = |name: &str| fields(name)?.ok_or_else(|| format!("the field `{name}` is missing"));
        let process = required("process")?;
        if process.name() == Some("nemesis") {
            self.fault(line, fields);
            return Ok(());
        }
        if !matches!(process, Value::Integer(_) | Value::Text(_) | Value::Keyword(_)) {
            return Err(format!("expected an integer or a name as `process`, found {}", process.brief()));
        }
        let (kind, function) = (kind(&required("type")?)?, required("f")?);
        let function =
            function.name().ok_or_else(|| format!("expected a name as `f`, found {}", function.brief()))?;
        let (key, value) = (fields("key")?.filter(|key| *key != Value::Nil), fields("value")?);
        let (function, position) = (function.to_owned(), self.events);
        let event = Event {
            line,
            position,
            process,
            kind,
            function,
            key,
            value,
            error: error(kind, fields),
            time: time(fields, "time")?,
            is_whole: false,
            unknown: unknown(names, fields),
        };
        self.events += 1;
        self.latest_time = event.time.or(self.latest_time);
        if kind == Kind::Invoke {
            return self.invoke(event);
        }
        match time(fields, "start")? {
            Some(start) => self.whole(event, start, time(fields, "end")?),
            None => self.complete(event),
        }
    }

    /// Adds a nemesis event. No verdict depends on it, so a field that cannot be read is left out.
    fn fault(&mut self, line: usize, fields: Fields<'_>) {
        let text = |name: &str| match fields(name) {
            Ok(None | Some(Value::Nil)) | Err(_) => String::new(),
            Ok(Some(value)) => value.name().map_or_else(|| value.to_string(), str::to_owned),
        };
        let mut value = text("value");
        if let Some((end, _)) = value.char_indices().nth(MAX_FAULT_CHARS) {
            value.replace_range(end.., "…");
        }

        let own_time = ["time", "start"].into_iter().find_map(|name| time(fields, name).ok()?);
        self.latest_time = own_time.or(self.latest_time);
        self.faults.push(Fault {
            line,
            position: self.events,
            time: self.latest_time,
            function: text("f"),
            value,
        });
        self.events += 1;
    }

    fn whole(&mut self, event: Event, start: Time, end: Option<Time>) -> Result<(), String> {
        let invocation = Event { kind: Kind::Invoke, time: Some(start), is_whole: true, ..event.clone() };
        self.check_clock(&invocation)?;
        match end {
            None if event.kind != Kind::Info => {
                return Err("the field `end` is missing; only the type info needs none".to_owned());
            }
            Some(end) if end < start => return Err("`end` is before `start`".to_owned()),
            _ => {}
        }
        self.list.push(Record { invocation, completion: Some(Event { time: end, ..event }) });
        Ok(())
    }

    fn invoke(&mut self, event: Event) -> Result<(), String> {
        self.check_clock(&event)?;
        if let Some(previous) = self.latest.insert(event.process.clone(), self.list.len()) {
            let previous = &self.list[previous];
            let Some(completion) = &previous.completion else {
                return Err(format!(
                    "process {} invokes an operation, but its operation of line {} has not completed",
                    event.process.brief(),
                    previous.invocation.line
                ));
            };
            check_order(completion, &event)?;
            self.has_tie_in_process |= event.time.is_some() && event.time == completion.time;
        }
        self.list.push(Record { invocation: event, completion: None });
        Ok(())
    }

    fn complete(&mut self, event: Event) -> Result<(), String> {
        self.check_clock(&event)?;
        let latest = self.latest.get(&event.process).map(|index| &mut self.list[*index]);
        let Some(record) = latest.filter(|record| record.completion.is_none()) else {
            return Err(format!(
                "process {} completes an operation that it has not invoked",
                event.process.brief()
            ));
        };
        let invocation = &record.invocation;
        if invocation.function != event.function {
            return Err(format!(
                "expected the completion of `{}` from line {}, found `{}`",
                invocation.function, invocation.line, event.function
            ));
        }
        check_order(invocation, &event)?;
        record.completion = Some(event);
        Ok(())
    }

    /// Fails unless either all events have a timestamp or none has.
    fn check_clock(&self, event: &Event) -> Result<(), String> {
        match self.list.first().map(|record| &record.invocation) {
            Some(first) if first.time.is_some() != event.time.is_some() => {
                let (with, without) = if first.time.is_some() { (first, event) } else { (event, first) };
                Err(format!(
                    "expected a time on all events or on none, but line {} has one and line {} has none",
                    with.line, without.line
                ))
            }
            _ => Ok(()),
        }
    }
}

/// Fails if time runs backwards between two events of one process.
fn check_order(earlier: &Event, later: &Event) -> Result<(), String> {
    if later.time < earlier.time {
        let process = later.process.brief();
        return Err(format!(
            "the time is before that of line {}, the previous event of process {process}",
            earlier.line
        ));
    }
    Ok(())
}

fn kind(value: &Value) -> Result<Kind, String> {
    match value.name() {
        Some("invoke") => Ok(Kind::Invoke),
        Some("ok") => Ok(Kind::Ok),
        Some("fail") => Ok(Kind::Fail),
        Some("info") => Ok(Kind::Info),
        _ => Err(format!("expected invoke, ok, fail or info as `type`, found {}", value.brief())),
    }
}

/// The error of an operation that has not succeeded. No verdict depends on it, so one that cannot be read is left out.
fn error(kind: Kind, fields: Fields<'_>) -> Option<String> {
    if !matches!(kind, Kind::Fail | Kind::Info) {
        return None;
    }
    fields("error").ok()?.filter(|error| *error != Value::Nil).map(|error| error.brief())
}

fn unknown(names: &[&str], fields: Fields<'_>) -> Box<[(Box<str>, Value)]> {
    let names = names.iter().filter(|name| !KNOWN_FIELDS.contains(name));
    names.filter_map(|name| Some((Box::from(*name), fields(name).ok()??))).collect()
}

fn time(fields: Fields<'_>, name: &str) -> Result<Option<Time>, String> {
    match fields(name)? {
        None | Some(Value::Nil) => Ok(None),
        // Jepsen gives this time to an event that has none.
        Some(Value::Integer(-1)) if name == "time" => Ok(None),
        Some(value) => match Time::of(&value) {
            None => Err(format!("expected a number as `{name}`, found {}", value.brief())),
            time => Ok(time),
        },
    }
}
