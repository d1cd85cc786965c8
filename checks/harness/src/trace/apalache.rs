//! Decodes the lassos of Apalache, which does not write ITF's key `loop`.
//!
//! Its counterexample to a temporal property has auxiliary variables, whose names begin with two underscores.
//! `__InLoop` becomes true in the first step of the loop, and the last state repeats the one before that step.

use super::notation::same;
use serde_json::Value;

const IN_LOOP: &str = "__InLoop";
const SAVED: &str = "__saved_";
const AUXILIARY: &str = "__";

/// Replaces the auxiliary variables of a lasso by the key `loop`. Any other value is returned unchanged.
pub(super) fn decode_lasso(mut trace: Value) -> Value {
    let Some(start) = loop_start(&trace) else { return trace };
    trace["loop"] = start.into();

    if let Some(Value::Array(names)) = trace.get_mut("vars") {
        names.retain(|name| !name.as_str().is_some_and(|name| name.starts_with(AUXILIARY)));
    }
    for state in trace["states"].as_array_mut().into_iter().flatten().filter_map(Value::as_object_mut) {
        state.retain(|name, _| !name.starts_with(AUXILIARY));
    }
    trace
}

/// The state to which the run returns; `None` if it enters no loop, or does not close it.
fn loop_start(trace: &Value) -> Option<usize> {
    let states = trace["states"].as_array().filter(|_| trace["harness"].is_null())?;
    let start = states.iter().position(|state| state[IN_LOOP] == true)?.checked_sub(1)?;

    let last = states.last()?;
    let mut saved = last.as_object()?.keys().filter_map(|name| name.strip_prefix(SAVED));
    saved.all(|name| same(&states[start][name], &last[name])).then_some(start)
}
