//! Finds the action that comes closest to an unexplained event, and says why it does not fit.

use super::matcher::Matcher;
use super::outcome::Misfit;
use super::pattern::Difference;
use super::reader::{Discrepancy, EventReader};
use super::recording::EventId;
use crate::steps;
use quorate_spec::Spec;
use quorate_spec::words::list;
use std::fmt::Debug;

/// How far an action is from an event, the nearest first. A number counts the fields that differ.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Distance {
    /// It has the event's fields, and leads to another state.
    OtherState(usize),
    /// It has the event's fields, and is not allowed.
    Refused,
    OtherFields(usize),
    OtherKind(usize),
    NoAction,
}

/// A step that was tried for an event.
pub(super) struct Attempt<'p, A> {
    pub(super) distance: Distance,
    action: Option<A>,
    /// The values that differ, or else why the model allows no such step.
    pub(super) differences: Result<Vec<Difference<'p>>, String>,
}

/// Tries each action of `state` for the event.
pub(super) fn attempts<'p, M: Spec<State: Clone, Action: Clone + Debug>>(
    matcher: &'p Matcher<'_, M>,
    state: &M::State,
    event: EventId,
) -> Vec<Attempt<'p, M::Action>> {
    let rules = &matcher.subject.rules;
    let pattern = matcher.pattern(event);
    let Some(name) = &pattern.name else {
        let differences = matcher.state_differences(event, None, state);
        let distance = Distance::OtherState(differences.len());
        return vec![Attempt { distance, action: None, differences: Ok(differences) }];
    };

    let mut attempts = Vec::new();
    for action in steps::offers(matcher.model, state) {
        let named = matcher.value_if_named(event, &action);
        let has_name = named.is_some();
        let value = named.unwrap_or_else(|| matcher.value(event, &action));
        let differences = pattern.action_differences(&value);
        let size = differences.iter().map(Difference::size).sum();

        let (distance, differences) = match rules.after(state, &action) {
            Ok(_) if !has_name => {
                (Distance::OtherKind(size), Err(format!("the model allows no {name} here")))
            }
            Ok(next) if size == 0 => {
                let differences = matcher.state_differences(event, Some(&value), &next);
                (Distance::OtherState(differences.len()), Ok(differences))
            }
            Ok(_) => (Distance::OtherFields(size), Ok(differences)),
            Err(reason) if has_name && size == 0 => {
                (Distance::Refused, Err(rules.explain(state, &action, reason)))
            }
            Err(_) => continue,
        };
        attempts.push(Attempt { distance, action: Some(action), differences });
    }
    attempts
}

pub(super) fn find<M: Spec<State: Clone, Action: Clone + Debug>>(
    matcher: &Matcher<'_, M>,
    state: &M::State,
    event: EventId,
) -> (Distance, Misfit) {
    if let Some(reader) = matcher.reader() {
        return by_reader(matcher, reader, state, event);
    }

    let attempts = attempts(matcher, state, event);
    let text = |attempt: &Attempt<'_, M::Action>| Some(matcher.model.format_action(attempt.action.as_ref()?));
    let Some(nearest) = attempts.iter().min_by_key(|attempt| attempt.distance) else {
        let reason = "the model allows no action here".to_owned();
        return (Distance::NoAction, Misfit { event, nearest: None, reason, place: None });
    };

    let mut reason = match &nearest.differences {
        Ok(differences) if differences.is_empty() => Misfit::UNTRIED.to_owned(),
        Ok(differences) => list(differences),
        Err(reason) => reason.clone(),
    };

    let others = attempts.iter().filter(|attempt| matches!(attempt.distance, Distance::OtherFields(_)));
    if nearest.distance == Distance::Refused
        && let Some(allowed) = others.min_by_key(|attempt| attempt.distance).and_then(text)
    {
        reason.push_str(&format!("; the model would allow {allowed}"));
    }
    (nearest.distance, Misfit { event, nearest: text(nearest), reason, place: None })
}

fn by_reader<M: Spec<State: Clone, Action: Clone + Debug>>(
    matcher: &Matcher<'_, M>,
    reader: &dyn EventReader<M>,
    state: &M::State,
    event: EventId,
) -> (Distance, Misfit) {
    let model = matcher.model;
    let fields = matcher.fields(event);

    // If the model has steps for the event, a claim has stopped them.
    if let Some(actions) = reader.explanations(model, state, &fields).first() {
        let reason = matcher.after_all(state, actions).err().unwrap_or_else(|| Misfit::UNTRIED.to_owned());
        let nearest = actions.last().map(|action| model.format_action(action));
        let place = actions.first().and_then(|action| model.hooks().place(state, action));
        return (Distance::OtherState(0), Misfit { event, nearest, reason, place });
    }

    let Discrepancy { nearest, reason, place, progress } = reader.mismatch(model, state, &fields);
    (Distance::OtherFields(usize::MAX - progress), Misfit { event, nearest, reason, place })
}
