//! A model whose guards and effects come from a drawn table, and the events of its runs.

use quorate::prelude::*;
use std::collections::BTreeSet;

pub(super) const PHASES: u8 = 3;
pub(super) const KINDS: [&str; 4] = ["Join", "Leave", "Set", "Tick"];

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct State {
    pub(super) phase: u8,
    pub(super) waiting: BTreeSet<u8>,
}

#[derive(Clone, Copy, PartialEq, Debug, serde::Serialize)]
pub(super) struct Who {
    client: u8,
}

/// `name`, `target` and `state` are also fields of a span, of `tracing` and of the validator.
#[derive(Clone, Copy, PartialEq, Debug, serde::Serialize)]
pub(super) enum Action {
    Join { name: u8, target: u8 },
    Leave(Who),
    Set { state: u8 },
    Tick,
}

pub(super) const ACTIONS: [Action; 9] = [
    Action::Join { name: 0, target: 0 },
    Action::Join { name: 0, target: 1 },
    Action::Join { name: 1, target: 0 },
    Action::Join { name: 1, target: 1 },
    Action::Leave(Who { client: 0 }),
    Action::Leave(Who { client: 1 }),
    Action::Set { state: 0 },
    Action::Set { state: 1 },
    Action::Tick,
];

impl Action {
    /// Its kind and its fields.
    pub(super) fn parts(self) -> (&'static str, Vec<(&'static str, u8)>) {
        match self {
            Action::Join { name, target } => ("Join", vec![("name", name), ("target", target)]),
            Action::Leave(Who { client }) => ("Leave", vec![("client", client)]),
            Action::Set { state } => ("Set", vec![("state", state)]),
            Action::Tick => ("Tick", Vec::new()),
        }
    }
}

/// For each action and phase, the next phase if the action is allowed.
#[derive(Clone, Debug)]
pub(super) struct Table(pub(super) Vec<Vec<Option<u8>>>);

fn is_safe(state: &State) -> bool {
    state.phase < 2 || state.waiting.len() < 2
}

impl Table {
    /// The steps that are allowed, and keep the invariant.
    pub(super) fn safe_steps(&self, state: &State) -> Vec<(Action, State)> {
        self.next_steps(state).into_iter().filter(|(_, next)| is_safe(next)).collect()
    }
}

impl Model for Table {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        actions.extend(ACTIONS);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let row = ACTIONS.iter().position(|other| *other == action)?;
        let phase = self.0[row][usize::from(state.phase)]?;

        let mut waiting = state.waiting.clone();
        let is_allowed = match action {
            Action::Join { name, .. } => waiting.insert(name),
            Action::Leave(Who { client }) => waiting.remove(&client),
            Action::Set { .. } | Action::Tick => true,
        };
        is_allowed.then_some(State { phase, waiting })
    }
}

impl Spec for Table {
    fn kinds(&self) -> Vec<Kind> {
        KINDS.map(Kind).to_vec()
    }

    fn kind(&self, action: &Action) -> Kind {
        Kind(action.parts().0)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("safe", "at most one client waits in the last phase", |_, state| is_safe(state));
    }
}

/// What one line says, whatever its style.
#[derive(Clone, Debug)]
pub(super) struct Event {
    pub(super) file: usize,
    pub(super) action: Option<Action>,
    /// Whether the first field of the action is left out.
    pub(super) is_partial: bool,
    pub(super) state: Option<State>,
    /// The index of an earlier event whose message this one receives.
    pub(super) cause: Option<usize>,
}

impl Event {
    /// The fields of `action` that this event would show.
    pub(super) fn shown(&self, action: Action) -> (&'static str, Vec<(&'static str, u8)>) {
        let (kind, fields) = action.parts();
        (kind, fields.into_iter().skip(self.is_partial.into()).collect())
    }
}
