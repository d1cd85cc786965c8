//! Sequence diagrams of the steps, with one arrow per message, from proposers through acceptors to learners.

use quorate_spec::{Actor, Diagram, DiagramMessage};

use super::action::Action;
use super::state::{Agree, Proposal, State};

/// The diagram's lanes: proposers, acceptors, learners.
pub(super) fn actors(init: &State) -> Vec<Actor> {
    let lanes = |letter: char, role: &'static str, count: usize| {
        (0..count).map(move |number| Actor::new(format!("{letter}{number}"), role, number))
    };
    lanes('p', "proposer", init.drawn.len())
        .chain(lanes('a', "acceptor", init.acceptors.len()))
        .chain(lanes('l', "learner", init.learners.len()))
        .collect()
}

/// The diagram of the step that `action` takes from `before` to `after`.
pub(super) fn picture(before: &State, action: &Action, after: &State) -> Diagram {
    let mut diagram =
        Diagram { sends: sent(before, after), kind: super::kind(action).to_string(), ..Diagram::default() };
    match action {
        Action::Propose { proposer, number } => {
            diagram.actor = Some(format!("p{proposer}"));
            diagram.label = format!("proposer {proposer} draws {number} and sends it to all acceptors");
        }
        Action::Receive(proposal) => {
            let message = proposed(after, proposal);
            let own = after.acceptors[usize::from(proposal.acceptor)].own;
            let answer = match own {
                _ if !diagram.sends.is_empty() => "agrees".to_owned(),
                Some(own) => format!("stays silent, its own state is {own}"),
                None => "stays silent, it has no state of its own".to_owned(),
            };
            diagram.actor = Some(message.to.clone());
            diagram.label = format!("acceptor {} receives {} and {answer}", proposal.acceptor, message.label);
            diagram.receives = Some(message);
        }
        Action::Learn(agree) => {
            let message = agreed(agree);
            let learned = match after.learners[agree.learner as usize].learned {
                Some(value) => format!("has learned {value}"),
                None => "has learned nothing".to_owned(),
            };
            diagram.actor = Some(message.to.clone());
            diagram.label = format!("learner {} receives {} and {learned}", agree.learner, message.label);
            diagram.receives = Some(message);
        }
        Action::Crash { acceptor } => {
            diagram.actor = Some(format!("a{acceptor}"));
            diagram.label = format!("acceptor {acceptor} crashes permanently");
            diagram.fault = Some("crash".to_owned());
        }
    }
    diagram
}

fn sent(before: &State, after: &State) -> Vec<DiagramMessage> {
    let proposals = after.proposals.difference(&before.proposals).map(|proposal| proposed(after, proposal));
    let agrees = after.agrees.difference(&before.agrees).map(agreed);
    proposals.chain(agrees).collect()
}

/// The arrow of a proposal, from its proposer to an acceptor.
fn proposed(after: &State, proposal: &Proposal) -> DiagramMessage {
    let Proposal { proposer, acceptor } = proposal;
    let number = after.drawn[*proposer as usize].expect("a proposal's sender must have picked a number");
    DiagramMessage {
        key: format!("propose-{proposer}-{acceptor}"),
        kind: "Propose".to_owned(),
        label: format!("Propose {number}"),
        from: format!("p{proposer}"),
        to: format!("a{acceptor}"),
    }
}

/// The arrow of an `Agree` message, from its acceptor to a learner.
fn agreed(agree: &Agree) -> DiagramMessage {
    let Agree { acceptor, learner, number } = agree;
    DiagramMessage {
        key: format!("agree-{acceptor}-{learner}-{number}"),
        kind: "Agree".to_owned(),
        label: format!("Agree {number}"),
        from: format!("a{acceptor}"),
        to: format!("l{learner}"),
    }
}
