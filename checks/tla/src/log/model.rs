//! [`Logged`]: a specification as the model of a log.
//!
//! Unlike beside code, a state has one candidate. A log is accepted if some run explains it, and the validator searches
//! for that run.

use crate::error::or_stop;
use crate::eval::{Focus, Route};
use crate::program::{Program, UNNAMED};
use crate::state::{self, State};
use crate::value::{Sequence, Value};
use quorate::prelude::{Claims, Kind, Model, Spec};
use quorate::spec::hooks::Hooks;
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::fmt;
use std::sync::Arc;

pub(super) struct Logged {
    pub program: Arc<Program>,
    routes: BTreeMap<Kind, Route>,
}

/// A step that a reader has found.
#[derive(Clone)]
pub(super) struct Move {
    pub kind: Kind,
    pub label: String,
    /// The index of the action, unless a formula has named the step.
    pub action: Option<usize>,
    /// `None` for one that has no value.
    pub arguments: Vec<Option<Value>>,
    pub after: State,
}

impl Logged {
    pub(super) fn new(program: &Arc<Program>) -> Logged {
        let kinds = BTreeSet::from_iter(program.actions.iter().map(|action| action.kind));
        let routes = kinds.into_iter().map(|kind| (kind, program.route_to_kind(kind))).collect();
        Logged { program: Arc::clone(program), routes }
    }

    pub(super) fn name(&self) -> &str {
        &self.program.sources().modules.root
    }

    /// `Next` stands for all kinds.
    pub(super) fn kinds_named(&self, name: &str) -> Option<Vec<Kind>> {
        let kinds = self.routes.keys().copied().filter(|kind| name == UNNAMED.0 || name == kind.0);
        Some(Vec::from_iter(kinds)).filter(|kinds| !kinds.is_empty())
    }

    /// `arguments` has the values that each argument may have, as far as they are known.
    pub(super) fn focus(&self, kind: Kind, arguments: Vec<Option<Vec<Value>>>) -> Focus<'_> {
        Focus { route: &self.routes[&kind], arguments }
    }

    /// The steps of the action in `focus`. Their arguments may still differ from the wanted ones.
    pub(super) fn moves(&self, state: &State, focus: &Focus<'_>) -> Vec<Move> {
        let program = &self.program;
        let mut seen = HashSet::new();
        let mut moves = Vec::new();
        for step in or_stop(program.detailed(state.values(), Some(focus))) {
            let action = step.successor.action;
            let arguments = step.arguments.unwrap_or_default();
            let label = program.call_text(action, &arguments);
            if seen.insert((label.clone(), step.successor.state.digest())) {
                let after = self.reach(Some(state.values()), step.successor.state);
                moves.push(Move {
                    kind: program.actions[action].kind,
                    label,
                    action: Some(action),
                    arguments,
                    after,
                });
            }
        }
        moves
    }

    /// The state with these `values`. It is an initial state if `before` is `None`.
    pub(super) fn reach(&self, before: Option<&Sequence>, values: Sequence) -> State {
        let mut breaches = Vec::new();
        or_stop(self.program.add_breaches(before, &values, &mut breaches));
        State::of_candidates(&self.program, vec![values], breaches)
    }

    pub(super) fn caveats(&self) -> Vec<String> {
        let unevaluated = self.program.unevaluated_beside_code().into_iter();
        unevaluated.map(|(what, why)| format!("not evaluated: {what} ({why})")).collect()
    }
}

impl Model for Logged {
    type State = State;
    type Action = Move;

    fn init_states(&self) -> Vec<State> {
        self.program.initial.iter().map(|values| self.reach(None, values.clone())).collect()
    }

    fn actions(&self, _: &State, _: &mut Vec<Move>) {}

    fn next_state(&self, _: &State, action: Move) -> Option<State> {
        Some(action.after)
    }
}

impl Spec for Logged {
    fn kinds(&self) -> Vec<Kind> {
        self.program.kinds()
    }

    fn kind(&self, action: &Move) -> Kind {
        action.kind
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        state::add_claims(&self.program, claims);
    }

    fn hooks(&self) -> &dyn Hooks<State, Move> {
        self
    }
}

impl Hooks<State, Move> for Logged {
    fn place(&self, _: &State, action: &Move) -> Option<String> {
        self.program.place_of(action.kind)
    }
}

impl fmt::Debug for Move {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.label)
    }
}
