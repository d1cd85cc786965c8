//! Sequence diagrams of the steps. There are no messages, so every step is on one lane.

use quorate_spec::{Actor, Diagram};

use super::action::Action;
use super::kind;
use super::state::{Acceptor, State};

/// The diagram's lanes: the acceptors.
pub(super) fn actors() -> Vec<Actor> {
    State::acceptors().map(|acceptor| Actor::new(id(acceptor), "acceptor", acceptor.0)).collect()
}

/// The diagram of one step.
pub(super) fn picture(action: &Action) -> Diagram {
    let (acceptor, label) = match action {
        Action::IncreaseMaxBal { acceptor, ballot } => {
            (acceptor, format!("acceptor {} promises not to vote below ballot {}", acceptor.0, ballot.0))
        }
        Action::VoteFor { acceptor, ballot, value } => {
            (acceptor, format!("acceptor {} votes for {} at ballot {}", acceptor.0, value.0, ballot.0))
        }
    };
    Diagram { actor: Some(id(*acceptor)), kind: kind(action).to_string(), label, ..Diagram::default() }
}

fn id(acceptor: Acceptor) -> String {
    format!("a{}", acceptor.0)
}
