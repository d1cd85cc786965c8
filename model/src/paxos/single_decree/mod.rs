//! Single-decree Paxos, as described by Lamport.
//!
//! # The algorithm
//!
//! A proposer starts a ballot by sending all acceptors a prepare message (1a, [`action::Action::Prepare`]). An acceptor
//! that has promised no higher ballot promises to ignore lower ones, and reports its last vote (1b, `Promise`). With
//! promises from a quorum the proposer proposes one value (2a, `Propose`): any value if the quorum reports no vote,
//! otherwise the value reported at the highest ballot. An acceptor that has not promised a higher ballot votes for it
//! (2b, `Accept`). A value is chosen when a quorum has voted for it at one ballot.
//!
//! This is what the two safe readings in [`super::naive`] lack: an acceptor may vote again at a higher ballot, because
//! the proposer of that ballot has first found out which value may have been chosen below it. The invariant of
//! [`super::voting`] shows why this suffices. `Voting` reads the state of other acceptors directly; here, messages
//! carry it.
//!
//! Sources: Lamport, *Paxos Made Simple* §2; the TLA+ module `Paxos` (github.com/tlaplus/Examples,
//! `specifications/Paxos`).
//!
//! # The model
//!
//! There are three acceptors, any two of which are a quorum; two values; two or three ballots. As in the TLA+ module,
//! the messages ever sent are one set that only grows. So a message may be received late, in any order, repeatedly, or
//! never, and the network needs no steps for loss, duplication and reordering. Repeating a vote changes nothing, and is
//! not a step. The number of states then equals that of the TLA+ module: 3,921 with two ballots, 185,369 with three; or
//! 443 and 17,153 if acceptors and values are interchangeable ([`Paxos::canonical`]).
//!
//! The model adds two things that Lamport leaves out. Every ballot belongs to one of two proposers in turn, which adds
//! no states and makes PX-S5 a claim. And an acceptor may restart, within a budget. All of its state is durable, so a
//! restart has no effect unless a defect is planted. Learners have no state: [`Paxos::learned`] gives the values that
//! a learner could learn.
//!
//! # Properties
//!
//! | property | function | source |
//! |---|---|---|
//! | PX-S1 agreement | [`property::agreement`] | *Paxos Made Simple* §2.1 |
//! | PX-S2 validity | [`property::validity`] | *Paxos Made Simple* §2.1 |
//! | PX-S3 integrity | [`property::integrity`] | *Paxos Made Simple* §2.3 |
//! | PX-S4 stability | [`property::stability`] | *Paxos Made Simple* §2.1 |
//! | PX-S5 unique ballots | [`property::ballot_unique`] | *Paxos Made Simple* §2.2 |
//! | PX-S6 one value per ballot | [`property::one_value_per_ballot`] | `Voting`, `OneValuePerBallot` |
//! | PX-S7 monotonic promises | [`property::promise_monotone`] | *Paxos Made Simple* §2.2 |
//! | PX-S8 promises are kept | [`property::promise_respected`] | *Paxos Made Simple* §2.2 (P1a) |
//! | PX-S9 monotonic votes, reported as cast | [`property::vote_honest`] | *Paxos Made Simple* §2.2 |
//! | PX-S10 `SafeAt` | [`property::safe_at`] | `Voting`, `SafeAt` |
//! | PX-S11 quorums intersect | [`property::quorums_intersect`] | arithmetic |
//! | PX-S12 distinct quorums | [`property::quorum_distinct`] | *Paxos Made Simple* §2.2 |
//! | PX-R1 a value is chosen | [`property::a_value_is_chosen`] | |
//! | PX-R2 a value is adopted | [`property::a_value_is_adopted`] | |
//! | PX-R3 a proposal is refused | [`property::a_proposal_is_refused`] | |
//! | PX-R4 a restart between promise and vote | [`property::restart_before_vote`] | |
//!
//! # What the planted defects show
//!
//! * Bounds matter. With two ballots P03 does not break agreement; with three it does, in 17 steps. P15b
//!   needs four ballots and 20 steps to break agreement, but PX-S3 detects it with two ballots, in 10 steps.
//! * Some mutants are equivalent to the original. Neither half of P11 alone breaks agreement; one of them breaks
//!   nothing at all.
//! * Auxiliary invariants fail first. P03 violates PX-S9 after 7 steps and agreement after 17; P13 violates
//!   PX-S12 after 3 steps and agreement after 10.

pub mod action;
mod diagram;
mod learner;
pub mod planted;
pub mod property;
pub mod scopes;
pub mod state;
mod step;
mod symmetry;

use action::Action;
use planted::Defect;
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use state::{Ballot, Memory, Proposer, State, Value};
use stateright::{Model, Property};

/// Single-decree Paxos with its bounds.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Paxos {
    /// The number of acceptors.
    pub acceptors: u8,
    /// The number of acceptors in a quorum.
    pub quorum: u8,
    /// The number of proposers. They own the ballots round-robin.
    pub proposers: u8,
    /// The number of values that may be proposed.
    pub values: u8,
    /// The number of ballots that may be started.
    pub ballots: u8,
    /// The maximum number of acceptor restarts in one run.
    pub restarts: u8,
    /// The planted defect, if any.
    pub planted: Option<Defect>,
}

impl Paxos {
    /// Three acceptors, two proposers, two values, two ballots, no restart.
    pub fn new() -> Self {
        Paxos { acceptors: 3, quorum: 2, proposers: 2, values: 2, ballots: 2, restarts: 0, planted: None }
    }

    /// All values.
    pub fn values(&self) -> impl Iterator<Item = Value> + use<> {
        (1..=self.values).map(Value)
    }

    /// The proposers that may start `ballot`. There is exactly one, assigned round-robin, unless a planted
    /// defect makes proposers share ballots.
    pub fn owners(&self, ballot: Ballot) -> impl Iterator<Item = Proposer> + use<> {
        let shared = matches!(self.planted, Some(Defect::P11 | Defect::P11Ballots));
        let owner = ballot.0 % self.proposers;
        (0..self.proposers).filter(move |proposer| shared || *proposer == owner).map(Proposer)
    }
}

impl Default for Paxos {
    fn default() -> Self {
        Paxos::new()
    }
}

impl Model for Paxos {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let acceptors = vec![Memory::default(); self.acceptors as usize];
        vec![State { acceptors, messages: Default::default(), restarts: 0 }]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        self.possible(state, actions);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        self.apply(state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for Paxos {
    fn kinds(&self) -> Vec<Kind> {
        let mut kinds = ["Prepare", "Promise", "Propose", "Accept"].map(Kind).to_vec();
        if self.restarts > 0 {
            kinds.push(Kind("Restart"));
        }
        kinds
    }

    fn kind(&self, action: &Action) -> Kind {
        kind(action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(self, claims);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors(self)
    }

    fn picture(&self, before: &State, action: &Action, after: &State) -> Diagram {
        diagram::picture(self, before, action, after)
    }
}

/// The name by which reports and diagrams group this action.
fn kind(action: &Action) -> Kind {
    match action {
        Action::Prepare { .. } => Kind("Prepare"),
        Action::Promise { .. } => Kind("Promise"),
        Action::Propose { .. } => Kind("Propose"),
        Action::Accept { .. } => Kind("Accept"),
        Action::Restart { .. } => Kind("Restart"),
    }
}
