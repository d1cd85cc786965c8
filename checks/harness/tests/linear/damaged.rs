//! A law: a history that is not linearizable does not pass once a field is misnamed or its file is garbled, unless it is
//! then a valid history.
//!
//! A damaged history is valid only in these cases:
//!
//! * The file is cut short between two events, or within the value of a line of text.
//! * A line of `jepsen.log` has lost its end from the logger's name on, or its beginning up to the function. It is then
//!   one of the log's other lines.
//! * A key has an [`UNRELATED`] name, or a time that passes in no operation has. It is then a field of the program's own,
//!   like the name of a server or the number of a request.

use crate::damage::{Breaches, Garbled, Garbling, UNRELATED, garble, inputs, misname, pick, seed};
use crate::linear::command::Folder;
use crate::linear::formats::{Entry, Format, Syntax};
use crate::linear::workload::{Operation, Workload, disturb};
use quorate::simulate::Random;
use serde_json::Value;

const FIELDS: [&str; 8] = ["process", "type", "f", "key", "value", "time", "start", "end"];

/// An event may lack these fields, so they are the most likely to be overlooked.
const OPTIONAL: [&str; 3] = ["key", "value", "time"];

struct Drawn {
    spec: &'static str,
    operations: Vec<Operation>,
    format: Format,
    entries: Vec<Entry>,
}

struct Damaged {
    kind: String,
    file: Vec<u8>,
    is_valid: bool,
}

impl Drawn {
    /// A history that may or may not be linearizable.
    fn new(random: &mut Random) -> Drawn {
        let spec = pick(random, &["register", "cas-register", "kv", "queue", "lock", "mutex"]);
        let workload = Workload {
            spec: if spec == "mutex" { "lock" } else { spec },
            clients: 2 + random.below(3),
            operations: 2 + random.below(5),
            values: None,
            timeouts: 8,
        };
        let mut operations = workload.run(random);
        for _ in 0..random.below(4) {
            disturb(&mut operations, random);
        }

        let format = Format::draw(spec, random);
        let has_tokens = spec == "lock" && random.below(4) > 0;
        // The operations of one object are seldom linearizable as those of two.
        let splits_object = (format.has_names() || spec == "mutex") && random.below(4) == 0;
        for operation in &mut operations {
            if workload.spec == "lock" && !has_tokens {
                operation.value = Value::Null;
            }
            if splits_object {
                operation.key = Some(random.below(2));
            }
        }
        Drawn { spec, entries: format.entries(&operations), operations, format }
    }

    fn lines(&self, entries: &[Entry]) -> Vec<String> {
        let mut lines = Vec::from_iter(entries.iter().map(|entry| self.format.line(entry)));
        if self.format.syntax == Syntax::Log {
            lines.insert(0, "INFO  jepsen.core - Running test\n".to_owned());
            lines.push("INFO  jepsen.core - Run complete, writing\n".to_owned());
        }
        lines
    }

    fn misnamed(&self, random: &mut Random) -> Damaged {
        let index = random.below(self.entries.len());
        let mut present = [&FIELDS[..], &OPTIONAL, &OPTIONAL, &OPTIONAL].concat();
        present.retain(|field| self.entries[index].iter().any(|(name, _)| name == field));
        let field = pick(random, &present);
        let wrong = misname(field, random);

        let range = pick(random, &[index..index + 1, 0..self.entries.len()]);
        let mut entries = self.entries.clone();
        for (name, _) in entries[range].iter_mut().flatten().filter(|(name, _)| name == field) {
            name.clone_from(&wrong);
        }

        let is_instant = self.operations.iter().all(|operation| operation.start == operation.end);
        Damaged {
            kind: format!("`{field}` is misnamed, for {}", self.spec),
            file: self.lines(&entries).concat().into_bytes(),
            is_valid: wrong == UNRELATED && (field == "key" || (field == "time" && is_instant)),
        }
    }

    fn garbled(&self, random: &mut Random) -> Damaged {
        let lines = self.lines(&self.entries);
        let lines = Vec::from_iter(lines.iter().map(String::as_str));
        let Garbled { garbling, file, remains } = garble(&lines, random.below(lines.len()), random);

        let is_log = self.format.syntax == Syntax::Log;
        let is_valid = match garbling {
            Garbling::CutShort if self.format.has_names() => remains.is_empty(),
            Garbling::CutShort => {
                let has_value = remains.trim_end().split('\t').count() > 3;
                remains.is_empty() || has_value || (is_log && "INFO  jepsen.util - ".starts_with(&remains))
            }
            Garbling::HeadlessLine => is_log && !remains.contains(':'),
            _ => false,
        };
        Damaged { kind: format!("{garbling:?} in {:?}", self.format.syntax), file, is_valid }
    }
}

#[test]
fn a_damaged_history_is_no_pass() {
    let random = &mut Random::new(seed());
    let folder = Folder::new();
    let mut breaches = Breaches::default();
    let mut count = 0;
    let mut valid = 0;

    while count < inputs(1_000) {
        let history = Drawn::new(random);
        let text = history.lines(&history.entries).concat();
        let (code, report) = folder.linearize(&text, history.spec, &[]);
        if code == 3 && history.operations.iter().any(|operation| operation.outcome == "ok") {
            breaches.add("an undamaged history is undecided".to_owned(), text + &report);
        }
        if code != 1 {
            continue;
        }

        for _ in 0..8 {
            let is_misnamed = history.format.has_names() && random.below(4) > 0;
            let damaged = if is_misnamed { history.misnamed(random) } else { history.garbled(random) };
            count += 1;
            if damaged.is_valid {
                valid += 1;
            } else if folder.linearize(&damaged.file, history.spec, &[]).0 == 0 {
                breaches.add(damaged.kind, String::from_utf8_lossy_owned(damaged.file));
            }
        }
    }

    println!("{valid} of {count} damaged histories are valid");
    breaches.assert_none();
    assert!(valid * 8 < count, "the exceptions cover more than an eighth of the histories");
}
