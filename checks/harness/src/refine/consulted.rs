//! Notices a mapping whose `map_observation` switches its `action` off.
//!
//! The harness cannot see whether one method of the user calls another. So it calls `action` itself, and compares the
//! result with the actions that `map_observation` has taken. That method may skip an action in some states, and may take
//! others beside it. It must not always skip a kind of action, or take another action of that kind instead.

use super::{Describes, Walk};
use crate::guard::quietly;
use crate::world::Observation;
use quorate_machine::{Machine, NodeId};
use quorate_spec::Kind;
use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

/// What `map_observation` has done with an action that `action` names. The greatest value decides for a kind.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Treatment {
    Skipped,
    Taken,
    Replaced,
}

/// Adds to `walk` how `map_observation` has treated the action of `seen`. It has taken the actions from the index `first` on.
pub(super) fn compare<M: Machine, S: Describes<M>>(
    at: NodeId,
    seen: &Observation<M>,
    first: usize,
    walk: &mut Walk<'_, S>,
) {
    let model = walk.model();
    // `action` may rely on its caller to pass only some observations.
    let Ok(Some(named)) = quietly(|| model.action(at, seen)) else { return };

    let kind = model.kind(&named);
    let taken = &walk.taken()[first..];
    let treatment = if taken.iter().any(|action| model.is_same_action(action, &named)) {
        Treatment::Taken
    } else if taken.iter().any(|action| model.kind(action) == kind) {
        Treatment::Replaced
    } else {
        Treatment::Skipped
    };
    walk.treatments.push((kind, treatment));
}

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
