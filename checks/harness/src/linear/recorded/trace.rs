//! Turns the result for a recording into a trace. Each process is a lane and each operation a bar. The steps are
//! invocations, linearization points and responses.

use super::object::Object;
use super::recording::Recording;
use super::timeline::timeline;
use super::value::Value;
use super::verdict::{Conclusion, PROPERTY, Verdict};
use crate::linear::history::OperationId;
use crate::trace::sorting::{SharedSort, inserted};
use crate::trace::states::States;
use crate::trace::{
    ACTION_TAKEN, CheckInfo, Harness, Lane, PICKS, PropertyRow, SCHEMA, Trace, TraceOperation, TraceStep,
    signature,
};
use serde_json::{Map, json};
use std::collections::{BTreeMap, BTreeSet};

/// The kind of check in the trace of a recording.
pub(crate) const TRACE_KIND: &str = "history";
/// A trace shows this many operations before its end, and those of the core.
const MAX_SHOWN: usize = 200;
/// The field of [`Harness::extra`] that holds the timeline.
const TIMELINE: &str = "history";

/// What happens in a step. At equal times, steps are in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Moment {
    Invocation,
    Effect,
    Response,
}

/// The `source` with which [`to_trace`] made `trace`.
pub(crate) fn source_of(trace: &Trace) -> Option<&str> {
    trace.harness.as_ref()?.extra.get(TIMELINE)?["source"].as_str()
}

/// The trace for `conclusion`. `about` names the file and the command; `source` identifies the history.
pub(crate) fn to_trace(
    recording: &Recording,
    conclusion: &Conclusion,
    about: CheckInfo,
    source: &str,
) -> Trace {
    let summary = conclusion.verdict.summary(recording);
    let end = conclusion.verdict.operation();
    let named = conclusion.verdict.named();
    let end_time = end.and_then(|id| recording.history[id].settled()).unwrap_or(u64::MAX);
    let mut shown = latest(recording, end, end_time);
    shown.extend(&named);
    let mut builder = Builder::new(recording, &shown);
    for (_, moment, id) in
        moments(recording, &conclusion.order, &shown).take_while(|(time, ..)| *time <= end_time)
    {
        if moment == Moment::Effect {
            builder.apply(id, conclusion.until);
        }
        if shown.contains(&id) {
            builder.step(id, moment);
        }
    }
    let Builder { states, mut steps, mut ops, .. } = builder;
    let (mut check, row) = judged(&conclusion.verdict, steps.len(), about, &summary);
    if let Some(at) = check.at {
        for (_, op) in ops.iter_mut().filter(|(id, _)| named.contains(id)) {
            op.refused = Some(true);
            steps[at].causes.push(op.ret.filter(|ret| *ret < at).unwrap_or(op.call));
        }
    }
    if shown.len() < recording.history.len() {
        check.says = format!("the steps show {} of the {} operations", shown.len(), recording.history.len());
    }
    let clients: BTreeSet<u64> = shown.iter().map(|id| recording.history[*id].client).collect();
    let lane = |client| Lane {
        id: lane_id(client),
        name: recording.process_name(client),
        role: "client".to_owned(),
    };
    let mut harness = Harness {
        schema: SCHEMA.to_owned(),
        check,
        actors: clients.into_iter().map(lane).collect(),
        steps,
        properties: vec![row],
        ops: ops.into_values().collect(),
        ..Harness::default()
    };
    harness.extra.insert(TIMELINE.to_owned(), timeline(recording, conclusion, source));
    harness.check.signature = signature(&harness);
    Trace {
        source: harness.check.scope.clone(),
        status: if harness.check.at.is_some() { "violation" } else { "example" }.to_owned(),
        description: summary,
        vars: [recording.spec.name(), ACTION_TAKEN, PICKS].map(str::to_owned).to_vec(),
        states,
        harness: Some(harness),
        ..Trace::default()
    }
}

/// The last operations that are invoked before `end_time`. If there is an `end`, only those of its key.
fn latest(recording: &Recording, end: Option<OperationId>, end_time: u64) -> BTreeSet<OperationId> {
    let key = |id: OperationId| &recording.sources[id.index()].key;
    let before = recording.history.operations().filter(|(_, operation)| operation.invoked < end_time);
    let ids: Vec<_> =
        before.map(|(id, _)| id).filter(|id| end.is_none_or(|end| key(end) == key(*id))).collect();
    ids.into_iter().rev().take(MAX_SHOWN).collect()
}

/// The invocations and responses of the `shown` operations, and the effects of all of `order`, by time.
fn moments(
    recording: &Recording,
    order: &[OperationId],
    shown: &BTreeSet<OperationId>,
) -> impl Iterator<Item = (u64, Moment, OperationId)> + use<> {
    let (mut moments, mut now) = (Vec::new(), 0);
    for id in order {
        now = recording.history[*id].invoked.max(now);
        moments.push((now, Moment::Effect, *id));
    }
    for id in shown {
        let operation = &recording.history[*id];
        moments.push((operation.invoked, Moment::Invocation, *id));
        moments.extend(operation.settled().map(|at| (at, Moment::Response, *id)));
    }
    moments.shared_sort_by_key(|(time, moment, _)| (*time, *moment));
    moments.into_iter()
}

/// Completes `about` with the verdict, and returns the property's value in each of the `count` states.
fn judged(verdict: &Verdict, count: usize, about: CheckInfo, summary: &str) -> (CheckInfo, PropertyRow) {
    let (word, before, last) = match verdict {
        Verdict::Linearizable => ("holds", "T", "T"),
        Verdict::NotLinearizable(contradiction) => {
            ("violated", if contradiction.is_earliest { "T" } else { "?" }, "F")
        }
        Verdict::Unknown { .. } | Verdict::Doubtful(_) => ("unknown", "T", "?"),
        Verdict::Vacuous => ("vacuous", ".", "."),
    };
    let at = (last == "F").then_some(count - 1);
    let text = "the history is linearizable".to_owned();
    let row = PropertyRow {
        name: PROPERTY.to_owned(),
        text: text.clone(),
        kind: "always".to_owned(),
        values: before.repeat(count - 1) + last,
        why: at.map(|at| (at, summary.trim_end_matches('.').to_owned())).into_iter().collect(),
    };
    let (property, expect, verdict) = (PROPERTY.to_owned(), "holds".to_owned(), word.to_owned());
    (CheckInfo { property, text, expect, verdict, at, ..about }, row)
}

fn lane_id(client: u64) -> String {
    format!("p{client}")
}

struct Builder<'r> {
    recording: &'r Recording,
    /// The object of each key that is shown, and its description unless that is out of date.
    objects: BTreeMap<&'r Option<Value>, (Object, Option<String>)>,
    states: States,
    steps: Vec<TraceStep>,
    ops: BTreeMap<OperationId, TraceOperation>,
}

impl<'r> Builder<'r> {
    fn new(recording: &'r Recording, shown: &BTreeSet<OperationId>) -> Self {
        let keys = shown.iter().map(|id| &recording.sources[id.index()].key);
        let objects =
            keys.map(|key| (key, (Object::new(recording.spec, &recording.initial), None))).collect();
        let steps =
            vec![TraceStep { token: "init".to_owned(), kind: "init".to_owned(), ..TraceStep::default() }];
        let mut builder =
            Builder { recording, objects, states: States::default(), steps, ops: BTreeMap::new() };
        builder.push_state("init", Map::new());
        builder
    }

    fn apply(&mut self, id: OperationId, until: u64) {
        let operation = &self.recording.history[id];
        if let Some((object, description)) = self.objects.get_mut(&self.recording.sources[id.index()].key) {
            let response = operation.response().filter(|(at, _)| *at <= until);
            object.apply(&operation.asked, response.map(|(_, response)| response));
            *description = None;
        }
    }

    fn step(&mut self, id: OperationId, moment: Moment) {
        let (recording, index) = (self.recording, self.steps.len());
        let (actor, call) = (lane_id(recording.history[id].client), recording.label(id));
        let op = self.ops.entry(id).or_insert_with(|| TraceOperation {
            id: id.index().to_string(),
            actor: actor.clone(),
            label: call.clone(),
            call: index,
            ..TraceOperation::default()
        });
        let (kind, label, line) = match moment {
            Moment::Invocation => {
                let line = recording.sources[id.index()].invocation_line;
                ("Invoke", format!("invokes {call} (line {line})"), line)
            }
            Moment::Effect => {
                op.point = Some(index);
                ("Effect", format!("{call} takes effect"), recording.line(id))
            }
            Moment::Response => {
                let (result, line) = (recording.result(id), recording.line(id));
                let label = format!("{call} → {result} (line {line})");
                (op.ret, op.result) = (Some(index), Some(result));
                ("Return", label, line)
            }
        };
        let token = format!("{kind}-{}", id.index());
        self.steps.push(TraceStep {
            token,
            kind: kind.to_owned(),
            label,
            actor: Some(actor),
            ..TraceStep::default()
        });
        self.push_state(kind, inserted([("line".to_owned(), json!({ "#bigint": line.to_string() }))]));
    }

    fn push_state(&mut self, kind: &str, picks: Map<String, serde_json::Value>) {
        let recording = self.recording;
        let mut entries = Vec::new();
        for (key, (object, description)) in &mut self.objects {
            let text =
                description.get_or_insert_with(|| object.describe(|client| recording.process_name(client)));
            entries.push(key.as_ref().map_or_else(|| json!(text), |key| json!([key.to_string(), text])));
        }
        let state =
            if self.objects.contains_key(&None) { entries.remove(0) } else { json!({ "#map": entries }) };
        self.states.push(json!({ recording.spec.name(): state, ACTION_TAKEN: kind, PICKS: picks }));
    }
}
