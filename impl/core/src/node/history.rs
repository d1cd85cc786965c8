//! A running hash of the executed entries, by which two nodes find out that their histories differ.
//!
//! The hash is the CRC-32 of the entries' stored encoding, from the first `Upgrade` entry on. It detects accidents, not forgeries.
//! [`History`] is a stored format, and its encoding is positional. Never reorder or change a field, or the way in which it is computed.

use super::entry::{Entry, EntryKind};
use crate::paxos::{Slot, Value};
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};

/// The newest format of entries, records and messages that this release can read. See [`State::format`](super::State::format).
pub const FORMAT: u32 = 3;

/// The most leader terms that are remembered.
const MAX_TERMS: usize = 256;

/// The part of the replicated state that describes the log itself.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct History {
    /// The format that every member can read. The other fields stay empty while it is 0.
    pub(super) format: u32,
    pub(super) hash: u32,
    /// The first hashed entry, and the first entry of each later leader. Histories part at a change of leader, so these still show a
    /// difference when the log is compacted.
    terms: Vec<TermStart>,
}

/// The slot of an entry, with the hashes before and after it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
struct TermStart {
    slot: Slot,
    before: u32,
    after: u32,
}

/// The end of one node's history.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Position {
    /// The hash covers the slots before this one.
    pub(super) applied: Slot,
    pub(super) hash: u32,
    term: Option<TermStart>,
}

impl History {
    /// Adds the value of the next slot.
    pub(super) fn append(&mut self, slot: Slot, value: &Value<Entry>) {
        if let Value::Command(Entry(EntryKind::Upgrade { format, .. })) = value {
            self.format = self.format.max(*format);
        }
        if self.format == 0 {
            return;
        }

        let before = self.hash;
        let buffer = Vec::with_capacity(value.weight() as usize);
        let encoded = postcard::to_extend(value, buffer).expect("every entry has an encoding");
        let mut hasher = crc32fast::Hasher::new_with_initial(before);
        hasher.update(&encoded);
        self.hash = hasher.finalize();

        if self.terms.is_empty() || matches!(value, Value::Command(Entry(EntryKind::Lead { .. }))) {
            if self.terms.len() >= MAX_TERMS {
                self.terms.remove(0);
            }
            self.terms.push(TermStart { slot, before, after: self.hash });
        }
    }

    /// The end of this history, which has the slots before `applied`.
    pub(super) fn position(&self, applied: Slot) -> Position {
        Position { applied, hash: self.hash, term: self.terms.last().copied() }
    }

    /// Whether the terms show that this history has not passed through an earlier position.
    pub(super) fn contradicts(&self, earlier: &Position) -> bool {
        match self.terms.iter().rfind(|term| term.slot <= earlier.applied) {
            Some(term) if term.slot == earlier.applied => term.before != earlier.hash,
            Some(term) => earlier.term != Some(*term),
            // The position lies before the first hashed entry, unless older terms were dropped.
            None => earlier.term.is_some() && self.terms.len() < MAX_TERMS,
        }
    }
}
