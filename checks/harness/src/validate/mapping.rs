//! Validation without a search: code names the actions of each event.

use super::outcome::{Misfit, Outcome, SHOWN_STEPS, Shown, Stop};
use super::recording::{EventId, InputError, Recording};
use super::rules::{Objection, Taken};
use crate::trace::from_debug;
use quorate_spec::Kind;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use std::fmt::Debug;

/// Translates events into actions, for a system whose events are not actions of its model, or have values that the
/// model cannot list. The mapping owns the model's state, and changes it by [`Rules::take`](super::Rules::take).
///
/// It sees the events in only one of the orders that their causes allow. So it must accept a correct run in any of them.
///
/// ```
/// use quorate::prelude::*;
/// use quorate::validate::{EventMapping, Objection, Rules, Taken, Validator};
///
#[doc = include_str!("../../snippets/count.rs")]
///
/// #[derive(serde::Deserialize)]
/// struct Batch {
///     size: u8,
/// }
///
/// #[derive(Default)]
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
}

pub(super) fn validate<M: EventMapping>(
    recording: &Recording,
    unlogged: &[String],
    budget: u64,
) -> Result<Outcome, InputError> {
    if !unlogged.is_empty() {
        return Err(InputError("unlogged: this model's mapping names every step itself".to_owned()));
    }

    let mut mapping = M::default();
    let mut outcome = Outcome { kinds: mapping.kinds(), ..Outcome::default() };
    for (explained, &event) in recording.order.iter().enumerate() {
        let is_cut = outcome.taken.count >= budget;
        let misfit = if is_cut {
            Misfit { event, nearest: None, reason: String::new() }
        } else {
            match observe(&mut mapping, recording, event, &mut outcome.taken) {
                Ok(()) => continue,
                Err(Objection::Unexplained { nearest, reason }) => Misfit { event, nearest, reason },
                Err(Objection::Invalid(cause)) => return Err(recording.error(event, cause)),
            }
        };

        let mut steps = replay::<M>(recording, &recording.order[..explained]);
        // A mapping may show only the part of its state that the last event concerns.
        steps.push(Shown { event: Some(event), actions: Vec::new(), state: variables(&mapping) });
        outcome.stop = Some(Stop { is_cut, explained, misfit, concurrent: Vec::new(), steps });
        break;
    }

    outcome.states = outcome.taken.count;
    Ok(outcome)
}

fn observe<M: EventMapping>(
    mapping: &mut M,
    recording: &Recording,
    id: EventId,
    taken: &mut Taken,
) -> Result<(), Objection> {
    let fields = Value::Object(recording.event(id).fields());
    let event = serde_json::from_value(fields).map_err(|error| Objection::Invalid(error.to_string()))?;
    mapping.observe(id.process, event, taken)
}

/// Follows the explained events again, to record the last steps with their states.
fn replay<M: EventMapping>(recording: &Recording, events: &[EventId]) -> Vec<Shown> {
    const PURE: &str = "expected the mapping to accept the same events again";
    let (earlier, last) = events.split_at(events.len().saturating_sub(SHOWN_STEPS));

    let mut mapping = M::default();
    let mut taken = Taken::default();
    for event in earlier {
        observe(&mut mapping, recording, *event, &mut taken).expect(PURE);
    }

    let mut shown = vec![Shown { event: None, actions: Vec::new(), state: variables(&mapping) }];
    for event in last {
        taken.texts = Some(Vec::new());
        observe(&mut mapping, recording, *event, &mut taken).expect(PURE);

        let actions = taken.texts.take().unwrap_or_default();
        shown.push(Shown { event: Some(*event), actions, state: variables(&mapping) });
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
