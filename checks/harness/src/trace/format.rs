//! The data types of a trace file.
//!
//! `states` and its sibling keys are pure ITF. Everything else is under one extra key, `harness`, whose parts are
//! defined here. The explorer still opens a file that lacks a part. Fields that this version does not know are
//! preserved.
//!
//! To add a part, fill it in `builder.rs`, compare it in `verify.rs`, and renumber it in `explorer/export.rs` if it
//! refers to steps. The compiler enforces all three. The explorer's page reads it in
//! `checks/harness/explorer/src/core/itf.ts`, and the fixtures in `checks/harness/explorer/fixtures` should show it.

use super::states::States;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// The schema that this version writes: its name and major version.
pub const SCHEMA: &str = "protocol-trace/1";

/// The variable that holds the kind of the action taken, as Quint names it.
pub const ACTION_TAKEN: &str = "mbt::actionTaken";

/// The variable that holds the arguments of the action taken, as Quint names it.
pub const PICKS: &str = "mbt::nondetPicks";

/// The hidden variable that holds `#meta.source` of a state in memory: the line of the action that led to it.
pub(super) const SOURCE_LINE: &str = "mbt::source";

/// The key in [`Harness::extra`] of the places in the source that explain a violation, each with `title` and `place`.
pub(crate) const SOURCES: &str = "sources";

/// The key in [`Harness::extra`] of the files that define the steps.
pub(crate) const STEP_FILES: &str = "step_files";

/// The key in [`Harness::extra`] of the place of a planted defect.
pub(crate) const DEFECT: &str = "defect";

/// The key in [`Harness::extra`] of the names of the parts of a dotted value, such as the ballot `2.1`.
pub(super) const DOTTED: &str = "dotted";

/// The key in [`TraceStep::extra`] of the lines that the code logs, each with `level`, `text` and `place`.
pub(crate) const LOGS: &str = "logs";

/// The key in [`TraceStep::extra`] of the effects that a machine makes, each with `method`, `text`, `place`, and
/// `callers`. A caller has a `function`, and may have a `place`.
pub(crate) const EFFECTS: &str = "effects";

/// The key in [`TraceStep::extra`] of the file and line at which the code takes or reports the step, or fails in it.
pub(crate) const PLACE: &str = "src";

/// The key in [`Harness::extra`] of the step that panics. It leads to no state, so it is not among the steps.
pub(crate) const PANIC: &str = "panic";

/// The id of the property that a panic violates.
pub(crate) const NO_PANIC: &str = "no-panic";

/// The id of the claim that every step of the code is a step of the specification.
pub(crate) const REFINES: &str = "refines";

/// The key in [`Harness::extra`] of the source around each place of a step, an effect, a log line or a panic.
pub(crate) const EXCERPTS: &str = "excerpts";

/// The key in [`Harness::extra`] of a timed run's faults, each with `label`, and `from` and `to` in nanoseconds.
pub(crate) const INCIDENTS: &str = "incidents";

/// One run, with all findings about it.
#[derive(Clone, Debug, PartialEq, Default)]
pub struct Trace {
    /// The origin of the run: the name of the model.
    pub source: String,
    /// `violation`, `example`, or what a foreign tool wrote.
    pub status: String,
    /// The finding in one sentence.
    pub description: String,
    /// The variable names: the state's variables, then [`ACTION_TAKEN`] and [`PICKS`].
    pub vars: Vec<String>,
    /// For a run that repeats forever: the state to which the last one returns.
    pub loop_start: Option<usize>,
    /// The first state, and one state per step.
    pub states: States,
    /// The data that only this harness writes; `None` for a file of another tool.
    pub harness: Option<Harness>,
    /// Warnings from reading the file, for example about an unknown schema. They are not written back.
    pub notices: Vec<String>,
}

/// The contents of the `harness` key, which other ITF readers ignore.
#[derive(Clone, Debug, PartialEq, Default, Serialize, Deserialize)]
pub struct Harness {
    /// [`SCHEMA`].
    pub schema: String,
    /// The check that produced the run, and its result.
    pub check: CheckInfo,
    /// The actors, one per lane of the diagram, in order.
    #[serde(default)]
    pub actors: Vec<Lane>,
    /// The messages, in the order in which they were sent.
    #[serde(default)]
    pub messages: Vec<TraceMessage>,
    /// One entry per state, with the step that led to it. The first entry identifies the initial state.
    #[serde(default)]
    pub steps: Vec<TraceStep>,
    /// The value of each property at each state.
    #[serde(default)]
    pub properties: Vec<PropertyRow>,
    /// The enabled actions in each state, including the one taken. Omitted for long runs.
    #[serde(default)]
    pub alternatives: Vec<Vec<Alternative>>,
    /// Faults and other remarks, by step.
    #[serde(default)]
    pub annotations: Vec<Annotation>,
    /// Client operations, each from its call to its response.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ops: Vec<TraceOperation>,
    /// Roles that actors held for an interval: leader of a ballot, holder of a lock.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub spans: Vec<Span>,
    /// The specification's state for each state of the code, in a refinement check.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub expected: Vec<Option<Expected>>,
    /// The state values that cause the violation, in the order in which they were written.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub evidence: Vec<Evidence>,
    /// Fields that are not verified: unknown fields (preserved as read), a lasso's
    /// `fairness` and `faults`, a deadlock's `waits`, a violation's `sources`, a test's `live_command` and
    /// `test`, a timed run's `incidents`, the places of a `panic` and a `defect`, `step_files`, `excerpts` of the source,
    /// and the fields that the explorer adds on request (`risk`, `risk_method`, `rust_test` and `notices`).
    #[serde(flatten)]
    pub extra: Map<String, Value>,
}

impl Harness {
    /// The step's label, after the name of its actor unless the label begins with that.
    pub(crate) fn caption(&self, step: &TraceStep) -> String {
        let label = if step.label.is_empty() { &step.kind } else { &step.label };
        let actor = self.actors.iter().find(|actor| Some(&actor.id) == step.actor.as_ref());
        let actor = actor.filter(|actor| !label.starts_with(&actor.name));
        actor.map_or_else(|| label.clone(), |actor| format!("{}: {label}", actor.name))
    }
}

/// The check that produced a run: its model, its property and its result.
#[derive(Clone, Debug, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct CheckInfo {
    /// The protocol: `paxos`.
    pub protocol: String,
    /// The kind of check: `exhaustive`, `refinement`, `planted`.
    pub kind: String,
    /// The model's name in the registry: `naive-n1`. Replay finds the model by it.
    pub model: String,
    /// The scope, as text.
    pub scope: String,
    /// One sentence that says what is checked. For a planted defect, it describes the defect.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub says: String,
    /// The tool that found the run: `quorate search`.
    pub engine: String,
    /// The property's id. Empty for a run that belongs to no property.
    pub property: String,
    /// The property in one sentence.
    pub text: String,
    /// The expected result: `holds`, `violated` or `reachable`.
    pub expect: String,
    /// Why the check fails; `None` if this run is the expected result.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unmet: Option<String>,
    /// `violated`, `reached`, `panicked`, or `open` for a run that shows none of these.
    pub verdict: String,
    /// The state at which the property fails (or is reached).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub at: Option<usize>,
    /// The id of the planted defect, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub planted: Option<String>,
    /// The seed of a random run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub seed: Option<String>,
    /// The bounds, by name.
    pub config: Map<String, Value>,
    /// Fingerprint of the model's types, fields, kinds and claims, to detect that the model has changed since.
    pub model_hash: String,
    /// `serde`, or `debug` if the states were parsed from their `Debug` text.
    pub fidelity: String,
    /// The command that replays the run.
    pub replay: Vec<String>,
    /// How the run was shortened.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub minimised: Option<Minimised>,
    /// Whether the whole state space was searched.
    pub exhaustive: bool,
    /// A hash of the property and of the kinds of steps that caused the finding. It identifies the same failure
    /// across checks.
    pub signature: String,
    /// The message of a panic.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub panic: Option<String>,
    /// The action that panics. It leads to no state, so it is not among the steps.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub during: Option<String>,
}

/// How a run was shortened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Minimised {
    /// The number of steps before shortening.
    pub from: usize,
    /// `drop-one` or `search`.
    pub method: String,
}

/// One actor, drawn as a lane of the diagram.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lane {
    /// A short id.
    pub id: String,
    /// The display name.
    pub name: String,
    /// The role.
    #[serde(default)]
    pub role: String,
}

/// What happened to a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Delivery {
    /// Received exactly once for each time that it was sent.
    Delivered,
    /// Not received before the run ends.
    InFlight,
    /// Lost on the way.
    Dropped,
    /// Received more often than sent.
    Duplicated,
}

/// One message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TraceMessage {
    /// `m0`, `m1`, …
    pub id: String,
    /// Its kind.
    pub kind: String,
    /// A short label: the message's kind and its most relevant field, such as `Promise 2.1`.
    pub label: String,
    /// The sender's id.
    pub src: String,
    /// The receiver's id.
    pub dst: String,
    /// The step that sent it; 0 if it was there from the start.
    pub sent: usize,
    /// The step that received or lost it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recv: Option<usize>,
    /// What happened to the message.
    pub fate: Delivery,
}

/// How one state was reached.
#[derive(Clone, Debug, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TraceStep {
    /// `init` (`init~2` for the third initial state), or the hash of the formatted action.
    pub token: String,
    /// The kind of step.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub kind: String,
    /// A short description of the step.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub label: String,
    /// The formatted action; the token is its hash.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub action: String,
    /// The actor whose lane the step is on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// The id of the message that the step receives.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recv: Option<String>,
    /// The ids of the messages that the step sends.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub sends: Vec<String>,
    /// The ids of the messages that are lost in this step.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub drops: Vec<String>,
    /// The kind of fault, if the step is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fault: Option<String>,
    /// The specification's actions that the step performs, `stutter`, or the reason why it is not allowed.
    #[serde(alias = "abstract", skip_serializing_if = "Option::is_none")]
    pub refines: Option<String>,
    /// The steps that enabled this one: the actor's previous step, and the one that sent its message.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub causes: Vec<usize>,
    /// The event as its serde value, which replay uses.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub event: Option<Value>,
    /// Fingerprint of the state reached.
    pub fp: String,
    /// Whether the step belongs to a minimal set of steps that reproduces the finding. `None` if that was not
    /// computed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub necessary: Option<bool>,
    /// Fields that are not verified: `logs`, `effects`, `src`, a timed run's `time` and `idle`, and unknown fields
    /// (preserved as read).
    #[serde(flatten)]
    pub extra: Map<String, Value>,
}

/// One property, at every state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PropertyRow {
    /// The property's id.
    pub name: String,
    /// The property in one sentence.
    #[serde(default)]
    pub text: String,
    /// `always`, `always step`, `at end` or `sometimes`; or a liveness form, such as `leads to`.
    pub kind: String,
    /// One character per state: `T` holds, `F` fails, `?` not evaluated, `.` does not apply here. A liveness claim
    /// has `T` where its goal holds, and `F` in the last state of a lasso that violates it.
    pub values: String,
    /// The reason that the claim gives for failing, by state index. See also [`Harness::evidence`].
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub why: BTreeMap<usize, String>,
}

/// An enabled action in a state of the run.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Alternative {
    /// The hash of the formatted action.
    pub token: String,
    /// A short description of the step.
    pub label: String,
    /// The id of the actor that would act.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// Whether this is the step that was taken.
    #[serde(default)]
    pub taken: bool,
    /// Whether the step would change the state.
    #[serde(default)]
    pub effect: bool,
    /// Whether the step leads out of the bounds, so that a search does not take it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub outside: bool,
    /// The properties that the step would break.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub breaks: Vec<String>,
}

/// A state value that causes a violation.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Evidence {
    /// The path in the state. Paths into the specification's state begin with `specification.`.
    pub path: String,
    /// The value, abbreviated; `None` if it is absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
    /// Whether the value is an element of the set at the path.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_element: bool,
    /// The step that last wrote the value; 0 if the value is unchanged since the initial state.
    pub since: usize,
}

/// A remark at a step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Annotation {
    /// The step.
    pub at: usize,
    /// The actor that it concerns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// The remark.
    pub text: String,
}

/// One request of a client.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct TraceOperation {
    /// A name that is unique within the run.
    pub id: String,
    /// The actor on whose lane it is drawn: the receiver of the request.
    pub actor: String,
    /// A short description of the request.
    pub label: String,
    /// The step of the call.
    pub call: usize,
    /// The step of the response; `None` if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ret: Option<usize>,
    /// The response, abbreviated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub result: Option<String>,
    /// The linearization point: the step at which the operation takes effect, if known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub point: Option<usize>,
    /// Whether this operation makes the history non-linearizable.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<bool>,
}

/// A role that an actor held for an interval.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Span {
    /// The actor.
    pub actor: String,
    /// A short description of the role: `leader of 2.1.1`.
    pub label: String,
    /// The step at which it began.
    pub from: usize,
    /// The step at which it ended; `None` if it lasts until the end of the run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<usize>,
}

/// The specification's state that corresponds to one state of the code.
#[derive(Clone, Debug, PartialEq, Default, Serialize, Deserialize)]
pub struct Expected {
    /// The state that the specification reaches by its own steps.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state: Option<Value>,
    /// The abstraction of the code's state, if it differs from `state`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub found: Option<Value>,
    /// The paths at which `state` and `found` differ.
    #[serde(default)]
    pub mismatch: Vec<String>,
    /// The specification's action, if the trace's step does not already record it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub action: Option<String>,
}
