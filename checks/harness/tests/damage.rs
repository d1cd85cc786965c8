//! Ways to damage a log or a history, for the law that damaged input is no pass.
//!
//! Each run draws a fresh seed. `QUORATE_SEED` repeats one, and `QUORATE_TIER=full` draws 20,000 inputs.

use quorate::prelude::Tier;
use quorate::simulate::Random;
use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};

/// A name that has nothing in common with that of any field.
pub(crate) const UNRELATED: &str = "foo";

/// `QUORATE_SEED`, or else a fresh seed. It is printed.
pub(crate) fn seed() -> u64 {
    let seed = match std::env::var("QUORATE_SEED") {
        Ok(seed) => seed.parse().expect("expected QUORATE_SEED to be a number"),
        Err(_) => RandomState::new().hash_one(0),
    };
    println!("QUORATE_SEED={seed}");
    seed
}

/// The number of inputs to draw.
pub(crate) fn inputs(quick: u32) -> u32 {
    if quorate::test::tier() == Tier::Quick { quick } else { 20_000 }
}

pub(crate) fn pick<T: Clone>(random: &mut Random, items: &[T]) -> T {
    items[random.below(items.len())].clone()
}

/// A wrong name for a field, as a programmer might write it.
pub(crate) fn misname(name: &str, random: &mut Random) -> String {
    let mut letters = Vec::from_iter(name.chars());
    let index = random.below(letters.len());
    let wrong = match random.below(10) {
        0 => name.rsplit('.').next().unwrap().to_owned(),
        1 => name.replace('.', "_"),
        2 => name[..1].to_uppercase() + &name[1..],
        3 => format!("{name}{}", pick(random, &["s", "_id", "Id"])),
        4 => format!("{}{name}", pick(random, &["new_", "op."])),
        5 if index > 0 => {
            letters.remove(index);
            String::from_iter(letters)
        }
        6 if index > 1 => {
            letters.swap(index - 1, index);
            String::from_iter(letters)
        }
        7 => habitual(name).to_owned(),
        8 | 9 => UNRELATED.to_owned(),
        _ => name.to_owned(),
    };
    if wrong == name { misname(name, random) } else { wrong }
}

/// What other programs call a field.
fn habitual(name: &str) -> &str {
    match name {
        "action" => "event",
        "receive" => "recv",
        "state" => "snapshot",
        "time" => "timestamp",
        "key" => "k",
        "value" => "val",
        other => other,
    }
}

#[derive(Clone, Copy, PartialEq, Debug)]
pub(crate) enum Garbling {
    PlainFile,
    EmptyFile,
    BinaryFile,
    WideFile,
    CutShort,
    HeadlessLine,
    PrefixedLine,
    OverwrittenByte,
    ZeroedLine,
    JoinedLines,
}

pub(crate) struct Garbled {
    pub(crate) garbling: Garbling,
    pub(crate) file: Vec<u8>,
    /// What is left of the chosen line, if it has lost its beginning or its end.
    pub(crate) remains: String,
}

/// Garbles a file, or its line at `index`. The lines end with their line breaks.
pub(crate) fn garble(lines: &[&str], index: usize, random: &mut Random) -> Garbled {
    use Garbling::*;

    let of_files = [PlainFile, EmptyFile, BinaryFile, WideFile, CutShort];
    let of_lines = [HeadlessLine, PrefixedLine, OverwrittenByte, ZeroedLine, JoinedLines];
    let garbling = pick(random, &[of_files, of_lines, of_lines].concat());

    let before = lines[..index].concat();
    let line = lines[index].trim_end();
    let after = lines[index + 1..].concat();
    let (head, tail) = line.split_at(line.floor_char_boundary(random.below(line.len())));

    let file = match garbling {
        PlainFile => "Starting the server\nListening on port 80\n".into(),
        EmptyFile => Vec::new(),
        BinaryFile => (0..200).map(|_| random.bits() as u8).collect(),
        WideFile => lines.concat().encode_utf16().flat_map(u16::to_be_bytes).collect(),
        CutShort => format!("{before}{head}").into(),
        HeadlessLine => format!("{before}{tail}\n{after}").into(),
        PrefixedLine => format!("{before}12:00:01 {line}\n{after}").into(),
        OverwrittenByte => format!("{before}?{}\n{after}", &line[1..]).into(),
        ZeroedLine => format!("{before}{}\n{after}", "\0".repeat(line.len())).into(),
        JoinedLines => format!("{}{line}\n{after}", before.trim_end()).into(),
    };
    let remains = if garbling == CutShort { head } else { tail };
    Garbled { garbling, file, remains: remains.to_owned() }
}

/// The inputs that break a law. A run reports all their kinds, because one defect often hides behind another.
#[derive(Default)]
pub(crate) struct Breaches(BTreeMap<String, (u32, String)>);

impl Breaches {
    pub(crate) fn add(&mut self, kind: String, input: String) {
        let (count, shortest) = self.0.entry(kind).or_insert((0, input.clone()));
        *count += 1;
        if input.len() < shortest.len() {
            *shortest = input;
        }
    }

    #[track_caller]
    pub(crate) fn assert_none(&self) {
        let kinds = self.0.iter().map(|(kind, (count, input))| format!("=== {kind}, ×{count}\n{input}\n"));
        assert!(self.0.is_empty(), "these inputs break the law:\n{}", String::from_iter(kinds));
    }
}
