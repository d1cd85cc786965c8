//! The trace of a timed run. The recorded frames are a model with one run, so the usual recorder writes it.

use super::report::{Failure, Tally};
use super::selection::Weight;
use crate::logs::{self, Line, Logs};
use crate::trace::{CheckInfo, Form, NO_PANIC, Recorder, Trace};
use quorate_spec::words::plural;
use quorate_spec::{Actor, Claims, Diagram, DiagramMessage, Kind, OfState, Reason, Shape, Spec, Trigger};
use serde_json::Value;
use stateright::Model;
use std::sync::Arc;
use std::time::Duration;

/// The kind of a frame that stands for a stretch of omitted ones.
pub(super) const GAP: Kind = Kind("omitted");

/// A step, an incident's beginning or end, a missed deadline, or a gap; with the state after it.
pub(super) struct Frame {
    pub(super) time: Duration,
    pub(super) kind: Kind,
    pub(super) diagram: Diagram,
    pub(super) is_idle: bool,
    pub(super) state: Arc<Value>,
    pub(super) values: Vec<char>,
    pub(super) logs: Vec<Line>,
}

/// What one run of a plan writes down for its trace.
pub(super) struct Tape {
    /// The destination of the machines' logs.
    pub(super) logs: Logs,
    /// Which frames to keep. It is empty in the run that only weighs them.
    is_kept: Vec<bool>,
    pub(super) weights: Vec<(Duration, Weight)>,
    pub(super) frames: Vec<Frame>,
    /// The key of each drawn message that has not arrived, with the index of the frame that sends it.
    in_flight: Vec<(String, usize)>,
}

impl Tape {
    pub(super) fn new(logs: Logs, is_kept: Vec<bool>) -> Tape {
        Tape { logs, is_kept, weights: Vec::new(), frames: Vec::new(), in_flight: Vec::new() }
    }

    pub(super) fn keeps_next(&self) -> bool {
        self.is_kept.get(self.weights.len()) == Some(&true)
    }

    pub(super) fn push(&mut self, mut frame: Frame) {
        if let Some(last) = self.frames.last().filter(|last| last.state == frame.state) {
            frame.state = Arc::clone(&last.state);
        }

        let Diagram { sends, receives, drops, .. } = &frame.diagram;
        self.in_flight.extend(sends.iter().map(|sent| (sent.key.clone(), self.frames.len())));
        for ended in receives.iter().chain(drops) {
            self.in_flight.extract_if(.., |(key, _)| *key == ended.key).next();
        }
        self.frames.push(frame);
    }

    /// The diagram of the omitted stretch that ends now, with `messages` in flight. It sends those that are new.
    /// A message that has ended in the stretch loses its arrow, which would otherwise seem never to arrive.
    pub(super) fn gap(&mut self, mut messages: Vec<DiagramMessage>) -> Diagram {
        self.in_flight.retain(|(key, sender)| {
            let remains = messages.extract_if(.., |message| message.key == *key).next().is_some();
            if !remains {
                self.frames[*sender].diagram.sends.extract_if(.., |sent| sent.key == *key).next();
            }
            remains
        });

        let stretch = self.weights.iter().zip(&self.is_kept).rev().take_while(|(_, is_kept)| !**is_kept);
        let is_idle = stretch.clone().all(|((_, weight), _)| *weight == Weight::Idle);
        let steps = plural(stretch.count(), if is_idle { "idle step" } else { "step" });
        Diagram { label: format!("{steps} omitted"), sends: messages, ..Diagram::default() }
    }
}

/// Its states and its actions are indexes of frames.
pub(super) struct Recording {
    pub(super) frames: Vec<Frame>,
    pub(super) actors: Vec<Actor>,
    pub(super) claims: Vec<Tally>,
    pub(super) failure: Option<Failure>,
}

impl Recording {
    pub(super) fn trace(&self, mut about: CheckInfo) -> Trace {
        if let Some(Failure { claim, reason, .. }) = &self.failure {
            about.property = (*claim).to_owned();
            about.panic = (*claim == NO_PANIC).then(|| reason.clone());
        }

        let state = |recording: &Recording, index: &usize| Value::clone(&recording.frames[*index].state);
        let form = Form { state, named_state: state, ..Form::debug() };
        let steps: Vec<_> = (1..self.frames.len()).map(|index| (index, index)).collect();
        let mut trace = Recorder::new(self, form).trace(&0, &steps, about);

        if let Some(harness) = &mut trace.harness {
            trace.source.clone_from(&harness.check.model);
            harness.alternatives.clear();
            for (step, frame) in harness.steps.iter_mut().zip(&self.frames) {
                step.necessary = None;
                step.extra.insert("time".to_owned(), (frame.time.as_nanos() as u64).into());
                if frame.is_idle {
                    step.extra.insert("idle".to_owned(), true.into());
                }
            }
        }
        trace
    }

    fn holds(&self, frame: &usize, claim: usize) -> Result<(), Option<Reason>> {
        match self.frames[*frame].values[claim] {
            'F' => Err(self.failure.as_ref().map(|failure| failure.reason.clone().into())),
            _ => Ok(()),
        }
    }

    fn applies(&self, frame: &usize, claim: usize) -> Result<(), Option<Reason>> {
        if self.frames[*frame].values[claim] == '.' { Err(None) } else { Ok(()) }
    }
}

impl Model for Recording {
    type State = usize;
    type Action = usize;

    fn init_states(&self) -> Vec<usize> {
        vec![0]
    }

    fn actions(&self, frame: &usize, actions: &mut Vec<usize>) {
        actions.extend((frame + 1..self.frames.len()).next());
    }

    fn next_state(&self, frame: &usize, next: usize) -> Option<usize> {
        (next == frame + 1).then_some(next)
    }

    fn format_action(&self, frame: &usize) -> String {
        self.frames[*frame].diagram.label.clone()
    }
}

impl Spec for Recording {
    fn kinds(&self) -> Vec<Kind> {
        Vec::new()
    }

    fn kind(&self, frame: &usize) -> Kind {
        self.frames[*frame].kind
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        for (index, Tally { id, text, .. }) in self.claims.iter().enumerate() {
            claims
                .add(id, text, Shape::Always(OfState::at(index, Recording::holds)))
                .triggered(Trigger::State(OfState::at(index, Recording::applies)));
        }
    }

    fn actors(&self, _: &usize) -> Vec<Actor> {
        self.actors.clone()
    }

    fn picture(&self, _: &usize, frame: &usize, _: &usize) -> Diagram {
        logs::supply(&|| self.frames[*frame].logs.clone());
        self.frames[*frame].diagram.clone()
    }
}
