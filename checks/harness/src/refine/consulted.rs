//! Notices a mapping whose `map_observation` switches its `action` off.
//!
//! The harness cannot see whether one method of the user calls another. So it calls `action` itself, and compares the
//! result with the actions that `map_observation` has taken. That method may skip an action in some states, and may take
//! others beside it. It must not always skip a kind of action, or take another action of that kind instead.

use super::walk::Treatment;
use quorate_spec::Kind;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

/// The treatment of each kind of action, over all steps of a check.
#[derive(Default)]
pub(crate) struct Consulted(Mutex<BTreeMap<Kind, Treatment>>);

impl Consulted {
    pub(crate) fn add(&self, treatments: &[(Kind, Treatment)]) {
        for &(kind, treatment) in treatments {
            let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            if known.get(&kind) < Some(&treatment) {
                known.insert(kind, treatment);
                crate::distributed::note_evidence();
            }
        }
    }

    /// One sentence for each kind of action for which `action` has had no effect.
    pub(crate) fn failures(&self) -> Vec<String> {
        let failure = |(kind, treatment): (&Kind, &Treatment)| {
            let instead = match treatment {
                Treatment::Taken => return None,
                Treatment::Skipped => "never takes it",
                Treatment::Replaced => "takes another of that kind",
            };
            Some(format!(
                "the mapping's `action` names an action of the kind {kind}, but `map_observation` replaces that method \
                 and {instead}: call `action` there and take its result, or remove `action`"
            ))
        };
        self.0.lock().unwrap_or_else(PoisonError::into_inner).iter().filter_map(failure).collect()
    }
}
