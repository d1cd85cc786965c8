//! A model of a drawn machine, learned from that machine: it allows the pairs of consecutive actions that a search has seen.
//!
//! So the drawn machine is correct by construction, and a changed table is a defect if it shows another pair.

use super::subject::Tabled;
use quorate::prelude::*;
use serde::Serialize;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
pub(super) enum Action {
    Publish(u16, u8),
    Write(u16, u8),
    Send { to: u16, message: u8 },
    Receive { at: u16, message: u8 },
    Fire(u16, u8),
    Repeat,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(super) struct State {
    last: Option<Action>,
    has_strayed: bool,
}

/// How the model objects to behaviour that it has not learned.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Style {
    /// It allows and records everything.
    Learning,
    Refusal,
    Invariant,
    StepClaim,
    /// Only `agrees` objects: to a phase that the node never had after the last action.
    Agrees,
}

impl Style {
    pub(super) fn property(self) -> &'static str {
        match self {
            Style::Invariant => "known",
            Style::Agrees => "agrees",
            Style::Learning | Style::Refusal | Style::StepClaim => "refines",
        }
    }
}

#[derive(Default, Debug)]
pub(super) struct Lessons {
    pub(super) pairs: BTreeSet<(Option<Action>, Action)>,
    phases: BTreeSet<(Option<Action>, NodeId, u8)>,
}

/// With `INPUTS`, the mapping also sees deliveries, timers and the model's state.
#[derive(Clone)]
pub(super) struct Learned<const INPUTS: bool> {
    pub(super) style: Style,
    pub(super) lessons: Arc<Mutex<Lessons>>,
}

impl<const INPUTS: bool> Learned<INPUTS> {
    fn knows(&self, state: &State, action: Action) -> bool {
        self.lessons.lock().unwrap().pairs.contains(&(state.last, action))
    }

    fn fits(&self, at: NodeId, node: &Tabled, state: &State) -> bool {
        let phases = &mut self.lessons.lock().unwrap().phases;
        if self.style == Style::Learning {
            phases.insert((state.last, at, node.phase));
        }
        self.style != Style::Agrees || phases.contains(&(state.last, at, node.phase))
    }
}

impl<const INPUTS: bool> Model for Learned<INPUTS> {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let lessons = self.lessons.lock().unwrap();
        actions
            .extend(lessons.pairs.iter().filter(|(last, _)| *last == state.last).map(|(_, action)| action));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        if self.style == Style::Learning {
            self.lessons.lock().unwrap().pairs.insert((state.last, action));
        }
        let strays = self.style == Style::Invariant && !self.knows(state, action);
        Some(State { last: Some(action), has_strayed: state.has_strayed || strays })
    }
}

impl<const INPUTS: bool> Spec for Learned<INPUTS> {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("Act")]
    }

    fn kind(&self, _: &Action) -> Kind {
        Kind("Act")
    }

    fn is_guarded(&self) -> bool {
        self.style != Style::Refusal
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("known", "every pair of actions is known", |_, state| !state.has_strayed);
        claims.always_step("next", "the next action is known", |model, before, action, _| {
            model.style != Style::StepClaim || model.knows(before, *action)
        });
    }
}

impl Describes<Tabled> for Learned<false> {
    fn action(&self, at: NodeId, seen: &Observation<Tabled>) -> Option<Action> {
        match *seen {
            Observation::Published(notice) => Some(Action::Publish(at.0, notice)),
            Observation::Durable(write) => Some(Action::Write(at.0, write)),
            Observation::Sent { to, message } => Some(Action::Send { to: to.0, message }),
            _ => None,
        }
    }

    fn agrees(&self, at: NodeId, node: &Tabled, state: &State) -> bool {
        self.fits(at, node, state)
    }
}

/// It sees no send, so a needless message shows only at its delivery.
impl Describes<Tabled> for Learned<true> {
    fn map_observation(&self, at: NodeId, seen: &Observation<Tabled>, walk: &mut Walk<'_, Self>) {
        let Observation::Published(notice) = *seen else { return };
        let action = Action::Publish(at.0, notice);
        if walk.state().last == Some(action) {
            walk.take(Action::Repeat);
        }
        walk.take(action);
    }

    fn map_input(&self, at: NodeId, input: &Input<Tabled>, walk: &mut Walk<'_, Self>) {
        match *input {
            Input::Message { message, .. } => walk.take(Action::Receive { at: at.0, message }),
            Input::Timer(kind) => walk.take(Action::Fire(at.0, kind)),
            Input::Start | Input::Request { .. } => {}
        }
    }

    fn agrees(&self, at: NodeId, node: &Tabled, state: &State) -> bool {
        self.fits(at, node, state)
    }
}
