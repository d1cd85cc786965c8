//! A history file, read for one specification.

use super::axis::Axis;
use super::call::{Call, Interpreted, Specification, interpret};
use super::doubt::doubts;
use super::event::{Event, Fault, Invalid, Kind, Record, Records, Time};
use super::log;
use super::mutex;
use super::syntax::{self, Notation};
use super::value::{Value, shortened};
use crate::linear::history::{Completion, History, OperationId};
use crate::trace::sorting::SharedSort;
use quorate_spec::Gap;
use std::collections::BTreeMap;

const NOT_TEXT: &str = "expected text in UTF-8 or UTF-16";

/// A history, with what is needed to find its operations in the file again.
pub(crate) struct Recording {
    pub(crate) spec: Specification,
    /// The value of each register before the first write.
    pub(super) initial: Value,
    /// A client is an index into `processes`.
    pub(super) history: History<Call, Value>,
    pub(super) processes: Vec<Value>,
    /// One entry for each operation of `history`.
    pub(super) sources: Vec<Source>,
    /// The operations of each key, in the order of invocation.
    pub(super) keys: BTreeMap<Option<Value>, Vec<OperationId>>,
    /// The same operations under the same ids, with events of equal time in the order of the file. `None` unless a
    /// process invokes an operation at the time of its previous completion.
    pub(super) in_file_order: Option<Box<Recording>>,
    pub(super) faults: Vec<Fault>,
    pub(super) axis: Axis,
    /// The number of skipped lines of a log.
    pub(crate) other_lines: usize,
    pub(super) doubts: Vec<Gap>,
}

/// How the file describes an operation.
pub(super) struct Source {
    pub(super) function: String,
    pub(super) key: Option<Value>,
    pub(super) invocation_line: usize,
    pub(super) completion_line: Option<usize>,
    pub(super) error: Option<String>,
    /// The coordinates of the invocation and the completion on the [`Axis`].
    pub(super) start: f64,
    pub(super) end: Option<f64>,
    /// Whether one entry describes the whole operation. Such operations of one process may overlap.
    pub(super) is_whole: bool,
}

/// How events of equal time are ordered. Invocations have the same order in both cases.
#[derive(Clone, Copy)]
enum Ties {
    /// Invocations come first, which makes the operations concurrent.
    Concurrent,
    InFileOrder,
}

impl Recording {
    /// Parses a history in any of the formats. With `is_lossy`, U+FFFD stands for malformed bytes.
    pub(crate) fn parse(
        text: &str,
        is_lossy: bool,
        spec: Specification,
        initial: Value,
    ) -> Result<Recording, Invalid> {
        let file = records(text, is_lossy)?;
        if is_lossy {
            check_encoding(&file.list)?;
        }

        let lacks_tokens = spec == Specification::Lock && mutex::has_no_tokens(&file.list);
        let spec = if lacks_tokens { Specification::OwnedMutex } else { spec };
        let initial = if spec.is_mutex() { mutex::free() } else { initial };

        let mut recording = Recording::new(&file, spec, initial.clone(), Ties::Concurrent)?;
        recording.doubts = doubts(&file, spec, recording.key_count() > 0);
        if file.has_tie_in_process {
            recording.in_file_order =
                Some(Box::new(Recording::new(&file, spec, initial, Ties::InFileOrder)?));
        }
        Ok(recording)
    }

    fn new(file: &Records, spec: Specification, initial: Value, ties: Ties) -> Result<Recording, Invalid> {
        let records = &file.list;
        let axis = Axis::new(file);
        let mut clients: BTreeMap<&Value, u64> =
            records.iter().map(|record| (&record.invocation.process, 0)).collect();
        clients.values_mut().zip(0..).for_each(|(client, index)| *client = index);
        let client = |record: &Record| clients[&record.invocation.process];
        let meanings = records.iter().map(|record| interpret(spec, record, client(record)));
        let meanings = meanings.collect::<Result<Vec<_>, _>>()?;
        check_keys(records, &meanings)?;
        check_appends(records, &meanings, &initial)?;
        let (mut history, mut sources) = (History::default(), Vec::new());
        let mut keys: BTreeMap<_, Vec<_>> = BTreeMap::new();
        let mut ids = vec![None; records.len()];
        for (event, index) in timeline(records, ties) {
            let (record, meaning) = (&records[index], &meanings[index]);
            let Some(id) = ids[index] else {
                let id = history.invoke(client(record), meaning.call.clone());
                ids[index] = Some(id);
                keys.entry(meaning.key.clone()).or_default().push(id);
                sources.push(Source {
                    function: record.invocation.function.clone(),
                    key: meaning.key.clone(),
                    start: axis.at(event.position, event.time).unwrap_or_default(),
                    end: record.completion.as_ref().and_then(|end| axis.at(end.position, end.time)),
                    error: record.completion.as_ref().and_then(|completion| completion.error.clone()),
                    is_whole: record.invocation.is_whole,
                    invocation_line: record.invocation.line,
                    completion_line: record.completion.as_ref().map(|completion| completion.line),
                });
                continue;
            };
            let recorded = if event.kind == Kind::Ok {
                history.complete(id, meaning.response.clone())
            } else {
                history.failed(id)
            };
            recorded.expect("an operation has one completion");
        }
        let processes = clients.into_keys().cloned().collect();
        Ok(Recording {
            spec,
            initial,
            history,
            processes,
            sources,
            keys,
            in_file_order: None,
            faults: file.faults.clone(),
            axis,
            other_lines: file.other_lines,
            doubts: Vec::new(),
        })
    }

    /// The numbers of operations that succeeded, that failed, and whose outcome is unknown.
    pub(crate) fn outcomes(&self) -> [usize; 3] {
        let mut counts = [0; 3];
        for (_, operation) in self.history.operations() {
            counts[match operation.outcome {
                Completion::Completed { .. } => 0,
                Completion::Failed { .. } => 1,
                Completion::Pending | Completion::Unknown => 2,
            }] += 1;
        }
        counts
    }

    /// The number of processes.
    pub(crate) fn process_count(&self) -> usize {
        self.processes.len()
    }

    /// The number of nemesis events.
    pub(crate) fn fault_count(&self) -> usize {
        self.faults.len()
    }

    /// An operation's key, if it has one.
    pub(crate) fn key(&self, id: OperationId) -> Option<&Value> {
        self.sources[id.index()].key.as_ref()
    }

    /// The number of keys; 0 if the operations name none.
    pub(crate) fn key_count(&self) -> usize {
        self.keys.keys().flatten().count()
    }

    /// The line at which an operation completes, or else the one at which it is invoked.
    pub(crate) fn line(&self, id: OperationId) -> usize {
        let source = &self.sources[id.index()];
        source.completion_line.unwrap_or(source.invocation_line)
    }

    /// `process 3`.
    pub(super) fn process_name(&self, client: u64) -> String {
        let process = &self.processes[client as usize];
        format!("process {}", process.name().map_or_else(|| process.brief(), shortened))
    }

    /// The function with its key and arguments: `put "x" 3`.
    pub(super) fn label(&self, id: OperationId) -> String {
        let source = &self.sources[id.index()];
        let key = source.key.as_ref().map_or_else(String::new, |key| format!(" {}", key.brief()));
        let is_implied = source.function == "delete" || self.spec.is_mutex();
        let arguments = if is_implied { String::new() } else { self.history[id].asked.to_string() };
        format!("{}{key}{arguments}", source.function)
    }

    /// The result of an operation, `ok`, `failed` or `unknown`.
    pub(super) fn result(&self, id: OperationId) -> String {
        let operation = &self.history[id];
        match &operation.outcome {
            Completion::Completed { response, .. } if operation.asked.has_result() => response.brief(),
            Completion::Completed { .. } => "ok".to_owned(),
            Completion::Failed { .. } => "failed".to_owned(),
            Completion::Pending | Completion::Unknown => "unknown".to_owned(),
        }
    }

    /// `read → 3 by process 1 (lines 5 to 8)`.
    pub(crate) fn describe(&self, id: OperationId) -> String {
        let (from, to) = (self.sources[id.index()].invocation_line, self.line(id));
        let lines = if from == to { format!("line {from}") } else { format!("lines {from} to {to}") };
        let process = self.process_name(self.history[id].client);
        format!("{} → {} by {process} ({lines})", self.label(id), self.result(id))
    }
}

/// The operations of a file; there is at least one.
fn records(text: &str, is_lossy: bool) -> Result<Records, Invalid> {
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let records = match Notation::of(&text) {
        Some(notation) => syntax::read(&text, notation)?,
        None => log::read(&text)?,
    };
    if !records.list.is_empty() {
        return Ok(records);
    }
    let (line, cause) = match (1..).zip(text.lines()).find(|(_, line)| !line.trim().is_empty()) {
        None => (1, "the file is empty".to_owned()),
        Some((line, _)) if !records.faults.is_empty() => (line, "all events are the nemesis's".to_owned()),
        Some((line, _)) if is_lossy => (line, NOT_TEXT.to_owned()),
        Some((line, first)) => {
            let expected = "JSON objects, EDN maps or a Jepsen log with operations";
            (line, format!("expected {expected}, found `{}`", shortened(first.trim())))
        }
    };
    Err(Invalid { line, cause })
}

/// Fails if a field that the verdict depends on has lost bytes, because different values might then compare equal.
fn check_encoding(records: &[Record]) -> Result<(), Invalid> {
    for event in records.iter().flat_map(Record::events) {
        let value = event.value.as_ref().filter(|_| matches!(event.kind, Kind::Invoke | Kind::Ok));
        let mut fields = [Some(&event.process), event.key.as_ref(), value].into_iter().flatten();
        if fields.any(|field| field.to_string().contains(char::REPLACEMENT_CHARACTER)) {
            return Err(event.invalid(NOT_TEXT.to_owned()));
        }
    }
    Ok(())
}

/// The invocations and definite completions in the order of time, each with the index of its record.
fn timeline(records: &[Record], ties: Ties) -> Vec<(&Event, usize)> {
    let time = |event: &Event| event.time.unwrap_or(Time::of_position(event.position));
    let mut events = Vec::new();
    for (index, record) in records.iter().enumerate() {
        let definite = record.completion.iter().filter(|completion| completion.kind != Kind::Info);
        events.extend([&record.invocation].into_iter().chain(definite).map(|event| (event, index)));
    }
    events.shared_sort_by_key(|(event, index)| {
        let position = match ties {
            Ties::Concurrent => 0,
            Ties::InFileOrder => event.position,
        };
        (time(event), position, event.kind != Kind::Invoke, *index)
    });
    events
}

/// Fails unless either all operations have a key or none has.
fn check_keys(records: &[Record], meanings: &[Interpreted]) -> Result<(), Invalid> {
    let first = |has_key: bool| meanings.iter().position(|meaning| meaning.key.is_some() == has_key);
    match first(true).zip(first(false)) {
        Some((with, without)) => Err(records[without].invocation.invalid(format!(
            "the field `key` is missing, although line {} has one",
            records[with].invocation.line
        ))),
        None => Ok(()),
    }
}

/// Fails if an append might meet a value that is not a string.
fn check_appends(records: &[Record], meanings: &[Interpreted], initial: &Value) -> Result<(), Invalid> {
    let mut appends = BTreeMap::new();
    for (record, meaning) in records.iter().zip(meanings).filter(|(_, m)| matches!(m.call, Call::Append(_))) {
        if initial.appendable().is_none() {
            let cause =
                format!("cannot append to the initial value {}, which is not a string", initial.brief());
            return Err(record.invocation.invalid(cause));
        }
        appends.entry(&meaning.key).or_insert(record.invocation.line);
    }
    for (record, meaning) in records.iter().zip(meanings) {
        if let (Call::Write(value) | Call::Cas(_, value), Some(line)) =
            (&meaning.call, appends.get(&meaning.key))
            && value.appendable().is_none()
        {
            let cause = format!(
                "expected a string, because line {line} appends to this key; found {}",
                value.brief()
            );
            return Err(record.invocation.invalid(cause));
        }
    }
    Ok(())
}
