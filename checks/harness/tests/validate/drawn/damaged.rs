//! A law: a rejected log is not accepted once a field is misnamed or a file is garbled, unless it is then a valid log.
//!
//! A damaged log is valid only in these cases:
//!
//! * A file is cut short after its first event, or a line has lost all names of its fields and is now plain text. The
//!   reference must accept the other events.
//! * A part of the state or a numeric message id has an [`UNRELATED`] name. It is then a field of the program's own.

use super::model::Event;
use super::{Case, DAMAGES, case, damage, reference};
use crate::damage::{Breaches, Garbling, UNRELATED, garble, inputs, misname, pick, seed};
use proptest::prelude::{Strategy, any};
use proptest::sample::{Index, select};
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use quorate::simulate::Random;
use quorate::validate::{LogVerdict, Validator};
use std::ops::Range;

const FIELDS: [&str; 14] = [
    "action",
    "action.name",
    "action.target",
    "action.client",
    "action.state",
    "name",
    "target",
    "client",
    "state",
    "state.phase",
    "state.waiting",
    "phase",
    "send",
    "receive",
];

/// A log that the reference rejects.
struct Rejected {
    case: Case,
    events: Vec<Event>,
    /// The text of each event, which may begin with a line of noise.
    texts: Vec<String>,
    /// The index of the event that the model does not allow.
    defect: usize,
}

struct Damaged {
    kind: String,
    files: Vec<Vec<u8>>,
    is_valid: bool,
}

impl Rejected {
    fn draw(runner: &mut TestRunner) -> Rejected {
        let choices = (case(), select(&DAMAGES[..]), any::<[Index; 2]>());
        loop {
            let (case, kind, [defect, choice]) = choices.new_tree(runner).unwrap().current();
            let (mut events, states) = case.run();
            let defect = defect.index(events.len());
            damage(&mut events[defect], states[defect].clone(), kind, choice);

            if !reference::accepts(&case.table, &events, case.unlogged) {
                return Rejected { texts: case.texts(&events), case, events, defect };
            }
        }
    }

    /// Damage to the defective event is the most likely to hide it.
    fn pick_event(&self, random: &mut Random) -> usize {
        if random.below(2) == 0 { self.defect } else { random.below(self.events.len()) }
    }

    fn misnamed(&self, random: &mut Random) -> Damaged {
        let index = self.pick_event(random);
        let mut present = FIELDS.to_vec();
        present.retain(|field| renamed(&self.texts[index], field, "") != self.texts[index]);
        let field = pick(random, &present);
        let wrong = misname(field, random);

        let range = pick(random, &[index..index + 1, 0..self.texts.len()]);
        let mut texts = self.texts.clone();
        for text in &mut texts[range] {
            *text = renamed(text, field, &wrong);
        }

        let is_plain_value = field.starts_with("state.") || (field == "receive" && self.case.has_numeric_ids);
        Damaged {
            kind: format!("`{field}` is misnamed"),
            files: self.case.files(&self.events, &texts).into_iter().map(String::into_bytes).collect(),
            is_valid: wrong == UNRELATED && is_plain_value,
        }
    }

    fn garbled(&self, random: &mut Random) -> Damaged {
        let index = self.pick_event(random);
        let file = self.events[index].file;
        let mut lines = Vec::new();
        let mut line = 0;
        for other in (0..self.events.len()).filter(|other| self.events[*other].file == file) {
            lines.extend(self.texts[other].split_inclusive('\n'));
            if other == index {
                line = lines.len() - 1;
            }
        }
        let garbled = garble(&lines, line, random);

        let has_earlier_event = self.events[..index].iter().any(|event| event.file == file);
        let is_valid = match garbled.garbling {
            Garbling::CutShort => has_earlier_event && self.is_valid_without(file, index..self.events.len()),
            Garbling::HeadlessLine => {
                !garbled.remains.contains("\":") && self.is_valid_without(file, index..index + 1)
            }
            _ => false,
        };

        let mut files = self.case.files(&self.events, &self.texts);
        files.retain(|text| *text != lines.concat());
        let mut files = Vec::from_iter(files.into_iter().map(String::into_bytes));
        files.insert(random.below(files.len() + 1), garbled.file);
        Damaged { kind: format!("{:?}", garbled.garbling), files, is_valid }
    }

    /// Whether the reference accepts the log without those events of `file` that have these indices.
    fn is_valid_without(&self, file: usize, indices: Range<usize>) -> bool {
        let mut events = self.events.clone();
        for event in events[indices].iter_mut().filter(|event| event.file == file) {
            *event = Event { file, action: None, is_partial: false, state: None, cause: None };
        }
        reference::accepts(&self.case.table, &events, self.case.unlogged)
    }

    fn is_accepted(&self, files: &[Vec<u8>]) -> bool {
        let folder = tempfile::tempdir().unwrap();
        let paths = Vec::from_iter((0..files.len()).map(|index| folder.path().join(format!("p{index}"))));
        for (path, contents) in paths.iter().zip(files) {
            std::fs::write(path, contents).unwrap();
        }

        let validator = Validator::new(self.case.table.clone()).unlogged(self.case.unlogged);
        validator.validate(paths).is_ok_and(|validation| validation.verdict == LogVerdict::Accepted)
    }
}

/// Renames a field of the program. The `target` of `tracing` and the `name` of a span are the logger's.
fn renamed(text: &str, field: &str, wrong: &str) -> String {
    let entry = format!("\"{field}\":");
    let mut parts = text.split(&entry);
    let mut result = parts.next().unwrap().to_owned();
    for rest in parts {
        let is_loggers = [" \"app\"", " \"serve\"", " \"inner\""].iter().any(|value| rest.starts_with(value));
        result += &format!("\"{}\":{rest}", if is_loggers { field } else { wrong });
    }
    result
}

#[test]
fn a_damaged_log_is_no_pass() {
    let seed = seed();
    let mut runner = TestRunner::new(Config { rng_seed: RngSeed::Fixed(seed), ..Config::default() });
    let random = &mut Random::new(seed);
    let mut breaches = Breaches::default();
    let mut valid = 0;

    let count = inputs(2_000);
    for _ in 0..count / 4 {
        let log = Rejected::draw(&mut runner);
        for damaged in [log.misnamed(random), log.misnamed(random), log.garbled(random), log.garbled(random)]
        {
            if damaged.is_valid {
                valid += 1;
            } else if log.is_accepted(&damaged.files) {
                let files = Vec::from_iter(damaged.files.into_iter().map(String::from_utf8_lossy_owned));
                breaches.add(damaged.kind, files.join("--- the next file\n"));
            }
        }
    }

    println!("{valid} of {count} damaged logs are valid");
    breaches.assert_none();
    assert!(valid * 8 < count, "the exceptions cover more than an eighth of the logs");
}
