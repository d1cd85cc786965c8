//! Notices an argument that a log has under another name than the model, so that its value was never compared.
//!
//! An unknown field alone is harmless, and so is a missing argument. An event that has both may have a misnamed field,
//! unless another event shows the unknown field beside that argument.

use super::doubts;
use super::line::is_among;
use super::recording::{EventId, Recording};
use quorate_spec::Kind;
use std::collections::{BTreeMap, BTreeSet};

/// For each unknown field of a kind of action, its first event, and the arguments that all its events lack.
#[derive(Default)]
pub(super) struct Misnamed(BTreeMap<(Kind, String), (EventId, BTreeSet<String>)>);

impl Misnamed {
    pub(super) fn add(&mut self, event: EventId, kind: Kind, unknown: &[String], missing: &[String]) {
        for field in unknown {
            let first = || (event, BTreeSet::from_iter(missing.iter().cloned()));
            let (_, lacking) = self.0.entry((kind, field.clone())).or_insert_with(first);
            lacking.retain(|argument| missing.contains(argument));
        }
    }

    /// One sentence for each field that may be misnamed, and is not among the `extra` ones.
    pub(super) fn doubts(&self, recording: &Recording, extra: &[String]) -> Vec<String> {
        let mut doubts = Vec::new();
        for ((kind, field), (event, lacking)) in &self.0 {
            if !lacking.is_empty() && !is_among(field, extra) {
                doubts.push(doubts::misnamed_argument(&recording.location(*event), field, *kind, lacking));
            }
        }
        doubts
    }
}
