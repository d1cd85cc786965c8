//! Random histories for `linearize`, and a brute-force checker for them that shares no code with it.

use quorate::simulate::Random;
use serde_json::{Value, json};
use std::collections::{BTreeMap, VecDeque};

/// Recorded tokens begin here. That leaves the brute-force checker smaller ones for acquires of unknown outcome.
const BASE_TOKEN: u64 = 100;

/// What the clients do.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Workload {
    pub(crate) spec: &'static str,
    pub(crate) clients: usize,
    pub(crate) operations: usize,
    /// The number of different values; `None` if each is written once.
    pub(crate) values: Option<usize>,
    /// One in this many operations times out.
    pub(crate) timeouts: usize,
}

/// One operation. `value` is its argument, or its result if it has no argument.
#[derive(Clone, Debug)]
pub(crate) struct Operation {
    pub(crate) process: usize,
    pub(crate) f: &'static str,
    pub(crate) key: Option<usize>,
    pub(crate) value: Value,
    pub(crate) outcome: &'static str,
    pub(crate) start: usize,
    pub(crate) end: usize,
}

impl Operation {
    pub(crate) fn has_result(&self) -> bool {
        ["read", "dequeue", "acquire"].contains(&self.f)
    }
}

/// All of the objects at once.
#[derive(Clone, Default)]
struct Object {
    registers: BTreeMap<Option<usize>, Value>,
    queue: VecDeque<Value>,
    holder: Option<usize>,
    token: u64,
}

impl Object {
    /// Performs `operation`, and returns its `value`, unless it must fail. An acquire is granted `token`.
    fn perform(&mut self, operation: &Operation, token: u64) -> Option<Value> {
        let value = &operation.value;
        let register = self.registers.entry(operation.key).or_default();
        match operation.f {
            "read" => return Some(register.clone()),
            "write" | "delete" => *register = value.clone(),
            "cas" if *register == value[0] => *register = value[1].clone(),
            "append" => *register = json!(register.as_str().unwrap_or("").to_owned() + value.as_str()?),
            "enqueue" => self.queue.push_back(value.clone()),
            "dequeue" => return Some(self.queue.pop_front().unwrap_or_default()),
            "acquire" if self.holder.is_none() && token > self.token => {
                (self.holder, self.token) = (Some(operation.process), token);
                return Some(json!(token));
            }
            "release" if value.is_null() && self.holder == Some(operation.process) => self.holder = None,
            "release" if *value == self.token && self.holder.is_some() => self.holder = None,
            _ => return None,
        }
        Some(value.clone())
    }
}

impl Workload {
    /// The string for a number. If values repeat, a string can be split into suffixes in several ways.
    fn text(&self, number: usize) -> String {
        if self.values.is_some() {
            ["a", "aa", "é", ""][number % 4].to_owned()
        } else {
            format!("{number},")
        }
    }

    /// The function and the argument of operation number `index`.
    fn request(
        &self,
        random: &mut Random,
        index: usize,
        process: usize,
        object: &Object,
    ) -> (&'static str, Value) {
        let number = self.values.map_or(index, |values| random.below(values));
        let new = if self.spec == "kv" { json!(self.text(number)) } else { json!(number) };
        let current = object.registers.values().next().cloned().unwrap_or_default();
        match (self.spec, random.below(12)) {
            ("queue", 0..6) => ("enqueue", new),
            ("queue", _) => ("dequeue", Value::Null),
            ("lock", 0) => ("release", json!(object.token)),
            ("lock", _) if object.holder == Some(process) => ("release", Value::Null),
            ("lock", 1) => ("release", Value::Null),
            ("lock", _) => ("acquire", Value::Null),
            ("kv", 0..4) => ("append", new),
            ("kv", 11) => ("delete", Value::Null),
            ("cas-register", 0..4) | ("kv", 6..8) => ("cas", json!([current, new])),
            (_, 0..6) | ("cas-register", 6..8) => ("write", new),
            _ => ("read", Value::Null),
        }
    }

    /// A linearizable history: each operation takes effect on one object, between its start and its end.
    pub(crate) fn run(&self, random: &mut Random) -> Vec<Operation> {
        let (mut object, mut history) =
            (Object { token: BASE_TOKEN, ..Object::default() }, Vec::<Operation>::new());
        // For each client: the index of its operation, and whether the object has handled it.
        let mut pending: Vec<Option<(usize, bool)>> = vec![None; self.clients];
        let mut tick = 0;
        while history.len() < self.operations || pending.iter().any(Option::is_some) {
            tick += usize::from(random.below(4) > 0);
            let process = random.below(self.clients);
            pending[process] = match pending[process] {
                None if history.len() == self.operations => None,
                None => {
                    let (f, value) = self.request(random, history.len(), process, &object);
                    let key = (self.spec == "kv").then(|| random.below(6) / 5);
                    history.push(Operation {
                        process,
                        f,
                        key,
                        value,
                        outcome: "fail",
                        start: tick,
                        end: tick,
                    });
                    Some((history.len() - 1, false))
                }
                // An acquire usually waits for the lock.
                waiting @ Some((index, false))
                    if history[index].f == "acquire"
                        && object.holder.is_some()
                        && random.below(4 * self.clients) > 0 =>
                {
                    waiting
                }
                Some((index, false)) => {
                    let (operation, token) = (&mut history[index], object.token + 1 + random.below(2) as u64);
                    if let Some(value) =
                        (random.below(10) > 0).then(|| object.perform(operation, token)).flatten()
                    {
                        (operation.value, operation.outcome) = (value, "ok");
                    }
                    Some((index, true))
                }
                Some((index, true)) => {
                    history[index].end = tick;
                    if random.below(self.timeouts) == 0 {
                        history[index].outcome = "info";
                    }
                    None
                }
            };
        }
        history
    }
}

/// Changes the outcome, the result or the time of one operation.
pub(crate) fn disturb(history: &mut [Operation], random: &mut Random) {
    let other = history[random.below(history.len())].clone();
    let operation = &mut history[random.below(history.len())];
    match random.below(4) {
        0 if operation.outcome != "fail" => operation.outcome = "fail",
        1 => (operation.start, operation.end) = (other.start, other.end),
        2 => operation.end = operation.start,
        _ if operation.f == "acquire" => {
            (operation.value, operation.outcome) = (json!(BASE_TOKEN + random.below(6) as u64), "ok")
        }
        _ if operation.has_result() => (operation.value, operation.outcome) = (other.value, "ok"),
        _ => operation.outcome = "ok",
    }
}

/// The history in JSON Lines, one operation on each line.
pub(crate) fn json_lines(history: &[Operation]) -> String {
    let line = |Operation { process, f, key, value, outcome, start, end }: &Operation| {
        let key = json!(key);
        format!(
            r#"{{"process":{process},"type":"{outcome}","f":"{f}","key":{key},"value":{value},"start":{start},"end":{end}}}"#
        )
    };
    history.iter().map(|operation| line(operation) + "\n").collect()
}

/// Whether some order explains the history, by trying every order that real time and the object allow.
pub(crate) fn is_linearizable(history: &[Operation]) -> bool {
    let possible: Vec<&Operation> = history.iter().filter(|operation| operation.outcome != "fail").collect();
    // An acquire of unknown outcome gets the next token, or one that a release names.
    let tokens: Vec<u64> =
        history.iter().filter(|op| op.f == "release").filter_map(|op| op.value.as_u64()).collect();
    continues(&Object::default(), &possible, &tokens)
}

fn continues(object: &Object, rest: &[&Operation], tokens: &[u64]) -> bool {
    let Some(deadline) = rest.iter().filter(|op| op.outcome == "ok").map(|op| op.end).min() else {
        return true;
    };
    rest.iter().enumerate().filter(|(_, operation)| operation.start <= deadline).any(|(index, operation)| {
        let granted = match (operation.f, operation.outcome) {
            ("acquire", "info") => [tokens, &[object.token + 1]].concat(),
            _ => vec![operation.value.as_u64().unwrap_or(0)],
        };
        granted.into_iter().any(|token| {
            let mut object = object.clone();
            let value = object.perform(operation, token);
            value.is_some_and(|value| operation.outcome == "info" || value == operation.value)
                && continues(&object, &[&rest[..index], &rest[index + 1..]].concat(), tokens)
        })
    })
}
