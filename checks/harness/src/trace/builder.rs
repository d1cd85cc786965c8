//! Builds the trace of one run, step by step.

use super::explain::{MAX_EXPLAINED_STEPS, describe};
use super::form::model_hash;
use super::format::{
    ACTION_TAKEN, Alternative, Annotation, CheckInfo, Expected, Harness, Lane, PICKS, PLACE, PropertyRow,
    SCHEMA, Trace, TraceStep,
};
use super::lasso::note_conjunct;
use super::marks::{Intervals, Mark};
use super::messages::Messages;
use super::record::Recorder;
use super::signature::signature;
use super::states::States;
use super::tokens::{init_token, token_at};
use super::write::fingerprint;
use crate::engine::{Refutation, Steps};
use crate::logs::{self, Line};
use crate::steps;
use crate::user_code::guard::quietly;
use crate::user_code::source;
use crate::verdict::Run;
use quorate_spec::{Actor, Claim, Diagram, Liveness, Shape, Spec};
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use std::fmt::Debug;

/// The enabled actions of each state are recorded only if the run has at most this many steps.
const WITH_ALTERNATIVES: usize = 500;

impl<M: Spec> Recorder<'_, M>
where
    M::Action: Clone + Debug,
    M::State: Clone,
{
    /// The trace of the run from `init` over `steps`. `about` describes the check; the fields that follow from the run
    /// itself (verdict, failing step, model hash, signature) are filled in here.
    ///
    /// If the model panics while a step is described, the trace has a gap there: see [`Recorder::problems`].
    pub fn trace(&self, init: &M::State, steps: &[(M::Action, M::State)], about: CheckInfo) -> Trace {
        let _silence = logs::silence();
        let mut builder = Builder::new(self, init, steps.len());
        for (action, after) in steps {
            builder.step(action, after);
        }
        let refutation = builder.note_refutations((init, steps), &about.property);
        let loop_start = refutation.and_then(|refutation| refutation.loop_start);
        let mut trace = Trace { loop_start, ..builder.finish(about) };
        let run = Run { init: init.clone(), steps: steps.to_vec() };
        self.note_reasons(&run, &mut trace);
        self.look_back(&run, &mut trace);
        self.blame_slow_disk(&run, &mut trace);
        self.note_sources(&run, &mut trace);
        if let Some(conjunct) = refutation.and_then(|refutation| refutation.conjunct) {
            note_conjunct(conjunct, &mut trace);
        }
        self.note_step_files(&mut trace);
        self.note_dotted(&mut trace);
        self.note_ending(&run, &mut trace);
        self.note_panic(run.last(), &mut trace);
        super::excerpts::add(&mut trace);
        self.explain(&run, &mut trace, MAX_EXPLAINED_STEPS);
        trace.description = describe(&trace);
        trace
    }
}

pub(crate) struct Builder<'r, 'm, M: Spec> {
    recorder: &'r Recorder<'m, M>,
    now: M::State,
    written: Written,
}

/// The trace so far. It is not generic over the model, so that its code is compiled once.
struct Written {
    vars: Vec<String>,
    states: States,
    steps: Vec<TraceStep>,
    messages: Messages,
    lanes: Vec<Lane>,
    values: Vec<String>,
    alternatives: Option<Vec<Vec<Alternative>>>,
    annotations: Vec<Annotation>,
    intervals: Intervals,
    expected: Vec<Option<Expected>>,
    /// The index of each actor's most recent step.
    last_of: BTreeMap<String, usize>,
}

impl<'r, 'm, M: Spec> Builder<'r, 'm, M>
where
    M::Action: Clone + Debug,
    M::State: Clone,
{
    pub(crate) fn new(recorder: &'r Recorder<'m, M>, init: &M::State, length: usize) -> Self {
        let (actors, lines) = logs::request(|| {
            recorder.guarded("listing the actors", || recorder.model.actors(init), |_| Vec::new())
        });
        let written = Written::new(actors, recorder.claims.as_slice().len(), length);
        let mut builder = Builder { recorder, now: init.clone(), written };
        builder.note_beside(None, init);
        let fp = builder.written.state(recorder.vars(init), Value::from("init"), Map::new());
        let token = init_token(builder.init_position(init, &fp));
        let sent = || recorder.model.initial_messages(init);
        let sent = recorder.guarded("listing the initial messages", sent, |_| Vec::new());
        let sends = sent.iter().map(|message| builder.written.messages.send(message, 0)).collect();
        builder.written.steps.push(TraceStep {
            token,
            kind: "init".to_owned(),
            fp,
            sends,
            ..TraceStep::default()
        });
        builder.written.log(lines.unwrap_or_default());
        builder.note_values(None, init);
        builder
    }

    /// Adds the step over `action` to `after`.
    pub(crate) fn step(&mut self, action: &M::Action, after: &M::State) {
        let recorder = self.recorder;
        let index = self.written.steps.len();
        let (diagram, lines) = logs::request(|| recorder.picture(&self.now, action, after));
        let text = recorder.text(action);
        let token = self.token(action, &text);
        let (vars, kind) = (recorder.vars(after), Value::from(recorder.kind(action)));
        let picks = || recorder.form.picks(recorder.model, action);
        let picks = recorder.guarded("serializing an action", picks, |_| Map::new());
        let fp = self.written.state(vars, kind, picks);
        self.written.step(
            diagram,
            TraceStep { token, action: text, event: recorder.event(action), fp, ..TraceStep::default() },
        );
        if let Ok(Some(place)) = quietly(|| recorder.model.hooks().place(&self.now, action)) {
            self.written.steps[index].extra.insert(PLACE.to_owned(), source::of_model(&place).into());
        }
        let mut repeat = || drop(recorder.model.next_state(&self.now, action.clone()));
        self.written.log(lines.unwrap_or_else(|| logs::capture(&mut repeat)));

        let now = self.now.clone();
        self.note_values(Some((&now, action)), after);
        let marks = || recorder.form.marks.map(|marks| marks(recorder.model, &self.now, action, after));
        let marks = recorder.guarded("computing the marks of a step", marks, |_| None);
        self.written.mark(marks, index);
        self.note_beside(Some((&now, action)), after);
        self.now = after.clone();
    }

    /// Marks each liveness claim that the run violates as failing, in the last state that this takes. Returns the
    /// refutation of `property`, if that is one of them.
    fn note_refutations(&mut self, run: Steps<'_, M>, property: &str) -> Option<Refutation> {
        let mut own = None;
        for (index, claim) in self.recorder.claims.as_slice().iter().enumerate() {
            let Some(refutation) = self.recorder.refutation(claim, run) else { continue };
            self.written.values[index].replace_range(refutation.length..=refutation.length, "F");
            own = own.or((claim.id() == property).then_some(refutation));
        }
        own
    }

    /// Finishes the trace, and stores the run's results in `about`. The explanation and the description are
    /// added later.
    fn finish(mut self, mut about: CheckInfo) -> Trace {
        let recorder = self.recorder;
        if let Some(list) = &mut self.written.alternatives {
            list.push(recorder.offers(&self.now, None).0);
        }
        let mut claims = Vec::new();
        for claim in recorder.claims.as_slice() {
            claims.push([claim.id(), claim.text(), shape_name(claim)]);
        }
        about.during = about.panic.as_ref().and_then(|message| recorder.panicking_action(&self.now, message));
        about.model_hash = model_hash(recorder.model, &recorder.form);
        about.fidelity = recorder.form.fidelity.to_owned();
        self.written.finish(about, &claims, (recorder.form.names)(recorder.model)[0])
    }

    /// The index of `init` among the model's initial states. Fingerprints distinguish initial states that
    /// serialize identically.
    fn init_position(&self, init: &M::State, fp: &str) -> usize {
        let recorder = self.recorder;
        let states =
            recorder.guarded("listing the initial states", || steps::initial(recorder.model), |_| Vec::new());
        let mut alike = Vec::new();
        for (index, state) in &states {
            if fingerprint(&recorder.vars(state)) == fp {
                alike.push((*index, state));
            }
        }
        let print = |state: &M::State| quietly(|| (recorder.print)(state)).ok();
        let own = if alike.len() > 1 { print(init) } else { None };
        for (index, state) in &alike {
            if own.is_some() && print(state) == own {
                return *index;
            }
        }
        alike.first().map_or(0, |(index, _)| *index)
    }

    /// Returns the token (short hash) that identifies `action`. Also records the other enabled actions, if the
    /// trace keeps them.
    fn token(&mut self, action: &M::Action, text: &str) -> String {
        let recorder = self.recorder;
        let token = match &mut self.written.alternatives {
            Some(list) => {
                let (offers, token) = recorder.offers(&self.now, Some(action));
                list.push(offers);
                token
            }
            None => {
                let (actions, texts) = recorder.on_offer(&self.now);
                let index = recorder.find(&self.now, &actions, &texts, action);
                index.map(|index| token_at(&texts, index))
            }
        };
        token.unwrap_or_else(|| token_at(&[text.to_owned()], 0))
    }

    fn note_beside(&mut self, step: Option<(&M::State, &M::Action)>, state: &M::State) {
        let recorder = self.recorder;
        let Some(beside) = recorder.form.beside else { return };
        let look = || beside(recorder.model, step, state);
        self.written.expected.push(recorder.guarded("mapping a state to the specification", look, |_| None));
    }

    fn note_values(&mut self, step: Option<(&M::State, &M::Action)>, state: &M::State) {
        for (row, value) in self.written.values.iter_mut().zip(self.recorder.values(step, state)) {
            row.push(value);
        }
    }
}

impl Written {
    /// An empty trace, for a run of `length` steps.
    fn new(actors: Vec<Actor>, claims: usize, length: usize) -> Self {
        Written {
            vars: Vec::new(),
            states: States::default(),
            steps: Vec::new(),
            messages: Messages::default(),
            lanes: actors.into_iter().map(|a| Lane { id: a.id, name: a.name, role: a.role }).collect(),
            values: vec![String::new(); claims],
            alternatives: (length <= WITH_ALTERNATIVES).then(Vec::new),
            annotations: Vec::new(),
            intervals: Intervals::default(),
            expected: Vec::new(),
            last_of: BTreeMap::new(),
        }
    }

    /// Adds a state, with the kind and the arguments (`picks`) of the action that led to it. Returns the
    /// state's fingerprint.
    fn state(&mut self, mut vars: Map<String, Value>, kind: Value, picks: Map<String, Value>) -> String {
        if self.steps.is_empty() {
            self.vars = vars.keys().cloned().chain([ACTION_TAKEN.to_owned(), PICKS.to_owned()]).collect();
        }
        let fp = fingerprint(&vars);
        vars.insert(ACTION_TAKEN.to_owned(), kind);
        vars.insert(PICKS.to_owned(), Value::Object(picks));
        self.states.push(Value::Object(vars));
        fp
    }

    /// Adds `step`, with the fields that come from its diagram.
    fn step(&mut self, diagram: Diagram, step: TraceStep) {
        let index = self.steps.len();
        let recv = diagram.receives.as_ref().map(|message| self.messages.receive(message, index));
        let read: Vec<usize> =
            diagram.reads.iter().filter_map(|message| self.messages.read(message, index)).collect();
        let sends = diagram.sends.iter().map(|message| self.messages.send(message, index)).collect();
        // Sends come first, because a step may lose a message that it sends.
        let drops = diagram.drops.iter().map(|message| self.messages.lose(message, index)).collect();
        let sent = recv.as_ref().and_then(|id| self.messages.sent(id));
        let previous = diagram.actor.as_ref().and_then(|actor| self.last_of.insert(actor.clone(), index));
        let mut causes: Vec<usize> = previous.into_iter().chain(sent).chain(read).collect();
        causes.sort_unstable();
        causes.dedup();
        let Diagram { kind, label, actor, fault, refines, .. } = diagram;
        if let Some(fault) = &fault {
            self.annotations.push(Annotation { at: index, actor: actor.clone(), text: fault.clone() });
        }
        self.steps.push(TraceStep { kind, label, actor, recv, sends, drops, fault, refines, causes, ..step });
    }

    /// Adds what the code has logged in the last step, and its effects.
    fn log(&mut self, lines: Vec<Line>) {
        if let Some(step) = self.steps.last_mut() {
            step.extra.extend(super::lines::fields(&lines));
        }
    }

    fn mark(&mut self, marks: Option<Vec<Mark>>, index: usize) {
        marks.into_iter().flatten().for_each(|mark| self.intervals.note(mark, index));
    }

    /// Finishes the trace of the model named `source`. Each entry of `claims` holds a claim's id, description
    /// and kind.
    fn finish(self, mut about: CheckInfo, claims: &[[&str; 3]], source: &str) -> Trace {
        let rows = claims.iter().zip(self.values).map(|(claim, values)| {
            let [name, text, kind] = claim.map(str::to_owned);
            PropertyRow { name, text, kind, values, why: BTreeMap::new() }
        });
        let properties: Vec<PropertyRow> = rows.collect();
        settle(&mut about, &properties);
        let status = match about.verdict.as_str() {
            "violated" | "panicked" => "violation",
            _ => "example",
        };
        let mut harness = Harness {
            schema: SCHEMA.to_owned(),
            check: about,
            actors: self.lanes,
            messages: self.messages.into_messages(),
            steps: self.steps,
            properties,
            alternatives: self.alternatives.unwrap_or_default(),
            annotations: self.annotations,
            ops: self.intervals.ops,
            spans: self.intervals.spans,
            expected: self.expected,
            evidence: Vec::new(),
            extra: Map::new(),
        };
        harness.check.signature = signature(&harness);
        Trace {
            source: source.to_owned(),
            status: status.to_owned(),
            vars: self.vars,
            states: self.states,
            harness: Some(harness),
            ..Trace::default()
        }
    }
}

/// The name that traces use for this kind of claim, such as `always` or `sometimes`.
pub(crate) fn shape_name<M: Spec>(claim: &Claim<M>) -> &'static str {
    match claim.shape() {
        Shape::Always(_) => claim.liveness().map_or("always", Liveness::name),
        Shape::AlwaysStep(_) => "always step",
        Shape::AtEnd(_) => "at end",
        Shape::Sometimes(_) => "sometimes",
    }
}

/// Stores the property's verdict in `about`: whether the property is violated or reached, and in which state.
fn settle(about: &mut CheckInfo, properties: &[PropertyRow]) {
    if about.panic.is_some() {
        about.verdict = "panicked".to_owned();
        return;
    }
    let row = properties.iter().find(|row| row.name == about.property);
    let first = |letter| row.and_then(|row| row.values.chars().position(|c| c == letter));
    let sometimes = row.is_some_and(|row| row.kind == "sometimes");
    let (verdict, at) = match (sometimes, first('F'), first('T')) {
        (true, _, Some(at)) => ("reached", Some(at)),
        (false, Some(at), _) => ("violated", Some(at)),
        _ => ("open", None),
    };
    (about.verdict, about.at) = (verdict.to_owned(), at);
    if let Some(row) = row {
        about.text.clone_from(&row.text);
    }
}
