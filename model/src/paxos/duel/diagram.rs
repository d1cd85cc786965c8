//! Sequence diagrams: those of single-decree Paxos, with notes on retries and on normalisation.

use super::state::{PAXOS, State};
use super::{Duel, action::Action, step::phase};
use crate::paxos::arrow::arrow;
use quorate_spec::{Diagram, Spec};

/// The part of a promise's label that would mislead, since this model reports no votes.
const NO_VOTE: &str = " (no vote)";

/// The diagram of one step. That of a Paxos phase is adapted from the single-decree model.
pub(super) fn picture(model: &Duel, before: &State, action: Action) -> Diagram {
    let mut diagram = Diagram { kind: action.kind().to_string(), ..Diagram::default() };
    let Some(after) = model.apply(before, action) else { return diagram };
    if let Some(phase) = phase(before, action) {
        diagram = PAXOS.picture(&before.paxos, &phase, &after.paxos);
    }

    diagram.label = diagram.label.replace(NO_VOTE, "");

    // Rebuild the arrows with keys that omit the ballot, because ballots are renumbered between steps.
    for sent in diagram.sends.iter_mut().chain(&mut diagram.reads).chain(&mut diagram.receives) {
        *sent = arrow(&sent.kind, sent.label.replace(NO_VOTE, ""), &sent.from, &sent.to);
    }

    match action {
        Action::Prepare { proposer } if before.ballot(proposer).is_some() => {
            diagram.label = diagram.label.replacen(" sends ", " is rejected, and sends ", 1);
        }
        Action::Stabilise { leader } => {
            diagram.actor = Some(format!("p{}", leader.0));
            diagram.label = format!("proposer {} becomes the stable leader", leader.0);
        }
        Action::Crash { acceptor } => {
            diagram.actor = Some(format!("a{}", acceptor.0));
            diagram.label = format!("acceptor {} crashes and stays down", acceptor.0);
            diagram.fault = Some("crash".to_owned());
        }
        _ => {}
    }

    // Tell the reader which ballots change their numbers before the next step.
    let old = after.ballots();
    let new = after.normalised().ballots();
    let changed = old.iter().zip(new.iter()).filter(|(old, new)| old != new);
    let changed: Vec<String> = changed.map(|(old, new)| format!("{} as {}", old.0, new.0)).collect();
    if !changed.is_empty() {
        diagram.label = format!("{}; ballots are renumbered: {}", diagram.label, changed.join(", "));
    }
    diagram
}
