//! Writes a history in each of the ways that `linearize` reads.

use crate::damage::pick;
use crate::linear::workload::Operation;
use quorate::simulate::Random;
use serde_json::{Value, json};

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Syntax {
    Json,
    Edn,
    /// `history.txt`.
    Text,
    /// `jepsen.log`.
    Log,
}

/// How a file says when its events have happened.
#[derive(Clone, Copy, PartialEq, Debug)]
enum Order {
    Lines,
    Times,
    /// With times, and with the events of one process after those of another.
    Concatenated,
    /// A line for each operation, with `start` and `end`.
    Intervals,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Format {
    pub(crate) syntax: Syntax,
    order: Order,
    /// Whether a key is in the value, as `[key value]`.
    has_pairs: bool,
    omits_nil: bool,
    /// Whether the events have fields that the checker does not know.
    has_extra_fields: bool,
}

/// The fields of one line.
pub(crate) type Entry = Vec<(String, Value)>;

impl Format {
    pub(crate) fn draw(spec: &str, random: &mut Random) -> Format {
        let syntax = pick(random, &[Syntax::Json, Syntax::Json, Syntax::Edn, Syntax::Text, Syntax::Log]);
        let order = pick(random, &[Order::Lines, Order::Times, Order::Concatenated, Order::Intervals]);
        let [has_pairs, omits_nil, has_extra_fields] = [(); 3].map(|()| random.below(2) == 0);

        let mut format = Format { syntax, order, has_pairs, omits_nil, has_extra_fields };
        if !format.has_names() {
            format = Format { order: Order::Lines, has_pairs: true, omits_nil: false, ..format };
        }
        format.has_pairs &= ["kv", "mutex"].contains(&spec);
        format.omits_nil &= order != Order::Intervals;
        format
    }

    pub(crate) fn has_names(self) -> bool {
        matches!(self.syntax, Syntax::Json | Syntax::Edn)
    }

    pub(crate) fn entries(self, history: &[Operation]) -> Vec<Entry> {
        let mut events = Vec::new();
        for (number, operation) in history.iter().enumerate() {
            let process = if self.order == Order::Concatenated { operation.process } else { 0 };
            if self.order != Order::Intervals {
                events.push((process, operation.start, number, false));
            }
            events.push((process, operation.end, number, true));
        }
        events.sort_unstable();

        let mut entries = Vec::new();
        for (index, (_, time, number, is_completion)) in events.into_iter().enumerate() {
            let operation = &history[number];
            let mut fields = self.fields(operation, is_completion, time);
            if self.has_extra_fields {
                fields.extend([("index", json!(index)), ("request", json!(number))]);
                fields.extend([
                    ("node", json!(format!("n{}", number % 3))),
                    ("thread", json!(operation.process)),
                ]);
                fields.extend(is_completion.then(|| ("latency", json!(operation.end - operation.start))));
                fields.extend(
                    (is_completion && operation.outcome != "ok").then(|| ("error", json!("timeout"))),
                );
            }
            entries.push(fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect());
        }
        entries
    }

    fn fields(self, operation: &Operation, is_completion: bool, time: usize) -> Vec<(&'static str, Value)> {
        let kind = if is_completion { operation.outcome } else { "invoke" };
        let mut fields =
            vec![("process", json!(operation.process)), ("type", json!(kind)), ("f", json!(operation.f))];

        let has_value = !operation.has_result() || kind == "ok";
        let mut value = if has_value { operation.value.clone() } else { Value::Null };
        match operation.key {
            Some(key) if self.has_pairs => value = json!([key, value]),
            Some(key) => fields.push(("key", json!(key))),
            None => {}
        }
        let is_result = kind == "ok" && ["read", "dequeue"].contains(&operation.f);
        if !(self.omits_nil && value.is_null()) || is_result {
            fields.push(("value", value));
        }

        match self.order {
            Order::Lines => {}
            Order::Times | Order::Concatenated => fields.push(("time", json!(time))),
            Order::Intervals => fields.extend([("start", json!(operation.start)), ("end", json!(time))]),
        }
        fields
    }

    /// One line, with its line break.
    pub(crate) fn line(self, entry: &Entry) -> String {
        let edn = |name: &str, value: &Value| match value.as_str() {
            Some(keyword) if ["type", "f"].contains(&name) => format!(":{keyword}"),
            _ => value.to_string().replace("null", "nil"),
        };
        let mut parts = Vec::new();
        for (name, value) in entry {
            match self.syntax {
                Syntax::Json => parts.push(format!("{name:?}: {value}")),
                Syntax::Edn => parts.push(format!(":{name} {}", edn(name, value))),
                _ if ["process", "type", "f", "value", "error"].contains(&name.as_str()) => {
                    parts.push(edn(name, value));
                }
                _ => {}
            }
        }

        match self.syntax {
            Syntax::Json | Syntax::Edn => format!("{{{}}}\n", parts.join(", ")),
            Syntax::Text => format!("{}\n", parts.join("\t")),
            Syntax::Log => format!("INFO  jepsen.util - {}\n", parts.join("\t")),
        }
    }
}
