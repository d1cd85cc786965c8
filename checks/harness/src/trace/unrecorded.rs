//! Lists a run that has no trace. A trace needs states that can be hashed and printed, and `choice_driven_for` requires
//! neither.

use super::lines::fields;
use super::listing::{Row, indented, logs_and_effects};
use super::panic::{Panic, first_panic};
use crate::guard::quietly;
use crate::verdict::Run;
use crate::{logs, stated, steps};
use quorate_spec::Spec;
use std::fmt::Debug;

/// The steps of `run`, with their logs and effects. If the run ends in a panic, its step and place follow.
pub(crate) fn steps_of_run<M>(model: &M, run: &Run<M>, ends_in_panic: bool) -> String
where
    M: Spec<State: Clone, Action: Clone + Debug>,
{
    let mut rows = Vec::new();
    for (index, (before, (action, after))) in run.states().zip(&run.steps).enumerate() {
        let (label, supplied) = logs::request(|| quietly(|| model.picture(before, action, after).label));
        let mut repeat = || drop(model.next_state(before, action.clone()));
        let lines = supplied.unwrap_or_else(|| logs::capture(&mut repeat));

        rows.push(Row::step(index + 1, &label.unwrap_or_else(|_| format!("{action:?}"))));
        rows.extend(logs_and_effects(&fields(&lines)));
    }

    if ends_in_panic {
        let claims = stated::claims(model);
        let mut examine =
            || drop(first_panic(model, claims.as_slice(), run.last(), steps::incomparable, |_| 0));
        let Panic { step, place, logs } = Panic::of(&mut examine);
        if let Some(step) = step {
            rows.push(Row::step(run.len() + 1, &step.label));
            rows.extend(logs_and_effects(&fields(&logs)));
        }
        rows.extend(place.map(|place| Row::Note(format!("panics at {place}"))));
    }
    indented(rows)
}
