//! Lamport's `Voting`: why Paxos is safe, without a single message.
//!
//! # The algorithm
//!
//! Acceptors vote in numbered ballots; a value is chosen when a quorum votes for it at one ballot. An acceptor may
//! promise at any time not to vote below a ballot (`IncreaseMaxBal`). It votes for `v` at ballot `b` (`VoteFor`) only
//! if no acceptor voted for another value at `b`, and some quorum *shows that `v` is safe at `b`*: its members no
//! longer vote below `b`, and at the last ballot below `b` at which any of them voted, one voted for `v`. In practice
//! an acceptor learns this from messages: see [`super::single_decree`].
//!
//! Source: Lamport, the TLA+ modules `Voting` and `Consensus` (github.com/tlaplus/Examples, `specifications/Paxos`).
//!
//! # The model
//!
//! There are three acceptors, any two of which are a quorum; three ballots; two values. An acceptor has at most one
//! vote at each ballot. In `Voting` this is part of the invariant, through `OneValuePerBallot`; here the type ensures
//! it.
//!
//! # Properties
//!
//! There are so few type-correct states, [`state::State::COUNT`] of them, that *all* can be visited, reachable or not.
//! So the check can show that the invariant [`property::inductive_invariant`] is inductive: it holds initially, and
//! every step from any state that satisfies it leads to one that satisfies it. Every implementation of `Voting`
//! therefore has agreement, in runs of any length.
//!
//! | property | function | source |
//! |---|---|---|
//! | PX-S1 agreement | [`property::agreement`] | `Consensus`, `Inv` |
//! | PX-S4 stability | [`property::stability`] | `Consensus`, `Next` |
//! | PX-S6 one value per ballot | [`property::one_value_per_ballot`] | `Voting`, `OneValuePerBallot` |
//! | PX-S7 monotonic promises | [`property::promise_monotone`] | `Voting`, `IncreaseMaxBal` |
//! | PX-S8 promises are kept | [`property::promise_respected`] | `Voting`, `VoteFor` |
//! | PX-S10 `SafeAt` | [`property::votes_safe`], [`property::inductive_invariant`] | `Voting`, `VotesSafe`, `Inv` |
//! | PX-R1 a value is chosen | [`property::a_value_is_chosen`] | |
//! | PX-R2 a value is adopted | [`property::a_value_is_adopted`] | |

pub mod action;
mod diagram;
pub mod planted;
pub mod property;
pub mod state;
mod step;
mod symmetry;

use action::Action;
use quorate_spec::{Actor, Claims, Diagram, Kind, Spec};
use state::State;
use stateright::{Model, Property};

/// `Voting`, with 3 acceptors, 3 ballots and 2 values.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub struct Voting;

impl Model for Voting {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        step::possible(actions);
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        step::apply(state, action)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        crate::second_opinion::properties(self)
    }
}

impl Spec for Voting {
    fn kinds(&self) -> Vec<Kind> {
        vec![Kind("IncreaseMaxBal"), Kind("VoteFor")]
    }

    fn kind(&self, action: &Action) -> Kind {
        kind(action)
    }

    fn claims(&self, claims: &mut Claims<Self>) {
        property::claims(claims);
    }

    fn actors(&self, _: &State) -> Vec<Actor> {
        diagram::actors()
    }

    fn picture(&self, _: &State, action: &Action, _: &State) -> Diagram {
        diagram::picture(action)
    }
}

fn kind(action: &Action) -> Kind {
    match action {
        Action::IncreaseMaxBal { .. } => Kind("IncreaseMaxBal"),
        Action::VoteFor { .. } => Kind("VoteFor"),
    }
}
