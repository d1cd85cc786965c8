//! The field `history` of a trace: operations and faults on a time axis, and the result for each key. The explorer
//! reads it in `checks/harness/explorer/src/core/history.ts`.
//!
//! In EDN, `time` is read as nanoseconds. The events of the process `nemesis` are drawn as faults, by pairing `start`
//! with `stop` or `heal`, `kill` with `start` or `restart`, `pause` with `resume`, and `partition` with `heal`. These
//! words also match within longer names such as `start-partition`.

use super::recording::Recording;
use super::value::Value;
use super::verdict::{Conclusion, Verdict};
use crate::linear::history::{Completion, OperationId};
use crate::trace::sorting::SharedSort;
use serde_json::{Value as Json, json};
use std::collections::BTreeMap;

/// A timeline has this many operations, and those that a finding names.
const MAX_OPERATIONS: usize = 10_000;

/// The timeline for `conclusion`. `source` identifies the history.
pub(super) fn timeline(recording: &Recording, conclusion: &Conclusion, source: &str) -> Json {
    let mut findings = BTreeMap::new();
    for finding in conclusion.findings() {
        if let Some(id) = finding.verdict.operation() {
            findings.insert(&recording.sources[id.index()].key, finding);
        }
    }

    let is_shown = select(recording, conclusion);
    let points = points(recording, conclusion);
    let mut keys = Vec::new();
    for (key, ids) in &recording.keys {
        let shown = ids.iter().filter(|id| is_shown[id.index()]);
        let operations: Vec<Json> = shown.map(|id| operation(recording, *id, points[id.index()])).collect();
        if operations.is_empty() {
            continue;
        }

        let mut entry = json!({ "name": key.as_ref().map(Value::to_string), "total": ids.len() });
        entry["operations"] = operations.into();
        if let Some(found) = findings.get(key) {
            entry["finding"] = finding(recording, &found.verdict);
        }
        keys.push(entry);
    }

    let mut timeline = json!({
        "source": source,
        "unit": recording.axis.unit,
        "origin": recording.axis.origin,
        "total": recording.history.len(),
        "total_keys": recording.key_count(),
        "faults": faults(recording),
    });
    timeline["keys"] = keys.into();
    timeline
}

/// Whether each operation is shown. The keys with a finding come first, and within them the operations nearest to it.
fn select(recording: &Recording, conclusion: &Conclusion) -> Vec<bool> {
    let count = recording.history.len();
    let centre = conclusion.verdict.operation().map_or(count, OperationId::index);
    let mut distances: Vec<usize> = (0..count).map(|index| count + index.abs_diff(centre)).collect();
    let mut is_shown = vec![false; count];

    for finding in conclusion.findings() {
        let Some(last) = finding.verdict.operation() else { continue };
        let ids = &recording.keys[&recording.sources[last.index()].key];
        let centre = ids.partition_point(|id| *id < last);
        for (index, id) in ids.iter().enumerate() {
            distances[id.index()] = index.abs_diff(centre);
        }
        for id in finding.verdict.named() {
            is_shown[id.index()] = true;
        }
    }

    let mut nearest: Vec<usize> = (0..count).collect();
    nearest.shared_sort_by_key(|index| distances[*index]);
    for index in nearest.into_iter().take(MAX_OPERATIONS) {
        is_shown[index] = true;
    }
    is_shown
}

/// For each operation: the earliest time at which it can take effect in the order that was found.
fn points(recording: &Recording, conclusion: &Conclusion) -> Vec<Option<f64>> {
    let mut points = vec![None; recording.history.len()];
    for finding in conclusion.findings() {
        let mut now = f64::MIN;
        for id in &finding.order {
            now = now.max(recording.sources[id.index()].start);

            // The order ignores later responses, and so may contradict them.
            if recording.history[*id].settled().is_none_or(|at| at <= finding.until) {
                points[id.index()] = Some(now);
            }
        }
    }
    points
}

fn operation(recording: &Recording, id: OperationId, point: Option<f64>) -> Json {
    let source = &recording.sources[id.index()];
    let outcome = match recording.history[id].outcome {
        Completion::Completed { .. } => "ok",
        Completion::Failed { .. } => "failed",
        Completion::Pending | Completion::Unknown => "unknown",
    };
    let mut operation = json!({
        "id": id.index(),
        "process": recording.process_name(recording.history[id].client),
        "label": format!("{} → {}", recording.label(id), recording.result(id)),
        "outcome": outcome,
        "start": source.start,
        "end": source.end,
        "point": point,
        "lines": [source.invocation_line, recording.line(id)],
    });
    if let Some(error) = &source.error {
        operation["error"] = error.as_str().into();
    }
    operation
}

fn finding(recording: &Recording, verdict: &Verdict) -> Json {
    let state = match verdict {
        Verdict::NotLinearizable(contradiction) if contradiction.is_earliest => Some(&contradiction.state),
        _ => None,
    };
    let named: Vec<usize> = verdict.named().into_iter().map(OperationId::index).collect();
    json!({
        "verdict": if verdict.is_refutation() { "violated" } else { "unknown" },
        "summary": verdict.summary(recording),
        "state": state,
        "last": verdict.operation().map(OperationId::index),
        "named": named,
    })
}

fn faults(recording: &Recording) -> Vec<Json> {
    let mut faults = Vec::new();
    for fault in &recording.faults {
        let time = recording.axis.at(fault.position, fault.time).unwrap_or_default();
        faults
            .push(json!({ "name": fault.function, "value": fault.value, "time": time, "line": fault.line }));
    }
    faults
}
