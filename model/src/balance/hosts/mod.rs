//! An agent on an application host, with one instance and one session, and three servers of which one may fail.
//!
//! The agent calls one server at each tick, and moves to the next if that is down. The leader reports the host as failed after
//! [`TIMEOUT`] ticks of silence, which hides the instance and ends the session. The agent learns its *stamp* from a heartbeat, and sends
//! a changed result under that stamp. Such an inventory may be delayed for any time. Each entry about the host changes the stamp, and so
//! voids the inventories in flight.
//!
//! The log is taken as given, and a removed server is one that is down. A server's own agent is the case in which `Stop` is the failure of
//! that server.
//!
//! | id | property |
//! |---|---|
//! | RB-S50 | while its agent runs, a healthy instance passes and its session lasts |
//! | RB-S51 | an instance passes again only after a new result |
//! | RB-S52 | a heartbeat, or a result that changes nothing, writes no entry |

mod diagram;
pub mod scopes;
mod step;

use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use serde::Serialize;
use stateright::{Model, Property};
use std::collections::BTreeSet;

const SERVERS: u8 = 3;

/// The ticks of silence after which a host has failed. They suffice for an agent to get past one server.
pub const TIMEOUT: u8 = 2;

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Defect {
    Sticky,
    AnyStamp,
    OldResult,
    LoggedHeartbeat,
}

/// The model.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Hosts {
    planted: Option<Defect>,
}

/// A result on its way to the log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize)]
pub struct Inventory {
    passes: bool,
    /// Whether its stamp is the catalog's.
    is_current: bool,
    /// Ghost: whether a running agent has vouched for its result since the instance was last hidden.
    is_new: bool,
}

/// The agent, the servers and the catalog.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct State {
    is_running: bool,
    /// The check's result, which is on the agent's disk.
    passes: bool,
    /// Whether that result is from this run of the agent.
    is_confirmed: bool,
    target: u8,
    down: Option<u8>,
    in_flight: BTreeSet<Inventory>,
    silence: u8,
    is_alive: bool,
    stored_passes: bool,
    has_session: bool,
    /// Ghost: whether the agent has ever stopped, or the check has ever failed.
    was_unhealthy: bool,
}

/// A step.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize)]
#[non_exhaustive]
pub enum Action {
    /// The agent calls its server, and the leader's clock advances.
    Tick,
    /// The check gets a result: whether it passes.
    Report(bool),
    /// An inventory reaches the log.
    Order(Inventory),
    /// This server fails or is removed, and a new leader may restart the host's timer.
    Fail(u8, bool),
    /// The agent dies.
    Stop,
    /// It starts from its disk.
    Start,
}

impl State {
    /// This state with the result that an implementation has on its agent's disk, and with what its catalog shows.
    #[doc(hidden)]
    #[must_use]
    pub fn observed(&self, passes: bool, is_alive: bool, stored_passes: bool, has_session: bool) -> State {
        State { passes, is_alive, stored_passes, has_session, ..self.clone() }
    }

    /// The step in which an inventory with this result takes effect. It is enabled only if one is in flight under the current stamp.
    #[doc(hidden)]
    pub fn ordering(&self, passes: bool) -> Action {
        let old = Inventory { passes, is_current: true, is_new: false };
        Action::Order(Inventory { is_new: !self.in_flight.contains(&old), ..old })
    }

    fn is_visible(&self) -> bool {
        self.is_alive && self.stored_passes
    }
}

impl Model for Hosts {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State {
            is_running: true,
            passes: true,
            is_confirmed: true,
            is_alive: true,
            stored_passes: true,
            has_session: true,
            ..State::default()
        }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        actions.push(Action::Tick);
        actions.extend(state.in_flight.iter().copied().map(Action::Order));

        if state.is_running {
            actions.extend([Action::Report(true), Action::Report(false), Action::Stop]);
        } else {
            actions.push(Action::Start);
        }
        if state.down.is_none() {
            actions.extend(
                (0..SERVERS).flat_map(|server| [Action::Fail(server, false), Action::Fail(server, true)]),
            );
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        next.take(action, self.planted);
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for Hosts {
    fn kinds(&self) -> Vec<Kind> {
        ["Tick", "Report", "Order", "Fail", "Stop", "Start"].map(Kind).to_vec()
    }

    fn kind(&self, action: &Action) -> Kind {
        Kind(match action {
            Action::Tick => "Tick",
            Action::Report(_) => "Report",
            Action::Order(_) => "Order",
            Action::Fail(..) => "Fail",
            Action::Stop => "Stop",
            Action::Start => "Start",
        })
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors()
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(before, *action, after, self.kind(action))
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        claims
            .always(
                "RB-S50",
                "while its agent runs, a healthy instance passes and its session lasts",
                |_, state| {
                    require(state.is_visible() && state.has_session, "the host of a running agent has failed")
                },
            )
            .when(|_, state| !state.was_unhealthy);
        claims
            .always_step("RB-S51", "an instance passes again only after a new result", |_, _, action, _| {
                require(
                    matches!(action, Action::Order(Inventory { is_new: true, .. })),
                    "an old result brings it back",
                )
            })
            .when_step(|_, before, _, after| !before.is_visible() && after.is_visible());
        claims
            .always("RB-S52", "a heartbeat, or a result that changes nothing, writes no entry", |_, state| {
                require(state.in_flight.is_empty(), "nothing has changed, but an inventory is sent")
            })
            .when(|_, state| !state.was_unhealthy);
    }
}

fn require(holds: bool, otherwise: &str) -> Result<(), String> {
    if holds { Ok(()) } else { Err(otherwise.to_owned()) }
}
