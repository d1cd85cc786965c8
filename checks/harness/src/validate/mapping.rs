//! Validation in one order of the events: code names the actions of each event.

use super::line::Line;
use super::outcome::{Misfit, Outcome, SHOWN_STEPS, Shown, Stop};
use super::pattern::unlogged_kinds;
use super::recording::{EventId, InputError, Recording};
use super::rules::{Objection, Taken};
use super::unlogged::{Plan, UnloggedSteps};
use crate::trace::from_debug;
use quorate_spec::Kind;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use std::fmt::Debug;

const PURE: &str = "expected the mapping to accept the same steps again";

/// Translates events into actions, for a system whose events are not actions of its model, or have values that the
/// model cannot list. The mapping owns the model's state, and changes it by [`Rules::take`](super::Rules::take).
///
/// It sees the events in only one of the orders that their causes allow. So it must accept a correct run in any of them.
///
/// ```
/// use quorate::prelude::*;
/// use quorate::validate::{EventMapping, Objection, Rules, Taken, UnloggedSteps, Validator};
///
#[doc = include_str!("../../snippets/count.rs")]
///
/// #[derive(serde::Deserialize)]
/// struct Batch {
///     size: u8,
/// }
///
/// #[derive(Clone, Default, Hash)]
/// struct Batches {
///     count: u8,
/// }
///
/// impl EventMapping for Batches {
///     type Event = Batch;
///
///     fn kinds(&self) -> Vec<Kind> {
///         Count.kinds()
///     }
///
///     fn observe(&mut self, _process: usize, batch: Batch, taken: &mut Taken) -> Result<(), Objection> {
///         let rules = Rules::new(Count);
///         for _ in 0..batch.size {
///             rules.take(&mut self.count, 1, taken)?;
///         }
///         Ok(())
///     }
///
///     fn variables(&self) -> Vec<(&str, &dyn std::fmt::Debug)> {
///         vec![("count", &self.count)]
///     }
///
///     // Only `Validator::unlogged` needs this method, `Clone` and `Hash`.
///     fn unlogged_steps() -> Option<UnloggedSteps<Self>> {
///         Some(UnloggedSteps::new(Count, |batches: &mut Self| &mut batches.count))
///     }
/// }
///
/// let file = tempfile::NamedTempFile::new().unwrap();
/// std::fs::write(&file, r#"{"action": "Batch", "size": 3}"#).unwrap();
/// quorate::test::validates(&Validator::mapped::<Batches>(), [&file]);
/// ```
pub trait EventMapping: Default {
    /// One line of a file.
    type Event: DeserializeOwned;

    /// The kinds of action that the mapping can take.
    fn kinds(&self) -> Vec<Kind>;

    /// Takes the actions of an event. `process` is the index of its file.
    ///
    /// # Errors
    /// If the model does not explain the event.
    fn observe(&mut self, process: usize, event: Self::Event, taken: &mut Taken) -> Result<(), Objection>;

    /// The parts of the state that a trace shows, with their names.
    fn variables(&self) -> Vec<(&str, &dyn Debug)>;

    /// The model and the state in which [unlogged](super::Validator::unlogged) steps are taken. The validator then
    /// searches for the steps that the events need, on copies of the mapping.
    fn unlogged_steps() -> Option<UnloggedSteps<Self>> {
        None
    }
}

pub(super) fn validate<M: EventMapping>(
    recording: &Recording,
    unlogged: &[String],
    budget: u64,
) -> Result<Outcome, InputError> {
    let mut mapping = M::default();
    let mut outcome = Outcome { kinds: mapping.kinds(), ..Outcome::default() };
    let unlogged = unlogged_kinds(unlogged, &outcome.kinds).map_err(InputError)?;
    let plan = plan::<M>(recording, &unlogged, budget)?;

    for (explained, &event) in recording.order.iter().enumerate() {
        for step in plan.before(explained) {
            (step.take)(&mut mapping, &mut outcome.taken).expect(PURE);
            *outcome.assumed.entry(step.kind).or_default() += 1;
        }

        let is_cut = outcome.taken.count >= budget;
        let misfit = if is_cut {
            Misfit { event, nearest: None, reason: Misfit::UNTRIED.to_owned(), place: None }
        } else {
            match observe(&mut mapping, recording, event, &mut outcome.taken) {
                Ok(()) => continue,
                Err(Objection::Unexplained { nearest, reason }) => {
                    Misfit { event, nearest, reason, place: None }
                }
                Err(Objection::Invalid(cause)) => return Err(recording.error(event, cause)),
            }
        };

        let mut steps = replay(recording, &plan, explained);
        // A mapping may show only the part of its state that the last event concerns.
        steps.push(Shown {
            event: Some(event),
            actions: Vec::new(),
            place: None,
            state: variables(&mapping),
        });
        outcome.stop = Some(Stop {
            is_cut: is_cut || plan.is_cut,
            is_reduced: false,
            explained,
            misfit,
            concurrent: Vec::new(),
            steps,
        });
        break;
    }

    outcome.states = outcome.taken.count.max(plan.states);
    Ok(outcome)
}

fn plan<M: EventMapping>(
    recording: &Recording,
    unlogged: &[Kind],
    budget: u64,
) -> Result<Plan<M>, InputError> {
    if unlogged.is_empty() {
        return Ok(Plan { steps: Vec::new(), states: 0, is_cut: false });
    }
    let Some(steps) = M::unlogged_steps() else {
        let cause = "unlogged: this model's mapping does not implement `EventMapping::unlogged_steps`";
        return Err(InputError(cause.to_owned()));
    };

    let observe = |mapping: &mut M, index: usize| {
        observe(mapping, recording, recording.order[index], &mut Taken::default())
    };
    Ok(steps.plan(unlogged, recording.order.len(), &observe, budget))
}

fn observe<M: EventMapping>(
    mapping: &mut M,
    recording: &Recording,
    id: EventId,
    taken: &mut Taken,
) -> Result<(), Objection> {
    let Line { fields, envelope: mut all, .. } = recording.event(id).parsed();
    all.extend(fields);

    let event = serde_json::from_value(all.into()).map_err(|error| Objection::Invalid(error.to_string()))?;
    mapping.observe(id.process, event, taken)
}

/// Follows the explained events again, to record the last steps with their states.
fn replay<M: EventMapping>(recording: &Recording, plan: &Plan<M>, explained: usize) -> Vec<Shown> {
    let first_shown = explained.saturating_sub(SHOWN_STEPS);
    let mut mapping = M::default();
    let mut taken = Taken::default();

    let mut shown = Vec::new();
    let mut show = |event, mapping: &M, taken: &mut Taken| {
        if let Some(texts) = &mut taken.texts {
            shown.push(Shown {
                event,
                actions: std::mem::take(texts),
                place: None,
                state: variables(mapping),
            });
        }
    };

    for (index, &event) in recording.order[..=explained].iter().enumerate() {
        if index == first_shown {
            taken.texts = Some(Vec::new());
            show(None, &mapping, &mut taken);
        }

        for step in plan.before(index) {
            (step.take)(&mut mapping, &mut taken).expect(PURE);
            show(None, &mapping, &mut taken);
        }
        if index < explained {
            observe(&mut mapping, recording, event, &mut taken).expect(PURE);
            show(Some(event), &mapping, &mut taken);
        }
    }
    shown
}

fn variables(mapping: &impl EventMapping) -> Map<String, Value> {
    let mut variables = Map::new();
    for (name, value) in mapping.variables() {
        variables.insert(name.to_owned(), from_debug(&value));
    }
    variables
}
