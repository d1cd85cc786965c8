//! The trace of a run that is not accepted. Each file is a lane, and the last step is the unexplained event.

use super::line::shortened;
use super::outcome::{Shown, Stop};
use super::recording::{EventId, Recording};
use crate::trace::states::States;
use crate::trace::{
    ACTION_TAKEN, CheckInfo, Delivery, Harness, Lane, PICKS, PLACE, PropertyRow, SCHEMA, Trace, TraceMessage,
    TraceStep, excerpts, signature,
};
use crate::user_code::source;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::path::Path;

/// The kind of check in the trace of a validation.
pub(crate) const TRACE_KIND: &str = "validation";

const PROPERTY: &str = "conforms";
const TEXT: &str = "the model explains every recorded event";

pub(super) fn to_trace(model: &str, recording: &Recording, stop: &Stop, summary: &str) -> Trace {
    let mut builder = TraceBuilder::default();
    for shown in &stop.steps {
        builder.add(recording, shown);
    }

    let events = stop.steps[1..].iter().filter(|step| step.event.is_some()).count();
    let lanes = lanes(recording);
    let mut trace = builder.finish(Rejection {
        model,
        engine: "quorate validate",
        says: &format!("this trace shows the last {events} of the first {} events", stop.explained + 1),
        summary,
        reason: (!stop.is_cut).then(|| reason(recording, stop, &lanes)),
        lanes,
    });
    excerpts::add(&mut trace);
    trace
}

/// What a trace says about a run that is not accepted.
pub(crate) struct Rejection<'a> {
    pub(crate) model: &'a str,
    pub(crate) engine: &'a str,
    pub(crate) says: &'a str,
    pub(crate) summary: &'a str,
    /// Why the model refuses the last step; `None` if the search was cut there.
    pub(crate) reason: Option<String>,
    pub(crate) lanes: Vec<Lane>,
}

fn reason(recording: &Recording, stop: &Stop, lanes: &[Lane]) -> String {
    let event = stop.misfit.event;
    let line = recording.event(event).line;
    let mut text =
        format!("no action explains line {line} of {}: {}", lanes[event.process].name, stop.misfit.reason);

    if let Some(nearest) = &stop.misfit.nearest {
        text.push_str(&format!(". The nearest action is {nearest}"));
    }
    text
}

fn lane_id(process: usize) -> String {
    format!("p{process}")
}

/// A lane for each file, named by its path below the folder that all files share.
fn lanes(recording: &Recording) -> Vec<Lane> {
    let files: Vec<&Path> = recording.processes.iter().map(|process| &*process.file).collect();
    let is_shared = |folder: &&Path| files.iter().all(|file| file.starts_with(folder));
    let shared = files[0].ancestors().skip(1).find(is_shared).unwrap_or(Path::new(""));

    let mut lanes = Vec::new();
    for (process, file) in files.iter().enumerate() {
        let name = file.strip_prefix(shared).unwrap_or(file).display().to_string();
        lanes.push(Lane { id: lane_id(process), name, role: "process".to_owned() });
    }
    lanes
}

#[derive(Default)]
pub(crate) struct TraceBuilder {
    variables: Vec<String>,
    states: States,
    steps: Vec<TraceStep>,
    messages: Vec<TraceMessage>,
    /// The latest step of each process.
    latest: BTreeMap<usize, usize>,
    /// The latest step that has sent each message, with the message's label.
    sent: BTreeMap<usize, (usize, String)>,
}

impl TraceBuilder {
    pub(crate) fn finish(self, rejection: Rejection<'_>) -> Trace {
        let TraceBuilder { mut variables, states, mut steps, messages, .. } = self;
        let Rejection { model, engine, says, summary, reason, lanes: actors } = rejection;

        let last = steps.len() - 1;
        steps[last].refines = None;
        let is_cut = reason.is_none();

        let check = CheckInfo {
            kind: TRACE_KIND.to_owned(),
            model: model.to_owned(),
            says: says.to_owned(),
            engine: engine.to_owned(),
            property: PROPERTY.to_owned(),
            text: TEXT.to_owned(),
            expect: "holds".to_owned(),
            verdict: if is_cut { "unknown" } else { "violated" }.to_owned(),
            at: (!is_cut).then_some(last),
            ..CheckInfo::default()
        };
        let row = PropertyRow {
            name: PROPERTY.to_owned(),
            text: TEXT.to_owned(),
            kind: "always".to_owned(),
            values: "T".repeat(last) + if is_cut { "?" } else { "F" },
            why: BTreeMap::from_iter(reason.map(|reason| (last, reason))),
        };

        let schema = SCHEMA.to_owned();
        let mut harness =
            Harness { schema, check, actors, messages, steps, properties: vec![row], ..Harness::default() };
        harness.check.signature = signature(&harness);

        variables.extend([ACTION_TAKEN, PICKS].map(str::to_owned));
        Trace {
            source: model.to_owned(),
            status: if is_cut { "example" } else { "violation" }.to_owned(),
            description: summary.to_owned(),
            vars: variables,
            states,
            harness: Some(harness),
            ..Trace::default()
        }
    }

    fn add(&mut self, recording: &Recording, shown: &Shown) {
        let index = self.steps.len();
        let actions = shortened(&shown.actions.join(", "), 500);
        let token = format!("step-{index}");

        let mut step = match shown.event {
            _ if index == 0 => {
                TraceStep { token: "init".to_owned(), kind: "init".to_owned(), ..TraceStep::default() }
            }
            None => TraceStep {
                token,
                kind: "unlogged".to_owned(),
                label: format!("{actions} (unlogged)"),
                ..TraceStep::default()
            },
            Some(id) => {
                let refines = Some(if actions.is_empty() { "stutter".to_owned() } else { actions });
                TraceStep { token, refines, ..self.step_of(recording, id) }
            }
        };

        step.extra
            .extend(shown.place.as_deref().map(|place| (PLACE.to_owned(), source::of_model(place).into())));
        self.push(step, shown.state.clone());
    }

    /// Adds a step, with the model's state after it.
    pub(crate) fn push(&mut self, step: TraceStep, mut state: Map<String, Value>) {
        if self.steps.is_empty() {
            self.variables = state.keys().cloned().collect();
        }

        state.insert(ACTION_TAKEN.to_owned(), step.kind.as_str().into());
        state.insert(PICKS.to_owned(), Map::new().into());
        self.states.push(state.into());
        self.steps.push(step);
    }

    /// The step of an event. A message is drawn if both its send and its receipt are shown.
    fn step_of(&mut self, recording: &Recording, id: EventId) -> TraceStep {
        let index = self.steps.len();
        let event = recording.event(id);
        let fields = event.parsed().fields;
        let text = |name: &str| fields.get(name).and_then(Value::as_str);

        let mut step = TraceStep {
            kind: text("action").unwrap_or("event").to_owned(),
            label: format!("{} (line {})", shortened(&event.summary(), 80), event.line),
            action: event.summary(),
            actor: Some(lane_id(id.process)),
            causes: Vec::from_iter(self.latest.insert(id.process, index)),
            ..TraceStep::default()
        };

        for (sent, label) in event.receives.iter().filter_map(|message| self.sent.get(message)) {
            let message = TraceMessage {
                id: format!("m{}", self.messages.len()),
                kind: label.clone(),
                label: label.clone(),
                src: self.steps[*sent].actor.clone().unwrap_or_default(),
                dst: lane_id(id.process),
                sent: *sent,
                recv: Some(index),
                fate: Delivery::Delivered,
            };

            self.steps[*sent].sends.push(message.id.clone());
            step.recv = Some(message.id.clone());
            step.causes.push(*sent);
            self.messages.push(message);
        }

        for message in &event.sends {
            let label = text("message").or(text("action")).unwrap_or("message");
            self.sent.insert(*message, (index, shortened(label, 30)));
        }
        step
    }
}
