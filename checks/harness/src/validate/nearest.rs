//! Finds the action that comes closest to an unexplained event, and says why it does not fit.

use super::outcome::Misfit;
use super::pattern::Pattern;
use super::recording::EventId;
use super::rules::Rules;
use crate::steps;
use crate::trace::Form;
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

pub(super) fn find<M: Spec<State: Clone, Action: Clone + Debug>>(
    rules: &Rules<M>,
    form: &Form<M>,
    state: &M::State,
    event: EventId,
    pattern: &Pattern,
) -> (Distance, Misfit) {
    let model = &rules.model;
    let compare_state = |state: &M::State| {
        let differences = pattern.state_differences(&(form.state)(model, state));
        (Distance::OtherState(differences.len()), list(differences))
    };

    let Some(kind) = pattern.kind else {
        let (distance, reason) = compare_state(state);
        return (distance, Misfit { event, nearest: None, reason });
    };

    let mut misfits = Vec::new();
    for action in steps::offers(model, state) {
        let differences = pattern.action_differences(&form.picks(model, &action));
        let has_kind = model.kind(&action) == kind;

        let (distance, reason) = match rules.after(state, &action) {
            Ok(_) if !has_kind => {
                (Distance::OtherKind(differences.len()), format!("the model allows no {kind} here"))
            }
            Ok(next) if differences.is_empty() => compare_state(&next),
            Ok(_) => (Distance::OtherFields(differences.len()), list(differences)),
            Err(reason) if has_kind && differences.is_empty() => {
                (Distance::Refused, rules.explain(state, &action, reason))
            }
            Err(_) => continue,
        };
        misfits.push((distance, model.format_action(&action), reason));
    }
    choose(event, misfits)
}

/// Picks the nearest of these actions, each with its text and its reason.
fn choose(event: EventId, mut misfits: Vec<(Distance, String, String)>) -> (Distance, Misfit) {
    misfits.sort_by_key(|(distance, ..)| *distance);
    let mut misfits = misfits.into_iter();
    let Some((distance, action, mut reason)) = misfits.next() else {
        let reason = "the model allows no action here".to_owned();
        return (Distance::NoAction, Misfit { event, nearest: None, reason });
    };

    if distance == Distance::Refused
        && let Some((_, allowed, _)) =
            misfits.find(|(distance, ..)| matches!(distance, Distance::OtherFields(_)))
    {
        reason.push_str(&format!("; the model would allow {allowed}"));
    }
    (distance, Misfit { event, nearest: Some(action), reason })
}
