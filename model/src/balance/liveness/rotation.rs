//! RB-L2: smooth weighted round robin picks every eligible host again and again, even while snapshots keep changing.
//!
//! The schedule is that of [`Schedule`]. At any time, a new snapshot may change the weight or the health of one host.
//! The first request after that starts at a random position of the new cycle, as in the production picker. The initial
//! state chooses the host that the claim is about.
//!
//! The claim assumes that requests keep arriving. It models randomness as strong fairness: a snapshot that draws a
//! position again and again draws each one. Independent random numbers do that with probability 1.

use crate::balance::schedule::{self, Schedule, action::Action::Turn, state::Host};
use quorate_spec::{Actor, Claims, Diagram, Fairness, Kind, Spec, Violation};
use serde::{Deserialize, Serialize};
use stateright::Model;

const HOSTS: usize = 3;
const HEAVIEST: i8 = 2;

/// A planted livelock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Defect {
    /// Each snapshot restarts the cycle at its first position, so frequent changes starve the later hosts.
    Restarted,
}

/// Three hosts with changing weights and health, and endless requests.
#[derive(Clone, Debug)]
pub struct Rotation {
    schedule: Schedule,
    planted: Option<Defect>,
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    /// The schedule of the current snapshot. Its `last` is `None` until the first pick.
    schedule: schedule::state::State,
    /// Whether a request waits for its random position.
    is_drawing: bool,
    /// The host that the claim is about.
    watched: u8,
}

/// One step.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Action {
    /// A request arrives. It gets the next host, unless it is the first request of its snapshot.
    Request,
    /// The first request of a snapshot draws a position of the cycle, and gets that host.
    Draw {
        /// The weight of each host in the snapshot; 0 for a host that is down.
        weights: [i8; HOSTS],
        /// The position, counted from 0.
        position: i8,
    },
    /// A new snapshot changes the host with this number.
    Publish(u8, Host),
}

impl Rotation {
    /// The model with this planted defect, if any.
    pub fn new(planted: Option<Defect>) -> Self {
        Rotation { schedule: Schedule::new(HOSTS, HEAVIEST), planted }
    }
}

impl State {
    fn weights(&self) -> [i8; HOSTS] {
        let weight = |host: Host| if host.is_up { host.weight } else { 0 };
        std::array::from_fn(|index| weight(self.schedule.hosts[index]))
    }
}

/// The schedule of a new snapshot, before its first pick.
fn snapshot(hosts: Vec<Host>) -> schedule::state::State {
    schedule::state::State { hosts, credits: vec![0; HOSTS], turns: vec![0; HOSTS], last: None }
}

impl Model for Rotation {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let schedule = snapshot(vec![Host { weight: 1, is_up: true }; HOSTS]);
        (0..HOSTS as u8)
            .map(|watched| State { schedule: schedule.clone(), is_drawing: false, watched })
            .collect()
    }

    /// Lists the draws of a request that waits for its position. If none waits, lists a new request and each
    /// change to one host.
    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let weights = state.weights();
        let cycle_length = weights.iter().sum();
        if state.is_drawing {
            let positions = if self.planted == Some(Defect::Restarted) { 1 } else { cycle_length };
            actions.extend((0..positions).map(|position| Action::Draw { weights, position }));
            return;
        }

        if cycle_length > 0 {
            actions.push(Action::Request);
        }
        for (index, host) in (0..).zip(&state.schedule.hosts) {
            actions.push(Action::Publish(index, Host { is_up: !host.is_up, ..*host }));
            let others = (0..=HEAVIEST).filter(|weight| *weight != host.weight);
            actions.extend(others.map(|weight| Action::Publish(index, Host { weight, ..*host })));
        }
    }

    /// The state after `action`. Each `Turn` of the schedule picks one host.
    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            // The first request of a snapshot must draw its position before it gets a host.
            Action::Request if state.schedule.last.is_none() => next.is_drawing = true,
            Action::Request => next.schedule = self.schedule.next_state(&state.schedule, Turn)?,
            Action::Draw { position, .. } => {
                next.is_drawing = false;
                // Run the schedule from the start of the cycle through the drawn position.
                for _ in 0..=position {
                    next.schedule = self.schedule.next_state(&next.schedule, Turn)?;
                }
            }
            Action::Publish(index, host) => {
                next.schedule.hosts[usize::from(index)] = host;
                // A new snapshot resets the credits.
                next.schedule = snapshot(next.schedule.hosts);
            }
        }
        Some(next)
    }
}

impl Spec for Rotation {
    fn kinds(&self) -> Vec<Kind> {
        ["Request", "Draw", "Publish"].map(Kind).to_vec()
    }

    fn kind(&self, action: &Action) -> Kind {
        Kind(match action {
            Action::Request => "Request",
            Action::Draw { .. } => "Draw",
            Action::Publish(..) => "Publish",
        })
    }

    fn fairness(&self) -> Vec<Fairness> {
        vec![Fairness::weak("Request"), Fairness::strong("Draw").per("snapshot and position")]
    }

    /// Identifies a draw by its snapshot and its position.
    fn owner(&self, action: &Action) -> Option<u64> {
        let Action::Draw { weights, position } = action else { return None };

        // Fairness is per draw, so each draw gets its own number: one byte for the position, and one for each
        // weight.
        let mut owner = *position as u64;
        for weight in weights {
            owner = (owner << 8) | *weight as u64;
        }
        Some(owner)
    }

    /// Adds the claims, each with its id and its statement.
    fn claims(&self, claims: &mut Claims<Self>) {
        claims
            .always_eventually(
                "RB-L2-fair",
                "no starvation: a host that stays healthy, with a positive weight, is picked again and again",
                |_, state| {
                    state.schedule.last == Some(state.watched)
                        || state.weights()[usize::from(state.watched)] == 0
                },
            )
            .because(why_starved);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        let lane = |name: &str| Actor { id: name.to_owned(), name: name.to_owned(), role: name.to_owned() };
        ["publisher", "picker"].map(lane).to_vec()
    }

    /// The diagram of one step.
    fn picture(&self, _: &State, action: &Action, after: &State) -> Diagram {
        let picks = match after.schedule.last {
            Some(host) => format!("picks host {host}"),
            None => "gets the first request of this snapshot".to_owned(),
        };
        let (actor, label) = match action {
            Action::Request => ("picker", picks),
            Action::Draw { position, .. } => {
                ("picker", format!("starts at position {position}, and {picks}"))
            }
            Action::Publish(index, Host { weight, is_up }) => (
                "publisher",
                format!("host {index} is {}, with weight {weight}", if *is_up { "up" } else { "down" }),
            ),
        };

        Diagram {
            actor: Some(actor.to_owned()),
            kind: self.kind(action).to_string(),
            label,
            ..Diagram::default()
        }
    }
}

/// Explains a violation of RB-L2-fair (a host that stays healthy, with a positive weight, is picked again and
/// again).
fn why_starved(run: &Violation<Rotation>) -> Option<String> {
    let state = run.last;
    Some(format!(
        "host {} stays up with weight {}, but every request goes to another host",
        state.watched,
        state.weights()[usize::from(state.watched)]
    ))
}
