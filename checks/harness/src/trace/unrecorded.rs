//! Lists a run that has no trace, because it violates another claim than its check expects.

use super::lines::fields;
use super::listing::{Row, indented, logs_and_effects};
use crate::guard::quietly;
use crate::logs;
use crate::verdict::Run;
use quorate_spec::Spec;
use std::fmt::Debug;

/// The steps of `run`, with their logs and effects.
pub(crate) fn steps_of_run<M>(model: &M, run: &Run<M>) -> String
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
    indented(rows)
}
