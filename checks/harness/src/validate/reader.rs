//! Validation against a model that reads the events itself, because it cannot list its actions.

use quorate_spec::Kind;
use serde_json::{Map, Value};
use stateright::Model;

/// The fields of an event.
pub type Fields = Map<String, Value>;

/// Finds the steps of the model `M` for an event. The validator checks the claims on them, and tries the orders.
pub trait EventReader<M: Model>: Send + Sync {
    /// Whether every JSON line is an event, even one without `action`, `state`, `send` and `receive`.
    fn reads_every_line(&self) -> bool;

    /// Whether the event is a step or an observation, and does more than send or receive.
    ///
    /// # Errors
    /// If the event makes no sense in any state.
    fn examine(&self, model: &M, event: &Fields) -> Result<bool, String>;

    /// The ways to explain the event, each as a list of actions.
    fn explanations(&self, model: &M, state: &M::State, event: &Fields) -> Vec<Vec<M::Action>>;

    /// The kinds that this name stands for among the unlogged ones, if the model has it.
    fn kinds_named(&self, model: &M, name: &str) -> Option<Vec<Kind>>;

    /// The actions of one kind.
    fn actions_of(&self, model: &M, state: &M::State, kind: Kind) -> Vec<M::Action>;

    /// Why the event has no explanation.
    fn mismatch(&self, model: &M, state: &M::State, event: &Fields) -> Discrepancy;

    /// What an explanation of the event has left out.
    fn gaps(&self, model: &M, event: &Fields, actions: &[M::Action]) -> Gaps;

    /// Lines for the end of every report.
    fn caveats(&self, model: &M) -> Vec<String>;

    /// The reasons why no log can be accepted, one sentence each.
    fn doubts(&self, model: &M) -> Vec<String>;
}

/// Why an event does not fit a state.
#[derive(Default)]
#[non_exhaustive]
pub struct Discrepancy {
    /// The action that comes closest.
    pub nearest: Option<String>,
    /// Why it does not fit.
    pub reason: String,
    /// The file and the line of the model that refuse it.
    pub place: Option<String>,
    /// Of several states, the report shows the one with the most.
    pub progress: usize,
}

/// The names of fields, without that of their action.
#[derive(Default)]
#[non_exhaustive]
pub struct Gaps {
    /// Those that the event has, but not the action.
    pub uncompared: Vec<String>,
    /// Those that the action has, but not the event.
    pub missing: Vec<String>,
}

/// Whether a logged value equals one of a model, as it does without a reader.
pub fn is_logged_as(modelled: &dyn std::fmt::Debug, logged: &Value) -> bool {
    super::value::matches(logged, &crate::trace::from_debug(&modelled))
}
