//! Finds the steps of a model that explain an event.

use super::pattern::{Difference, Name, Pattern, unlogged_kinds, variant_name};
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
}

/// An action, unless the event is no step, and the state after it.
pub(super) type Successor<M> = (Option<<M as stateright::Model>::Action>, <M as stateright::Model>::State);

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
            let pattern = Pattern::new(recording.event(*id).parsed().fields, &kinds);
            patterns[id.process].push((pattern.map_err(|cause| recording.error(*id, cause))?, rank));
        }

        let unlogged = unlogged_kinds(unlogged, &kinds).map_err(InputError)?;
        Ok(Matcher { subject, model, recording, patterns, unlogged })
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
        let pattern = self.pattern(event);
        let mut successors = Vec::new();
        if pattern.name.is_none() && self.state_differences(event, None, state).is_empty() {
            successors.push((None, state.clone()));
        }

        for action in offers {
            if let Some(value) = self.value_if_named(event, action)
                && pattern.action_differences(&value).is_empty()
                && let Ok(next) = self.subject.rules.after(state, action)
                && self.state_differences(event, Some(&value), &next).is_empty()
            {
                successors.push((Some(action.clone()), next));
            }
        }
        successors
    }

    /// The unlogged steps among the `offers` of a state.
    pub(super) fn unlogged_steps(&self, state: &M::State, offers: Vec<M::Action>) -> Vec<Successor<M>> {
        let mut successors = Vec::new();
        for action in offers {
            if self.unlogged.contains(&self.model.kind(&action))
                && let Ok(next) = self.subject.rules.after(state, &action)
            {
                successors.push((Some(action), next));
            }
        }
        successors
    }
}
