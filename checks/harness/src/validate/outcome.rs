//! What a search or a mapping finds out about a recording.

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
    /// The number of unlogged steps of each kind.
    pub(super) assumed: BTreeMap<Kind, usize>,
    /// What the model itself leaves unchecked.
    pub(super) caveats: Vec<String>,
    /// `None` if the run is accepted.
    pub(super) stop: Option<Stop>,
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
