//! Finds the steps of a model that explain an event.

use super::pattern::{Difference, Name, Pattern, unlogged_kinds, variant_name};
use super::reader::{EventReader, Fields};
use super::recording::{EventId, InputError, Recording};
use super::rules::Rules;
use crate::trace::{Form, from_debug};
use quorate_spec::{Kind, Spec};
use serde_json::Value;
use std::fmt::Debug;

/// A model, and how its states and actions are converted to values.
pub(super) struct Subject<M: Spec> {
    pub(super) rules: Rules<M>,
    pub(super) form: Form<M>,
    pub(super) reader: Option<Box<dyn EventReader<M>>>,
}

/// The actions of an event, and the state after them. Only a reader finds more than one.
pub(super) type Successor<M> = (Vec<<M as stateright::Model>::Action>, <M as stateright::Model>::State);

pub(super) struct Matcher<'a, M: Spec> {
    pub(super) subject: &'a Subject<M>,
    pub(super) model: &'a M,
    pub(super) recording: &'a Recording,
    /// By process, the pattern of each event and its index in the recording's order.
    patterns: Vec<Vec<(Pattern, usize)>>,
    pub(super) unlogged: Vec<Kind>,
}

impl<'a, M: Spec<State: Clone, Action: Clone + Debug>> Matcher<'a, M> {
    pub(super) fn new(
        subject: &'a Subject<M>,
        recording: &'a Recording,
        unlogged: &[String],
    ) -> Result<Self, InputError> {
        let model = &subject.rules.model;
        let kinds = model.kinds();

        let mut patterns: Vec<_> = recording.processes.iter().map(|_| Vec::new()).collect();
        for (rank, id) in recording.order.iter().enumerate() {
            let pattern = match &subject.reader {
                Some(reader) => {
                    reader.examine(model, &fields(recording, *id, &**reader)).map(Pattern::of_reader)
                }
                None => Pattern::new(recording.event(*id).parsed().fields, &kinds),
            };
            patterns[id.process].push((pattern.map_err(|cause| recording.error(*id, cause))?, rank));
        }

        let mut named = Vec::new();
        for name in unlogged {
            named.extend(match subject.reader.as_ref().and_then(|reader| reader.kinds_named(model, name)) {
                Some(kinds) => kinds,
                None => unlogged_kinds(std::slice::from_ref(name), &kinds).map_err(InputError)?,
            });
        }
        Ok(Matcher { subject, model, recording, patterns, unlogged: named })
    }

    pub(super) fn reader(&self) -> Option<&'a dyn EventReader<M>> {
        self.subject.reader.as_deref()
    }

    /// An event as the reader gets it.
    pub(super) fn fields(&self, id: EventId) -> Fields {
        self.reader().map(|reader| fields(self.recording, id, reader)).unwrap_or_default()
    }

    /// The state after these actions, or the claim that they break.
    pub(super) fn after_all(&self, state: &M::State, actions: &[M::Action]) -> Result<M::State, String> {
        actions.iter().try_fold(state.clone(), |state, action| self.subject.rules.after(&state, action))
    }

    pub(super) fn pattern(&self, id: EventId) -> &Pattern {
        &self.patterns[id.process][id.index].0
    }

    /// The events that may come next, in the recording's order.
    pub(super) fn ready(&self, positions: &[usize]) -> Vec<EventId> {
        let mut ready = self.recording.ready(positions);
        ready.sort_unstable_by_key(|id| self.patterns[id.process][id.index].1);
        ready
    }

    /// An action as a value, in the form in which the event is compared with it.
    pub(super) fn value(&self, event: EventId, action: &M::Action) -> Value {
        match self.pattern(event).name {
            Some(Name::Variant(_)) => from_debug(action),
            _ => (self.subject.form.action)(self.model, action),
        }
    }

    /// Like [`Matcher::value`], if the action has the event's name.
    pub(super) fn value_if_named(&self, event: EventId, action: &M::Action) -> Option<Value> {
        match self.pattern(event).name.as_ref()? {
            Name::Kind(kind) => (self.model.kind(action) == *kind).then(|| self.value(event, action)),
            Name::Variant(name) => {
                Some(self.value(event, action)).filter(|value| variant_name(value) == name)
            }
        }
    }

    pub(super) fn state_differences(
        &self,
        event: EventId,
        action: Option<&Value>,
        state: &M::State,
    ) -> Vec<Difference<'_>> {
        self.pattern(event).state_differences(action, &|| (self.subject.form.named_state)(self.model, state))
    }

    /// The steps that explain `event` in a state that has these `offers`.
    pub(super) fn explanations(
        &self,
        state: &M::State,
        offers: &[M::Action],
        event: EventId,
    ) -> Vec<Successor<M>> {
        if let Some(reader) = self.reader() {
            let ways = reader.explanations(self.model, state, &self.fields(event)).into_iter();
            return ways.filter_map(|way| self.after_all(state, &way).ok().map(|next| (way, next))).collect();
        }

        let pattern = self.pattern(event);
        let mut successors = Vec::new();
        if pattern.name.is_none() && self.state_differences(event, None, state).is_empty() {
            successors.push((Vec::new(), state.clone()));
        }

        for action in offers {
            if let Some(value) = self.value_if_named(event, action)
                && pattern.action_differences(&value).is_empty()
                && let Ok(next) = self.subject.rules.after(state, action)
                && self.state_differences(event, Some(&value), &next).is_empty()
            {
                successors.push((vec![action.clone()], next));
            }
        }
        successors
    }

    /// The unlogged steps among the `offers` of a state.
    pub(super) fn unlogged_steps(&self, state: &M::State, mut offers: Vec<M::Action>) -> Vec<Successor<M>> {
        if let Some(reader) = self.reader() {
            offers.extend(self.unlogged.iter().flat_map(|kind| reader.actions_of(self.model, state, *kind)));
        }

        let mut successors = Vec::new();
        for action in offers {
            if self.unlogged.contains(&self.model.kind(&action))
                && let Ok(next) = self.subject.rules.after(state, &action)
            {
                successors.push((vec![action], next));
            }
        }
        successors
    }
}

/// A log of another shape may need the fields that `tracing` has added, such as its `target`.
fn fields<M: Spec>(recording: &Recording, id: EventId, reader: &dyn EventReader<M>) -> Fields {
    let mut line = recording.event(id).parsed();
    if reader.reads_every_line() {
        line.envelope.append(&mut line.fields);
        return line.envelope;
    }
    line.fields
}
