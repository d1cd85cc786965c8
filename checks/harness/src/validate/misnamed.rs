//! Notices an argument that a log has under another name than the model, so that its value was never compared.
//!
//! An unknown field alone is harmless, and so is a missing argument. An event that has both may have a misnamed field,
//! unless another event shows the unknown field beside that argument.

use super::recording::{EventId, Recording};
use quorate_spec::{Gap, Kind};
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

    /// A gap for each field that may be misnamed.
    pub(super) fn gaps(&self, recording: &Recording) -> impl Iterator<Item = Gap> {
        let suspects = self.0.iter().filter(|(_, (_, lacking))| !lacking.is_empty());
        suspects.map(|((_, field), (event, lacking))| Gap::Misnamed {
            field: field.clone(),
            location: recording.location(*event),
            lacking: lacking.iter().cloned().collect(),
        })
    }
}
