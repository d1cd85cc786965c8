//! Sequence diagrams of the steps. There are no messages, so every step is on one lane.

use super::action::Action;
use super::state::State;
use quorate_spec::{Actor, Diagram};

pub(super) fn actors(state: &State) -> Vec<Actor> {
    (0..state.nodes.len() as u8).map(|node| Actor::new(format!("n{node}"), "node", node)).collect()
}

/// The diagram of one step.
pub(super) fn picture(action: &Action) -> Diagram {
    let label = match action {
        Action::Promise(node, ballot) => format!("node {node} promises ballot {ballot}"),
        Action::Vote(node, vote) => format!("node {node} votes for {vote}"),
        Action::Execute(node, slot, entry) => format!("node {node} executes {entry} in slot {slot}"),
        Action::Enter(node, number) => format!("node {node} enters configuration {number}"),
        Action::Wipe(node) => format!("node {node} loses its disk"),
    };

    Diagram {
        actor: Some(format!("n{}", action.node())),
        kind: action.kind().to_string(),
        label,
        ..Diagram::default()
    }
}
