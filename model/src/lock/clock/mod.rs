//! Session timeouts: when the leader may expire a session.
//!
//! # The algorithm
//!
//! A session expires through a log entry, which the leader proposes. The leader counts the ticks of its own
//! clock since the session's last heartbeat, and proposes the expiry after the timeout plus one tick. The
//! model has one session and up to two leader terms; all times are small integers.
//!
//! | what happens | action |
//! |---|---|
//! | the session opens or writes; a leader begins its term; a proposed expiry is appended to the log | `Order` |
//! | a server applies the next entry, each at its own pace | `Apply` |
//! | a leader's clock ticks; the leader receives a heartbeat | `Tick`, `Hear` |
//! | the leader has had no heartbeat for too long | `Propose` |
//!
//! Sources: ZooKeeper's programmer's guide, *ZooKeeper Sessions*; `SessionTrackerImpl` of ZooKeeper 3.8; etcd#9888.
//!
//! # What the model shows
//!
//! * **A new leader has received no heartbeats yet.** If it kept its predecessor's deadlines, it would expire
//!   live sessions. So it restarts every timeout.
//! * **A deposed leader does not know that it is deposed.** Its proposal names its term, and has no effect in
//!   a later term.
//! * **While an expiry is proposed but not yet applied, the leader must not acknowledge heartbeats.**
//!
//! # What refines it
//!
//! The server refines [`timers`], which extends this model to many sessions.
//!
//! # Properties
//!
//! | property | function | source |
//! |---|---|---|
//! | LK-S10 no premature expiry | [`property::no_premature_expiry`] | ZooKeeper's programmer's guide |
//! | LK-L2 timely expiry | [`property::in_time`] | consul#1172 |
//! | LK-R7, LK-R8 | [`property`] | |
//!
//! [`super::liveness::dead_session`] checks LK-L2 in endless runs.

pub mod action;
mod diagram;
mod mismatch;
pub mod planted;
pub mod property;
pub mod scopes;
pub mod state;
mod step;
pub mod timers;

use action::Action;
use planted::Defect;
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use state::{Entry, Server, State, Watch};
use stateright::{Model, Property};

/// One session, with the bounds of a search. [`Sessions::apply`] ignores all bounds except the timeout.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Sessions {
    /// How many servers there are.
    pub servers: u8,
    /// The session's timeout, in ticks.
    pub timeout: u8,
    /// How often each clock may tick between two heartbeats.
    pub ticks: u8,
    /// The maximum number of leader terms.
    pub terms: u8,
    /// How often the session may write.
    pub writes: u8,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Sessions {
    /// Two servers, two leader terms, a timeout of two ticks, and one write.
    pub fn new() -> Self {
        Sessions { servers: 2, timeout: 2, ticks: 5, terms: 2, writes: 1, planted: None }
    }
}

impl Default for Sessions {
    fn default() -> Self {
        Sessions::new()
    }
}

impl Model for Sessions {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State { servers: vec![Watch::default(); self.servers.into()], ..State::default() }]
    }

    /// Lists the actions within the search's bounds on writes, terms and ticks. `apply` refuses those that
    /// are not enabled.
    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        let end = state.log.len() as u8;
        actions.push(Action::Order(Entry::Open));
        if state.writes(end) < self.writes {
            actions.push(Action::Order(Entry::Write));
        }

        for server in (0..self.servers).map(Server) {
            if state.terms(end).count() < usize::from(self.terms) {
                actions.push(Action::Order(Entry::Lead(server)));
            }
            if state.servers[usize::from(server.0)].quiet < self.ticks {
                actions.push(Action::Tick(server));
            }
            actions.extend([Action::Apply(server), Action::Hear(server), Action::Propose(server)]);
        }
        actions.extend(state.proposed.iter().copied().map(Action::Order));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.apply(state, action).filter(|next| next != state)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for Sessions {
    fn is_guarded(&self) -> bool {
        true
    }

    fn kinds(&self) -> Vec<Kind> {
        ["Order", "Apply", "Tick", "Hear", "Propose"].map(Kind).to_vec()
    }

    fn kind(&self, action: &Action) -> Kind {
        kind(action)
    }

    fn refusal(&self, state: &State, action: &Action) -> Option<String> {
        mismatch::refusal(self, state, action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(claims);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors(self)
    }

    fn picture(&self, _: &State, action: &Action, _: &State) -> Diagram {
        diagram::picture(action)
    }
}

/// The name by which reports and diagrams group this action.
fn kind(action: &Action) -> Kind {
    Kind(match action {
        Action::Order(_) => "Order",
        Action::Apply(_) => "Apply",
        Action::Tick(_) => "Tick",
        Action::Hear(_) => "Hear",
        Action::Propose(_) => "Propose",
    })
}
