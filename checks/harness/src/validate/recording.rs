//! Reads the files of a run, and orders their events by cause.
//!
//! An event follows the earlier events of its file, and a send of each message that it receives.

use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::fmt::Display;
use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::path::{Path, PathBuf};

const MAX_LINE_BYTES: u64 = 64 << 20;

/// The fields that link events, and those that loggers add.
pub(super) const METADATA: [&str; 14] = [
    "action",
    "send",
    "receive",
    "message",
    "time",
    "timestamp",
    "level",
    "target",
    "span",
    "spans",
    "filename",
    "line_number",
    "threadId",
    "threadName",
];

/// Why a run cannot be validated. An error in a file begins with `FILE:LINE:`.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{0}")]
pub struct InputError(pub(super) String);

/// The position of an event among those of its process.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct EventId {
    pub(super) process: usize,
    pub(super) index: usize,
}

pub(super) struct Event {
    pub(super) line: usize,
    /// The line is kept as text, which takes a tenth of the memory of its fields.
    text: Box<str>,
    /// The numbers of the messages that it sends and receives.
    pub(super) sends: Vec<usize>,
    pub(super) receives: Vec<usize>,
}

impl Event {
    pub(super) fn fields(&self) -> Map<String, Value> {
        parse(&self.text).expect("the line was parsed when it was read")
    }

    /// The action and its fields in a few words: `Grant client=1 token=7`.
    pub(super) fn summary(&self) -> String {
        let fields = self.fields();
        let title = ["action", "message"].iter().filter_map(|name| fields.get(*name)?.as_str());
        let mut words: Vec<String> = title.map(str::to_owned).collect();

        for (name, value) in &fields {
            if !METADATA.contains(&name.as_str()) {
                words.push(format!("{name}={}", shortened(&value.to_string(), 120)));
            }
        }

        if words.is_empty() { shortened(&self.text, 120) } else { words.join(" ") }
    }
}

pub(super) fn shortened(text: &str, characters: usize) -> String {
    match text.char_indices().nth(characters) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}

pub(super) struct Process {
    pub(super) file: PathBuf,
    pub(super) events: Vec<Event>,
}

#[derive(Default)]
pub(super) struct Recording {
    pub(super) processes: Vec<Process>,
    /// All events, in one of the orders that their causes allow.
    pub(super) order: Vec<EventId>,
    /// Remarks on the lines that were skipped.
    pub(super) notes: Vec<String>,
    /// The number of each message, by its id.
    numbers: BTreeMap<String, usize>,
    /// For each message, its first send in each process that sends it.
    senders: Vec<Vec<EventId>>,
    /// Whether any event has an action or a state.
    has_observation: bool,
}

impl Recording {
    pub(super) fn read(files: &[PathBuf]) -> Result<Recording, InputError> {
        let mut recording = Recording::default();
        for (index, file) in files.iter().enumerate() {
            if files[..index].contains(file) {
                return Err(InputError(format!("{}: the file is named twice", file.display())));
            }
            recording.read_file(file)?;
        }

        if !recording.has_observation {
            let names: Vec<_> = files.iter().map(|file| file.to_string_lossy()).collect();
            let cause = "expected a line with an `action` or a `state`, found none";
            return Err(InputError(format!("{cause} in [{}]", names.join(", "))));
        }

        recording.sort()?;
        Ok(recording)
    }

    pub(super) fn event(&self, id: EventId) -> &Event {
        &self.processes[id.process].events[id.index]
    }

    /// `FILE:LINE`.
    pub(super) fn location(&self, id: EventId) -> String {
        format!("{}:{}", self.processes[id.process].file.display(), self.event(id).line)
    }

    pub(super) fn error(&self, id: EventId, cause: impl Display) -> InputError {
        InputError(format!("{}: {cause}", self.location(id)))
    }

    /// The events that may come next. `positions` has the number of past events of each process.
    pub(super) fn ready(&self, positions: &[usize]) -> Vec<EventId> {
        let is_ready = |id: &EventId| self.unsent(*id, positions).next().is_none();
        self.heads(positions).filter(is_ready).collect()
    }

    /// The next event of each process that has one.
    fn heads(&self, positions: &[usize]) -> impl Iterator<Item = EventId> {
        let ids = positions.iter().enumerate().map(|(process, &index)| EventId { process, index });
        ids.filter(|id| id.index < self.processes[id.process].events.len())
    }

    /// The messages that an event receives, and that no past event has sent.
    fn unsent(&self, id: EventId, positions: &[usize]) -> impl Iterator<Item = usize> {
        let is_past = |send: &EventId| send.index < positions[send.process];
        let received = self.event(id).receives.iter().copied();
        received.filter(move |message| !self.senders[*message].iter().any(is_past))
    }

    fn read_file(&mut self, path: &Path) -> Result<(), InputError> {
        let name = path.display();
        let unreadable = |error| InputError(format!("{name}: {error}"));
        let mut reader = BufReader::new(File::open(path).map_err(unreadable)?);
        self.processes.push(Process { file: path.to_owned(), events: Vec::new() });

        let mut bytes = Vec::new();
        let mut skipped = 0;
        for line in 1.. {
            let invalid = |cause: String| InputError(format!("{name}:{line}: {cause}"));
            bytes.clear();
            match reader.by_ref().take(MAX_LINE_BYTES).read_until(b'\n', &mut bytes).map_err(unreadable)?
                as u64
            {
                0 => break,
                MAX_LINE_BYTES => return Err(invalid("expected a line of less than 64 MiB".to_owned())),
                _ => {}
            }

            if is_torn(&bytes) {
                self.notes.push(format!("Skipped {name}:{line}, an unfinished last line."));
                break;
            }

            let text = str::from_utf8(&bytes).map_err(|_| invalid("expected text in UTF-8".to_owned()))?;
            let text = text.trim_start_matches('\u{feff}').trim_end();
            if !text.is_empty() && !self.add(line, text).map_err(invalid)? {
                skipped += 1;
            }
        }

        if skipped > 0 {
            let lines = crate::plural::plural(skipped, "line");
            self.notes
                .push(format!("Skipped {lines} of {name} without `action`, `state`, `send` or `receive`."));
        }
        Ok(())
    }

    /// Adds a line to the last process. Returns whether it is an event.
    fn add(&mut self, line: usize, text: &str) -> Result<bool, String> {
        let fields = parse(text)?;
        if let Some(action) = fields.get("action").filter(|action| !action.is_string()) {
            return Err(format!(
                "expected a string as `action`, found {}",
                shortened(&action.to_string(), 60)
            ));
        }

        let sends = self.messages(&fields, "send")?;
        let receives = self.messages(&fields, "receive")?;
        let is_observation =
            fields.keys().any(|name| name == "action" || name.split('.').next() == Some("state"));
        if !is_observation && sends.is_empty() && receives.is_empty() {
            return Ok(false);
        }
        self.has_observation |= is_observation;

        let process = self.processes.len() - 1;
        let events = &mut self.processes[process].events;
        for message in &sends {
            let senders = &mut self.senders[*message];
            if senders.last().is_none_or(|earlier| earlier.process != process) {
                senders.push(EventId { process, index: events.len() });
            }
        }

        events.push(Event { line, text: text.into(), sends, receives });
        Ok(true)
    }

    /// The numbers of the messages whose ids are in the field `name`.
    fn messages(&mut self, fields: &Map<String, Value>, name: &str) -> Result<Vec<usize>, String> {
        let ids = match fields.get(name) {
            None | Some(Value::Null) => &[],
            Some(Value::Array(ids)) => ids.as_slice(),
            Some(id) => std::slice::from_ref(id),
        };

        let mut messages = Vec::new();
        for id in ids {
            let id = match id {
                Value::String(text) => text.clone(),
                Value::Number(number) => number.to_string(),
                _ => return Err(format!("expected a string, a number or a list of them as `{name}`")),
            };

            let next = self.numbers.len();
            messages.push(*self.numbers.entry(id).or_insert(next));
        }

        self.senders.resize(self.numbers.len(), Vec::new());
        Ok(messages)
    }

    /// Orders the events by their Lamport timestamps.
    fn sort(&mut self) -> Result<(), InputError> {
        let mut positions = vec![0; self.processes.len()];
        loop {
            let ready = self.ready(&positions);
            if ready.is_empty() {
                return self.check_finished(&positions);
            }

            for id in ready {
                positions[id.process] += 1;
                self.order.push(id);
            }
        }
    }

    /// Fails if a process still waits for a message.
    fn check_finished(&self, positions: &[usize]) -> Result<(), InputError> {
        let mut waits = Vec::new();
        for id in self.heads(positions) {
            waits.extend(self.unsent(id, positions).map(|message| (id, message)));
        }

        // A message that nobody sends may be the cause of the other waits.
        let Some((id, message)) = waits.into_iter().min_by_key(|(_, message)| self.senders[*message].len())
        else {
            return Ok(());
        };
        let cause = match self.senders[message].first() {
            Some(send) => {
                format!("its send at {} cannot come first: the events form a cycle", self.location(*send))
            }
            None => "no file sends it; a file may be missing or cut short".to_owned(),
        };

        let name = self.numbers.iter().find(|(_, number)| **number == message).map_or("", |(name, _)| name);
        Err(self.error(id, format!("the message {name:?} is received, but {cause}")))
    }
}

/// Whether the line is the beginning of an object, as a process leaves it that is killed during a write.
fn is_torn(line: &[u8]) -> bool {
    line.starts_with(b"{")
        && !line.ends_with(b"\n")
        && serde_json::from_slice::<Value>(line).is_err_and(|error| error.is_eof())
}

fn parse(line: &str) -> Result<Map<String, Value>, String> {
    let mut fields = match serde_json::from_str(line) {
        Ok(Value::Object(fields)) => fields,
        Ok(_) => return Err(format!("expected a JSON object, found {}", shortened(line, 60))),
        Err(error) => {
            let cause = error.to_string().replace("line 1 column", "column");
            return Err(format!("expected a JSON object on one line: {cause}"));
        }
    };

    // `tracing` nests an event's own fields. Those around them, such as `target`, could be mistaken for an action's.
    if !fields.contains_key("action")
        && let Some(Value::Object(own)) = fields.get_mut("fields")
    {
        return Ok(std::mem::take(own));
    }
    Ok(fields)
}
