//! Reads the files of a run, and orders their events by cause.
//!
//! An event follows the earlier events of its file, and the first send of each message that it receives.

use super::garbled::is_garbled;
use super::line::{Line, is_metadata, root, shortened};
use encoding_rs::{Encoding, UTF_8};
use quorate_spec::Gap;
use quorate_spec::words::plural;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::fmt::Display;
use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::path::{Path, PathBuf};

const MAX_LINE_BYTES: u64 = 64 << 20;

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
    /// Whether it has an action or a state.
    pub(super) is_observation: bool,
}

impl Event {
    pub(super) fn parsed(&self) -> Line {
        Line::parse(&self.text).expect("the line was parsed when it was read")
    }

    /// The action and its fields in a few words: `Grant client=1 token=7`.
    pub(super) fn summary(&self) -> String {
        let fields = self.parsed().fields;
        let title = ["action", "message"].iter().filter_map(|name| fields.get(*name)?.as_str());
        let mut words: Vec<String> = title.map(str::to_owned).collect();

        for (name, value) in &fields {
            if !is_metadata(name) || (name == "action" && value.is_object()) {
                words.push(format!("{name}={}", shortened(&value.to_string(), 120)));
            }
        }

        if words.is_empty() { shortened(&self.text, 120) } else { words.join(" ") }
    }
}

/// A JSON object that is no event, but has fields of the program.
pub(super) struct Skipped {
    pub(super) line: usize,
    /// The index of the event that follows it.
    pub(super) next_event: usize,
    text: Box<str>,
}

impl Skipped {
    pub(super) fn parsed(&self) -> Line {
        Line::parse(&self.text).expect("the line was parsed when it was read")
    }
}

#[derive(Default)]
pub(super) struct Process {
    pub(super) file: PathBuf,
    pub(super) events: Vec<Event>,
    pub(super) skipped: Vec<Skipped>,
    /// The first line that is not JSON, but may once have been an event.
    garbled: Option<usize>,
}

impl Process {
    /// `FILE:LINE`.
    pub(super) fn location(&self, line: usize) -> String {
        format!("{}:{line}", self.file.display())
    }
}

#[derive(Default)]
pub(super) struct Recording {
    /// Whether the lines have a shape of their own, so that each JSON object is an event.
    reads_every_line: bool,
    pub(super) processes: Vec<Process>,
    /// All events, in one of the orders that their causes allow.
    pub(super) order: Vec<EventId>,
    /// Remarks on the lines that were skipped, and on message ids.
    pub(super) notes: Vec<String>,
    /// The number of each message, by its id.
    numbers: BTreeMap<String, usize>,
    /// The first send of each message.
    senders: Vec<Option<EventId>>,
    /// The events that send a message again.
    resends: Vec<EventId>,
}

impl Recording {
    pub(super) fn read(files: &[PathBuf], reads_every_line: bool) -> Result<Recording, InputError> {
        let mut recording = Recording { reads_every_line, ..Recording::default() };
        for (index, file) in files.iter().enumerate() {
            if files[..index].contains(file) {
                return Err(InputError(format!("{}: the file is named twice", file.display())));
            }
            recording.read_file(file)?;
        }

        if !recording.processes.iter().flat_map(|process| &process.events).any(|event| event.is_observation) {
            let names: Vec<_> = files.iter().map(|file| file.to_string_lossy()).collect();
            let cause = "expected a line with an `action` or a `state`, found none";
            return Err(InputError(format!("{cause} in [{}]", names.join(", "))));
        }

        if let Some(first) = recording.resends.first() {
            recording.notes.push(format!(
"Took {} with an earlier id as retransmitted, the first at {}. Only the first send orders a receipt.",
plural(recording.resends.len(), "send"), recording.location(*first)));
        }

        recording.sort()?;
        Ok(recording)
    }

    pub(super) fn event(&self, id: EventId) -> &Event {
        &self.processes[id.process].events[id.index]
    }

    /// `FILE:LINE`.
    pub(super) fn location(&self, id: EventId) -> String {
        self.processes[id.process].location(self.event(id).line)
    }

    /// A gap for each file that may have lost events.
    pub(super) fn gaps(&self) -> impl Iterator<Item = Gap> {
        self.processes.iter().filter_map(|process| match process.garbled {
            _ if process.events.is_empty() => Some(Gap::Eventless(process.file.display().to_string())),
            line => Some(Gap::Garbled(process.location(line?))),
        })
    }

    /// The messages that a value would name as that of `receive`. Each has its id, its number and its first send.
    pub(super) fn messages_in(&self, value: &Value) -> impl Iterator<Item = (String, usize, EventId)> {
        message_ids(value).unwrap_or_default().into_iter().filter_map(|id| {
            let message = *self.numbers.get(&id)?;
            Some((id, message, self.senders[message]?))
        })
    }

    pub(super) fn error(&self, id: EventId, cause: impl Display) -> InputError {
        InputError(format!("{}: {cause}", self.location(id)))
    }

    /// The events that may come next. `positions` has the number of past events of each process.
    pub(super) fn ready(&self, positions: &[usize]) -> Vec<EventId> {
        let is_ready = |id: &EventId| self.unsent(*id, positions).next().is_none();
        self.heads(positions).filter(is_ready).collect()
    }

    /// The first send of each message that an event receives.
    pub(super) fn sends_received_by(&self, id: EventId) -> impl Iterator<Item = EventId> {
        self.event(id).receives.iter().filter_map(|message| self.senders[*message])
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
        let process = self.processes.len();
        self.processes.push(Process { file: path.to_owned(), ..Process::default() });

        // Each line of a file in UTF-16 would be skipped as plain text, and the run judged without its events.
        if let Some((encoding, _)) = Encoding::for_bom(reader.fill_buf().map_err(unreadable)?)
            && encoding != UTF_8
        {
            return Err(InputError(format!("{name}: expected text in UTF-8, found {}", encoding.name())));
        }

        let mut bytes = Vec::new();
        let mut plain = Vec::new();
        let mut unrelated = Vec::new();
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

            let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes).trim_ascii_start();
            if is_torn(bytes) {
                self.notes.push(format!("Skipped {name}:{line}, an unfinished last line."));
                break;
            }

            if is_json(bytes) {
                let text = str::from_utf8(bytes).map_err(|_| invalid("expected text in UTF-8".to_owned()))?;
                if !self.add(line, text.trim_end()).map_err(invalid)? {
                    unrelated.push(line);
                }
            } else if !bytes.is_empty() {
                plain.push(line);
                if is_garbled(bytes) {
                    self.processes[process].garbled.get_or_insert(line);
                }
            }
        }

        for (lines, cause) in
            [(plain, "with plain text"), (unrelated, "without `action`, `state`, `send` or `receive`")]
        {
            if let Some(first) = lines.first() {
                let count = plural(lines.len(), "line");
                self.notes.push(format!("Skipped {count} of {name} {cause}, the first at line {first}."));
            }
        }
        if self.processes.last().is_some_and(|process| process.events.is_empty()) {
            self.notes.push(format!("Found no event in {name}."));
        }
        Ok(())
    }

    /// Adds a line to the last process. Returns whether it is an event.
    fn add(&mut self, line: usize, text: &str) -> Result<bool, String> {
        if !text.starts_with('{') {
            return Err(format!("expected a JSON object, found {}", shortened(text, 60)));
        }

        let fields = Line::parse(text)?.fields;
        if let Some(action) = fields.get("action")
            && !self.reads_every_line
            && !action.is_string()
            && action.as_object().is_none_or(|variant| variant.len() != 1)
        {
            let found = shortened(&action.to_string(), 60);
            return Err(format!("expected a string as `action`, found {found}"));
        }

        let sends = self.messages(&fields, "send")?;
        let receives = self.messages(&fields, "receive")?;
        let is_observation =
            self.reads_every_line || fields.keys().any(|name| name == "action" || root(name) == "state");
        let process = self.processes.len() - 1;
        let id = EventId { process, index: self.processes[process].events.len() };

        if !is_observation && sends.is_empty() && receives.is_empty() {
            if !fields.keys().all(|name| is_metadata(name)) {
                self.processes[process].skipped.push(Skipped {
                    line,
                    next_event: id.index,
                    text: text.into(),
                });
            }
            return Ok(false);
        }

        for message in &sends {
            self.note_send(*message, id)?;
        }

        self.processes[process].events.push(Event {
            line,
            text: text.into(),
            sends,
            receives,
            is_observation,
        });
        Ok(true)
    }

    fn note_send(&mut self, message: usize, id: EventId) -> Result<(), String> {
        let first = *self.senders[message].get_or_insert(id);
        if first.process != id.process {
            return Err(format!(
                "the message id {:?} is ambiguous, because {} sends it too; put the sender into the id",
                self.name_of(message),
                self.location(first)
            ));
        }

        if first != id {
            self.resends.push(id);
        }
        Ok(())
    }

    fn name_of(&self, message: usize) -> &str {
        self.numbers.iter().find(|(_, number)| **number == message).map_or("", |(name, _)| name)
    }

    /// The numbers of the messages whose ids are in the field `name`.
    fn messages(&mut self, fields: &Map<String, Value>, name: &str) -> Result<Vec<usize>, String> {
        let ids = message_ids(fields.get(name).unwrap_or(&Value::Null))
            .ok_or_else(|| format!("expected a string, a number or a list of them as `{name}`"))?;

        let mut messages = Vec::new();
        for id in ids {
            let next = self.numbers.len();
            messages.push(*self.numbers.entry(id).or_insert(next));
        }

        self.senders.resize(self.numbers.len(), None);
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
        let Some((id, message)) =
            waits.into_iter().min_by_key(|(_, message)| self.senders[*message].is_some())
        else {
            return Ok(());
        };
        let cause = match self.senders[message] {
            Some(send) => {
                format!("its send at {} cannot come first: the events form a cycle", self.location(send))
            }
            None => "no file sends it; a file may be missing or cut short".to_owned(),
        };

        let name = self.name_of(message);
        Err(self.error(id, format!("the message {name:?} is received, but {cause}")))
    }
}

/// Whether the line is the beginning of an object, as a process leaves it that is killed during a write.
fn is_torn(line: &[u8]) -> bool {
    line.starts_with(b"{")
        && !line.ends_with(b"\n")
        && serde_json::from_slice::<Value>(line).is_err_and(|error| error.is_eof())
}

/// Whether the line is meant as JSON. Plain text may begin with a bracket too, as in `[INFO] ready`.
fn is_json(line: &[u8]) -> bool {
    line.starts_with(b"{")
        || (line.starts_with(b"[") && serde_json::from_slice::<Value>(line).is_ok())
        || ends_with_action(line)
}

/// Whether an action follows other text, such as a timestamp. Skipping that line could hide a forbidden step.
fn ends_with_action(line: &[u8]) -> bool {
    let text = String::from_utf8_lossy(line);
    let Some(start) = text.find("{\"") else { return false };
    Line::parse(&text[start..]).is_ok_and(|line| line.fields.contains_key("action"))
}

/// The ids in a value of `send` or `receive`. `None` if it has another type.
fn message_ids(value: &Value) -> Option<Vec<String>> {
    let items = match value {
        Value::Null => &[],
        Value::Array(items) => items.as_slice(),
        item => std::slice::from_ref(item),
    };

    let mut ids = Vec::new();
    for item in items {
        match item {
            Value::String(text) if text == "None" => {}
            Value::String(text) => ids.push(bare_id(text).to_owned()),
            Value::Number(number) => ids.push(number.to_string()),
            _ => return None,
        }
    }
    Some(ids)
}

/// A message id without the `Some` and the quotes that `Debug` adds.
fn bare_id(id: &str) -> &str {
    id.strip_prefix("Some(").and_then(|id| id.strip_suffix(')')).unwrap_or(id).trim_matches('"')
}
