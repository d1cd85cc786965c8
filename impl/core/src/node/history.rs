//! A running hash of the executed entries. Two nodes compare their hashes to detect that their histories have
//! diverged.
//!
//! The hash is the CRC-32 of the entries' stored encoding, from the first `Upgrade` entry on. It detects
//! accidents, not forgeries. [`History`] is a stored format, and its fields are encoded by position, not by
//! name. Never reorder or change a field, or change how the hash is computed.

use super::entry::{Entry, EntryKind};
use crate::paxos::history::{Position, TermStart, Terms};
use crate::paxos::{Slot, Value};
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};

/// The newest format of entries, records and messages that this release can read. See
/// [`State::format`](super::State::format).
pub const FORMAT: u32 = 3;

/// The part of the replicated state that describes the log itself: its format and its running hash.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct History {
    /// The newest format that every member can read. While it is 0, no hash is computed and `terms` stays
    /// empty.
    pub(super) format: u32,
    pub(super) hash: u32,
    /// The running hash at the start of each recent leader term. The first hashed entry also counts as the
    /// start of a term. Histories diverge at a leader change, so comparing these hashes reveals a divergence
    /// even after the log is compacted.
    terms: Terms,
}

impl History {
    /// Adds the value of the next slot to the running hash.
    pub(super) fn append(&mut self, slot: Slot, value: &Value<Entry>) {
        if let Value::Command(Entry(EntryKind::Upgrade { format, .. })) = value {
            self.format = self.format.max(*format);
        }
        if self.format == 0 {
            return;
        }

        let before = self.hash;
        let mut encoded = Vec::with_capacity(value.weight() as usize);
        postcard::to_extend(value, &mut encoded).expect("every entry has an encoding");
        let mut hasher = crc32fast::Hasher::new_with_initial(before);
        hasher.update(&encoded);
        self.hash = hasher.finalize();

        if self.terms.is_empty() || matches!(value, Value::Command(Entry(EntryKind::Lead { .. }))) {
            self.terms.push(TermStart { slot, before, after: self.hash });
        }
    }

    /// The current position of this history, given that the node has executed the slots before `applied`.
    pub(super) fn position(&self, applied: Slot) -> Position {
        self.terms.position(applied, self.hash)
    }

    /// Whether this history has diverged from that of another node, which has reached the position `earlier`.
    /// Only the hashes at the starts of leader terms are compared, so `false` does not prove that the
    /// histories agree.
    pub(super) fn contradicts(&self, earlier: &Position) -> bool {
        self.terms.contradict(earlier)
    }
}
