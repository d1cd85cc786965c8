//! Membership change by stop entries: a sequence of Paxos instances that together choose one log.
//!
//! # The algorithm
//!
//! Each *configuration* has its own voters, and its own instance of Paxos. A *stop entry* names the next configuration, which decides
//! the slots after that entry. The old instance may choose entries for those slots too, but no node executes them.
//!
//! A node enters a configuration only after it has executed the stop entry, and begins there without a promise or a vote. So a stop
//! entry may name a disk that has never voted, which is how a lost disk is replaced. No other disk of that node votes.
//!
//! A node that forwards its entries to the leader numbers them with a [`Stamp`], and an entry that is not its proposer's next one is
//! skipped. A new leader may find a stop entry without the command before it. That stop entry takes effect only when both are repeated.
//!
//! Source: Lamport, Malkhi & Zhou, *Reconfiguring a State Machine* (2010).
//!
//! # The model
//!
//! Each instance is Lamport's [`Voting`](super::voting), over slots. The state keeps all promises and votes for ever, also those of a
//! lost disk, because messages may still report them. A restart changes nothing here, and installing a snapshot is executing its entries.
//!
//! The model omits the choice of new voters, which affects only availability.
//!
//! | property | statement |
//! |---|---|
//! | RC-S1 | no two nodes execute different entries in one slot |
//! | RC-S2 | an executed entry was chosen by the configuration that decides its slot |
//! | RC-S3 | a stop entry takes effect only in the configuration for which it was proposed |
//! | RC-S4 | a node drops its old promise and votes when it enters a configuration |
//! | RC-S5 | a stop entry for the present configuration is skipped if, and only if, it is not its proposer's next entry |
//! | RC-R1 to RC-R5 | a later configuration makes progress, and each [`Witness`] is reached |

mod action;
mod configuration;
mod diagram;
mod entry;
pub mod planted;
mod property;
pub mod scopes;
mod state;
mod step;

pub use action::Action;
pub use configuration::{Configuration, Voter};
pub use entry::{Entry, Stamp};
pub use property::Witness;
pub use state::{Acceptor, Node, State, Vote};

use planted::Defect;
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use stateright::{Model, Property};

/// The model, with its bounds.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Reconfiguration {
    start: State,
    /// The votes that a search tries, each in one configuration.
    proposals: Vec<(usize, Vote)>,
    /// The node that a search lets lose its first disk.
    wiped: Option<usize>,
    witness: Option<Witness>,
    defect: Option<Defect>,
}

impl Reconfiguration {
    /// The specification of a cluster from this state on, which must reach the witness.
    pub fn starting_at(start: State, witness: Option<Witness>) -> Reconfiguration {
        Reconfiguration { start, proposals: Vec::new(), wiped: None, witness, defect: None }
    }

    fn has(&self, defect: Defect) -> bool {
        self.defect == Some(defect)
    }
}

impl Model for Reconfiguration {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![self.start.clone()]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        step::possible(self, state, actions);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        step::apply(self, state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for Reconfiguration {
    fn kinds(&self) -> Vec<Kind> {
        ["Promise", "Vote", "Execute", "Enter", "Wipe"].map(Kind).into()
    }

    fn kind(&self, action: &Action) -> Kind {
        action.kind()
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(self, claims);
    }

    fn is_guarded(&self) -> bool {
        true
    }

    /// The bounds in words: the nodes, the proposals that a search tries, and the disk that may be lost.
    fn bounds(&self) -> String {
        let mut bounds = format!("{} nodes", self.start.nodes.len());
        for (number, vote) in &self.proposals {
            bounds += &format!("; {vote} in configuration {number}");
        }
        if let Some(node) = self.wiped {
            bounds += &format!("; node {node} may lose its disk");
        }
        bounds
    }

    fn actors(&self, state: &State) -> Vec<Actor> {
        diagram::actors(state)
    }

    fn picture(&self, _: &State, action: &Action, _: &State) -> Diagram {
        diagram::picture(action)
    }
}
