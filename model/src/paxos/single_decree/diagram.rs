//! Sequence diagrams of the steps, with one arrow per message. Proposers and acceptors are numbered from 0;
//! ballots have the same numbers as in the state.

use quorate_spec::{Actor, Diagram, DiagramMessage, words::named};

use super::Paxos;
use super::action::Action;
use super::state::{Acceptor, Ballot, Message, Proposer, State, Vote};

/// The diagram's lanes: the proposers, the acceptors, and one lane that stands for all learners.
pub(super) fn actors(model: &Paxos) -> Vec<Actor> {
    let proposers = (0..model.proposers).map(|number| Actor::new(format!("p{number}"), "proposer", number));
    let acceptors = (0..model.acceptors).map(|number| Actor::new(format!("a{number}"), "acceptor", number));
    let learner = Actor { id: "l".to_owned(), name: "learner".to_owned(), role: "learner".to_owned() };
    proposers.chain(acceptors).chain([learner]).collect()
}

/// The diagram of the step that `action` takes from `before` to `after`.
pub(super) fn picture(model: &Paxos, before: &State, action: &Action, after: &State) -> Diagram {
    let new = after.messages.difference(&before.messages);
    let sends: Vec<DiagramMessage> = new.flat_map(|message| copies(message, after)).collect();
    let kind = super::kind(action).to_string();
    let what = sends.first().map_or("nothing new", |message| message.label.as_str()).to_owned();
    let received = |message: &Message, receiver: Acceptor| {
        copies(message, after).find(|copy| copy.to == acceptor_id(receiver))
    };

    let (actor, label, receives) = match *action {
        Action::Prepare { proposer, .. } => {
            (proposer_id(proposer), format!("proposer {} sends {what} to all acceptors", proposer.0), None)
        }
        Action::Promise { acceptor, ballot, proposer } => {
            let label = format!("acceptor {} answers {what}", acceptor.0);
            (acceptor_id(acceptor), label, received(&Message::Prepare { ballot, proposer }, acceptor))
        }
        Action::Propose { proposer, .. } => {
            let label = format!("proposer {} has a quorum of promises and sends {what}", proposer.0);
            (proposer_id(proposer), label, None)
        }
        Action::Accept { acceptor, proposer, vote } => {
            let old = model.learned(before);
            let new = model.learned(after);
            let mut label = format!("acceptor {} votes: {what}", acceptor.0);
            if new != old {
                label += &format!(
                    "; the learner now learns {}",
                    named("value", new.difference(&old).map(|value| value.0))
                );
            }
            (acceptor_id(acceptor), label, received(&Message::Propose { proposer, vote }, acceptor))
        }
        Action::Restart { acceptor } => {
            (acceptor_id(acceptor), format!("acceptor {} crashes and restarts", acceptor.0), None)
        }
    };

    let reads = match *action {
        Action::Propose { proposer, vote } => promises(before, proposer, vote.ballot),
        _ => Vec::new(),
    };
    let fault = matches!(action, Action::Restart { .. }).then(|| "restart".to_owned());
    Diagram { actor: Some(actor), kind, label, receives, reads, sends, fault, ..Diagram::default() }
}

/// The promises for `ballot` that were sent to `proposer`.
fn promises(state: &State, proposer: Proposer, ballot: Ballot) -> Vec<DiagramMessage> {
    let is_wanted = |message: &&Message| match message {
        Message::Promise { ballot: promised, proposer: to, .. } => *promised == ballot && *to == proposer,
        _ => false,
    };
    state.messages.iter().filter(is_wanted).flat_map(|message| copies(message, state)).collect()
}

/// The copies of a message, one for each receiver.
fn copies(message: &Message, state: &State) -> impl Iterator<Item = DiagramMessage> + use<> {
    let (kind, label, from, to) = match *message {
        Message::Prepare { ballot, proposer } => {
            ("Prepare", format!("Prepare {}", ballot.0), proposer_id(proposer), all_acceptors(state))
        }
        Message::Promise { acceptor, ballot, proposer, reported } => {
            let report =
                reported.map_or("no vote".to_owned(), |vote| format!("voted for {}", describe(vote)));
            let label = format!("Promise {} ({report})", ballot.0);
            ("Promise", label, acceptor_id(acceptor), vec![proposer_id(proposer)])
        }
        Message::Propose { proposer, vote } => {
            let label = format!("Propose {}", describe(vote));
            ("Propose", label, proposer_id(proposer), all_acceptors(state))
        }
        Message::Accept { acceptor, vote } => {
            let label = format!("Accept {}", describe(vote));
            ("Accept", label, acceptor_id(acceptor), vec!["l".to_owned()])
        }
    };

    to.into_iter().map(move |to| DiagramMessage {
        key: format!("{label} {from} {to}"),
        kind: kind.to_owned(),
        label: label.clone(),
        from: from.clone(),
        to,
    })
}

fn describe(vote: Vote) -> String {
    format!("value {} at ballot {}", vote.value.0, vote.ballot.0)
}

fn all_acceptors(state: &State) -> Vec<String> {
    state.acceptors().map(acceptor_id).collect()
}

fn proposer_id(proposer: Proposer) -> String {
    format!("p{}", proposer.0)
}

fn acceptor_id(acceptor: Acceptor) -> String {
    format!("a{}", acceptor.0)
}
