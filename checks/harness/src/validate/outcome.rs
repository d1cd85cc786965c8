//! What a search or a mapping finds out about a recording.

use super::misnamed::Misnamed;
use super::reader::Gaps;
use super::recording::EventId;
use super::rules::Taken;
use quorate_spec::Kind;
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};

/// A trace shows this many steps before the unexplained event.
pub(super) const SHOWN_STEPS: usize = 100;

#[derive(Default)]
pub(super) struct Outcome {
    /// All kinds of action of the model.
    pub(super) kinds: Vec<Kind>,
    pub(super) taken: Taken,
    pub(super) states: u64,
    /// The logged fields that their actions lack, as `Kind.field`.
    pub(super) uncompared: BTreeSet<String>,
    /// For each field of an action, the number of events that lack it.
    pub(super) missing: BTreeMap<String, usize>,
    pub(super) misnamed: Misnamed,
    /// The fields of each event that nothing has compared, if it has any.
    pub(super) unknown: BTreeMap<EventId, Vec<String>>,
    /// A state of the model, which shows the fields that a log can observe. `None` if the user's code reads the events.
    pub(super) state: Option<Value>,
    /// The reasons why a run that explains every event still decides nothing, one sentence each.
    pub(super) failures: Vec<String>,
    /// The number of unlogged steps of each kind.
    pub(super) assumed: BTreeMap<Kind, usize>,
    /// What the model itself leaves unchecked.
    pub(super) caveats: Vec<String>,
    /// `None` if a run explains every event.
    pub(super) stop: Option<Stop>,
}

impl Outcome {
    /// Records the fields that an event and its action, which has this `kind`, do not share.
    pub(super) fn note_fields(&mut self, event: EventId, kind: Option<Kind>, gaps: &Gaps) {
        let named = |field: &String| match kind {
            Some(kind) => format!("{kind}.{field}"),
            None => format!("{field} without an action"),
        };

        self.uncompared.extend(gaps.uncompared.iter().map(named));
        for field in &gaps.missing {
            *self.missing.entry(named(field)).or_default() += 1;
        }
        if !gaps.uncompared.is_empty() {
            self.unknown.insert(event, gaps.uncompared.clone());
        }
        if let Some(kind) = kind {
            self.misnamed.add(event, kind, &gaps.uncompared, &gaps.missing);
        }
    }
}

/// The end of the longest run that explains a part of the recording.
pub(super) struct Stop {
    /// Whether the search gave up, so that a longer run may exist.
    pub(super) is_cut: bool,
    /// Whether other orders were left out, because the events appeared to be independent.
    pub(super) is_reduced: bool,
    pub(super) explained: usize,
    pub(super) misfit: Misfit,
    /// The events of other processes that could come next, and do not fit either.
    pub(super) concurrent: Vec<EventId>,
    /// The last steps of the run, and then the unexplained event. The first one only gives the state before the others.
    pub(super) steps: Vec<Shown>,
}

/// An event that does not fit.
pub(super) struct Misfit {
    pub(super) event: EventId,
    pub(super) nearest: Option<String>,
    pub(super) reason: String,
    /// The line of the model that refuses the event.
    pub(super) place: Option<String>,
}

impl Misfit {
    /// The reason for an event that may well fit.
    pub(super) const UNTRIED: &str = "the budget ran out before this step was taken";
}

/// One step of a trace.
pub(super) struct Shown {
    /// `None` for an unlogged step.
    pub(super) event: Option<EventId>,
    pub(super) actions: Vec<String>,
    /// Its line in the model.
    pub(super) place: Option<String>,
    /// The variables of the state after it.
    pub(super) state: Map<String, Value>,
}
