//! Converts the counterexamples that TLC writes with `-dumpTrace json` to ITF.
//!
//! Such a file lists the states as unordered pairs of a number and a record, and the actions as edges between them.
//! The last edge of a lasso leads back to an earlier state.

use super::error::TraceError;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// How the description of a converted trace begins. It tells readers that the values follow TLC's conventions.
pub(super) const DESCRIPTION: &str = "TLC counterexample";

/// The error for a text that TLC printed to its console; `None` for any other text.
pub(super) fn console_output_error(text: &str) -> Option<TraceError> {
    let starts = ["TLC2 Version", "@!@!@STARTMSG", "State 1:"];
    let is_of_tlc = text.lines().any(|line| starts.iter().any(|start| line.starts_with(start)));

    let advice = "this is TLC's console output; run TLC with `-dumpTrace json FILE`, and open that file";
    is_of_tlc.then(|| TraceError::NotJson(advice.to_owned()))
}

/// Whether `value` is a whole trace, in ITF or of TLC, and not a state.
pub(super) fn is_trace(value: &Value) -> bool {
    let keys = ["#meta", "params", "vars", "states", "loop", "harness"];
    let has_only_itf_keys =
        value.as_object().is_some_and(|fields| fields.keys().all(|key| keys.contains(&key.as_str())));
    (value["states"][0].is_object() && has_only_itf_keys) || value["counterexample"]["state"].is_array()
}

/// Converts `top` to ITF if it is a TLC counterexample; otherwise returns it unchanged.
pub(super) fn from_tlc(top: Value) -> Value {
    let mut trace =
        json!({ "#meta": { "source": "TLC", "status": "violation", "description": DESCRIPTION } });
    // `JsonSerialize(file, Trace)` writes a bare list of states.
    if top.as_array().is_some_and(|states| !states.is_empty() && states.iter().all(Value::is_object)) {
        trace["states"] = top;
        return trace;
    }
    let run = top.get("counterexample").unwrap_or(&top);
    let (Some(states), Some(actions)) = (run.get("state"), run.get("action")) else { return top };
    let pairs = states.as_array().into_iter().flatten();
    let mut states: BTreeMap<u64, Map<String, Value>> = pairs.filter_map(numbered).collect();
    let Some(&last) = states.keys().next_back() else { return top };
    for edge in actions.as_array().into_iter().flatten() {
        let ends = (edge.get(0).and_then(numbered), edge.get(2).and_then(numbered));
        let (Some((from, _)), Some((to, there))) = ends else { continue };
        let of = |name: &str| edge.pointer(&format!("/1/{name}")).cloned();
        let mut taken = there;
        taken.insert("mbt::actionTaken".to_owned(), of("name").unwrap_or_default());
        taken.insert("mbt::nondetPicks".to_owned(), of("context").unwrap_or_else(|| json!({})));
        if let Some(module) =
            of("location/module").and_then(|module| Some(format!("{}.tla", module.as_str()?)))
        {
            let line = of("location/beginLine").unwrap_or_default();
            taken.insert("#meta".to_owned(), json!({ "source": format!("{module}:{line}") }));
            trace["#meta"]["description"] = format!("{DESCRIPTION} of {module}").into();
            trace["#meta"]["source"] = module.into();
        }
        if to <= from {
            trace["loop"] = to.saturating_sub(1).into();
        }
        match to.cmp(&from) {
            std::cmp::Ordering::Greater => _ = states.insert(to, taken),
            // An edge back to an earlier state closes the loop of a lasso, and becomes the last step. A
            // self-loop adds no step.
            std::cmp::Ordering::Less => _ = states.insert(last.saturating_add(1), taken),
            std::cmp::Ordering::Equal => {}
        }
    }
    if let Some(vars) = top.get("vars") {
        trace["vars"] = vars.clone();
    }
    trace["states"] = states.into_values().collect();
    trace
}

/// Parses TLC's pair of a state number and a state.
fn numbered(pair: &Value) -> Option<(u64, Map<String, Value>)> {
    Some((pair.get(0)?.as_u64()?, pair.get(1)?.as_object()?.clone()))
}

#[cfg(test)]
mod tests {
    use crate::trace::{ACTION_TAKEN, PICKS, Trace};

    #[test]
    fn a_tlc_lasso_is_read_in_order_with_its_actions() {
        let text = r#"{ "vars": ["x"], "counterexample": { "state": [[2, {"x": 1}], [1, {"x": 0}]], "action": [
            [[1, {"x": 0}], {"name": "Inc", "location": {"beginLine": 9, "module": "M"}, "context": {"p": 3}},
             [2, {"x": 1}]],
            [[2, {"x": 1}], {"name": "Back", "location": {"beginLine": 12, "module": "M"}}, [1, {"x": 0}]] ] } }"#;
        let trace = Trace::from_json(text).unwrap();
        assert_eq!((trace.source.as_str(), trace.status.as_str()), ("M.tla", "violation"));
        assert_eq!((trace.loop_start, trace.states.len()), (Some(0), 3));
        let states: Vec<_> = trace.states.iter().collect();
        assert_eq!([0, 1, 2].map(|at| states[at]["x"].as_u64()), [0, 1, 0].map(Some));
        assert_eq!([1, 2].map(|at| states[at][ACTION_TAKEN].as_str()), ["Inc", "Back"].map(Some));
        assert_eq!(states[1][PICKS]["p"], 3);
    }
}
