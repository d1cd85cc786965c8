//! LK-L2: the session of a dead client expires, and every server learns of it.
//!
//! The steps are those of [`Sessions`], without its limit on ticks. A count of ticks stops growing one tick after the
//! timeout, which is the largest value that any step tests. The client sends heartbeats until it dies, and one write
//! may reach the log even later. Another session sends heartbeats forever.
//!
//! The claim assumes that clocks tick, that servers propose and apply entries, and that proposals reach the log. It
//! also assumes finitely many failovers, here two: each restarts the timeout, so an endless series of them keeps a
//! dead session alive (etcd#9888).
//!
//! This model has no nodes. LK-S6 of [`crate::lock::tree`] says that they go in the same entry as their session.

use crate::lock::clock::{
    self, Sessions,
    state::{Entry, Server},
};
use clock::action::Action::{Apply, Hear, Order, Propose, Tick};
use quorate_spec::words::named;
use quorate_spec::{Actor, Claims, Diagram, Fairness, Kind, Spec, Violation};
use serde::{Deserialize, Serialize};
use stateright::Model;

/// A planted livelock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum Defect {
    /// L15: a heartbeat of any session restarts the timeouts of all sessions.
    RenewsAll,
}

/// One session whose client may die, on two servers.
#[derive(Clone, Debug)]
pub struct DeadSession {
    clock: Sessions,
    planted: Option<Defect>,
}

/// The whole state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    clock: clock::state::State,
    is_dead: bool,
}

/// One step.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Action {
    /// A step of [`Sessions`].
    Clock(clock::action::Action),
    /// The client dies.
    Die,
    /// A heartbeat of another session reaches a leader.
    HearOther(Server),
}

impl DeadSession {
    /// The model with this planted defect, if any.
    pub fn new(planted: Option<Defect>) -> Self {
        DeadSession { clock: Sessions { terms: 3, ticks: u8::MAX, ..Sessions::new() }, planted }
    }

    /// Takes a step of [`Sessions`], and caps its counters so that the state space stays finite.
    fn step(&self, state: &State, action: clock::action::Action) -> Option<State> {
        let mut clock = self.clock.apply(&state.clock, action)?;
        // Only the safety claims read `silence` and `ended_after`.
        clock.ended_after = None;
        for watch in &mut clock.servers {
            watch.quiet = watch.quiet.min(self.clock.timeout + 1);
            watch.silence = 0;
        }

        let next = State { clock, is_dead: state.is_dead };
        (next != *state).then_some(next)
    }
}

impl Model for DeadSession {
    type State = State;
    type Action = Action;

    /// The session is open, server 0 leads, and all servers know both.
    fn init_states(&self) -> Vec<State> {
        let mut clock = self.clock.init_states().remove(0);
        clock.log = vec![Entry::Open, Entry::Lead(Server(0))];
        for watch in &mut clock.servers {
            watch.applied = clock.log.len() as u8;
        }
        vec![State { clock, is_dead: false }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let mut steps = Vec::new();
        self.clock.actions(&state.clock, &mut steps);
        actions.push(Action::Die);
        actions.extend(steps.into_iter().map(Action::Clock));
        actions.extend((0..self.clock.servers).map(Server).map(Action::HearOther));
    }

    /// A dead client sends no heartbeats. The heartbeat of another session changes nothing, unless the defect
    /// counts it for this one.
    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        match action {
            Action::Clock(Hear(_)) | Action::Die if state.is_dead => None,
            Action::Clock(action) => self.step(state, action),
            Action::Die => Some(State { is_dead: true, ..state.clone() }),
            Action::HearOther(server) if self.planted == Some(Defect::RenewsAll) => {
                self.step(state, Hear(server))
            }
            Action::HearOther(server) => state.clock.leads(server).then(|| state.clone()),
        }
    }
}

impl Spec for DeadSession {
    fn kinds(&self) -> Vec<Kind> {
        ["Write", "Failover", "Commit", "Apply", "Tick", "Hear", "Propose", "Die"].map(Kind).to_vec()
    }

    /// Splits the appends to the log into three kinds, because fairness applies only to the commit of an
    /// expiry.
    fn kind(&self, action: &Action) -> Kind {
        match action {
            Action::Clock(Order(Entry::Open | Entry::Write)) => Kind("Write"),
            Action::Clock(Order(Entry::Lead(_))) => Kind("Failover"),
            Action::Clock(Order(Entry::Expire { .. })) => Kind("Commit"),
            Action::Clock(action) => self.clock.kind(action),
            Action::Die => Kind("Die"),
            Action::HearOther(_) => Kind("Hear"),
        }
    }

    fn is_fault(&self, action: &Action) -> bool {
        matches!(action, Action::Die | Action::Clock(Order(Entry::Lead(_))))
    }

    fn fairness(&self) -> Vec<Fairness> {
        let mut fairness =
            ["Tick", "Propose", "Apply"].map(|kind| Fairness::weak(kind).per("server")).to_vec();
        fairness.push(Fairness::weak("Commit"));
        fairness
    }

    fn owner(&self, action: &Action) -> Option<u64> {
        let Action::Clock(Tick(server) | Propose(server) | Apply(server)) = action else { return None };
        Some(server.0.into())
    }

    /// Adds the claims, each with its id and its statement.
    fn claims(&self, claims: &mut Claims<Self>) {
        claims
            .leads_to(
                "LK-L2-fair",
                "eventual expiry: the session of a dead client ends at every server",
                |_, state| state.is_dead,
                |_, state| state.clock.servers.iter().all(|watch| !state.clock.is_open(watch.applied)),
            )
            .because(why_open);
    }

    fn actors(&self, init: &State) -> Vec<Actor> {
        let mut actors = self.clock.actors(&init.clock);
        actors.push(Actor::new("c0", "client", 0));
        actors
    }

    /// The diagram of one step.
    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        let diagram = match action {
            Action::Clock(action) => self.clock.picture(&before.clock, action, &after.clock),
            Action::Die => Diagram {
                actor: Some("c0".to_owned()),
                label: "dies".to_owned(),
                fault: Some("crash".to_owned()),
                ..Diagram::default()
            },
            Action::HearOther(server) => Diagram {
                label: "receives a heartbeat of another session".to_owned(),
                ..self.clock.picture(&before.clock, &Hear(*server), &after.clock)
            },
        };
        Diagram { kind: self.kind(action).to_string(), ..diagram }
    }
}

/// Explains a violation of LK-L2-fair (the session of a dead client ends at every server).
fn why_open(run: &Violation<DeadSession>) -> Option<String> {
    let state = run.last;
    let open = (0..)
        .zip(&state.clock.servers)
        .filter(|(_, watch)| state.clock.is_open(watch.applied))
        .map(|(server, _)| server);
    Some(format!(
        "the client died {}, but its session stays open at {}",
        run.when(|past| past.is_dead),
        named("server", open)
    ))
}
