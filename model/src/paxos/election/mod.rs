//! Leader election, while links fail in one or both directions.
//!
//! # The algorithm
//!
//! A leader sends heartbeats. A follower that receives none for a period of its election timer has *lost contact*. It
//! then asks for pre-votes, which only replicas that have lost contact too will grant. With a quorum of them it
//! campaigns with a higher ballot, and with a quorum of promises it leads. A leader that no quorum answers for a period
//! steps down: the *quorum check*.
//!
//! Both mechanisms are needed. Without pre-votes, two replicas that reach each other only through a third depose each
//! other forever. Without the quorum check, a leader that can send but not receive suppresses every election.
//!
//! Sources: Ongaro, *Consensus: Bridging Theory and Practice* (2014), sections 6.2 and 9.6; Jensen, Howard and Mortier,
//! *Examining Raft's behaviour during partial network failures* (2021).
//!
//! # The model
//!
//! There are three replicas, so a replica and any peer are a quorum. Any of the six one-way links may fail at any time,
//! and stays down. A replica whose links have all failed is as good as crashed. There is no log.
//!
//! A message and its reply are one step; the reply is lost if its link is down. A replica that is rejected promises the
//! higher ballot itself. Ballots are stored as ranks, because only their order matters. A new ballot is above the
//! candidate's promise, and may take any place among the ballots that the candidate does not know.
//!
//! No election can finish without an assumption on timing. Here a period ends only when no message would change anything,
//! so timeouts are longer than delays. Before that holds, one timer may expire at any time.
//!
//! # Properties
//!
//! Fairness is weak for the messages. It is strong for each replica's timer, but only because the assumption on timing
//! disables a timer while messages are in flight; a real timer keeps running.
//!
//! | property | source | planted livelock |
//! |---|---|---|
//! | PX-L5-down a leader without a quorum steps down | Ongaro, section 6.2 | [`Defect::P39`] |
//! | PX-L5-fair a connected quorum elects a leader | Jensen, Howard and Mortier | [`Defect::P39`] |
//! | LK-L3 a stable quorum settles on one leader | Ongaro, section 9.6 | [`Defect::P41`] |
//!
//! LK-L3 is a property of the lock service, which takes its leader from Paxos.

mod action;
mod diagram;
mod planted;
mod property;
mod state;
mod step;

pub use action::Action;
pub use planted::Defect;
pub use state::State;

use quorate_spec::{Actor, Claims, Diagram, Fairness, Kind, Spec};
use stateright::Model;

/// Three replicas that elect a leader. The default has no defect.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub struct Election {
    planted: Option<Defect>,
}

impl Election {
    /// The model with a planted defect.
    pub fn with(defect: Defect) -> Election {
        Election { planted: Some(defect) }
    }
}

impl Model for Election {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::new()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.possible(state, actions);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let next = self.apply(state, action);
        (next != *state).then_some(next)
    }
}

impl Spec for Election {
    fn kinds(&self) -> Vec<Kind> {
        ["Campaign", "Prepare", "Heartbeat", "Timer", "EarlyTimeout", "LinkDown"].map(Kind).to_vec()
    }

    fn kind(&self, action: &Action) -> Kind {
        action.kind()
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(claims);
    }

    fn is_fault(&self, action: &Action) -> bool {
        matches!(action, Action::EarlyTimeout { .. } | Action::LinkDown { .. })
    }

    fn fairness(&self) -> Vec<Fairness> {
        vec![
            Fairness::weak("Campaign").or("Prepare").or("Heartbeat"),
            Fairness::strong("Timer").per("replica"),
        ]
    }

    fn owner(&self, action: &Action) -> Option<u64> {
        if let Action::Timer { replica } = action { Some((*replica).into()) } else { None }
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors()
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(before, *action, after)
    }
}
