//! Single-decree Paxos, and a model of its votes and proposals. Writes and messages name the model's actions.

use super::{NODES, peers};
use quorate::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// A round and its proposer.
type Ballot = (u8, u16);

/// A ballot and its value.
type Vote = (Ballot, u16);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Disk {
    promised: Ballot,
    vote: Option<Vote>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Write {
    Promise(Ballot),
    Vote(Vote),
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Message {
    Prepare(Ballot),
    Promise(Ballot, Option<Vote>),
    Accept(Vote),
    Accepted(Vote),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Node {
    id: NodeId,
    disk: Disk,
    is_preparing: bool,
    decided: Option<u16>,
}

impl Node {
    fn write(&mut self, write: Write, effects: &mut Effects<Self>) {
        let before = self.disk;
        Node::persist(&mut self.disk, &write);
        if self.disk != before {
            self.is_preparing = false;
            effects.persist(write);
        }
        effects.barrier();
    }

    fn broadcast(&self, message: &Message, effects: &mut Effects<Self>) {
        for peer in peers(self.id) {
            effects.send(peer, message.clone());
        }
    }

    /// This node and one peer are a quorum.
    fn receive(&mut self, from: NodeId, message: &Message, effects: &mut Effects<Self>) {
        match *message {
            Message::Prepare(ballot) if ballot >= self.disk.promised => {
                self.write(Write::Promise(ballot), effects);
                effects.send(from, Message::Promise(ballot, self.disk.vote));
            }
            Message::Promise(ballot, theirs) if self.is_preparing && ballot == self.disk.promised => {
                let value = self.disk.vote.max(theirs).map_or(self.id.0, |(_, value)| value);
                self.write(Write::Vote((ballot, value)), effects);
                self.broadcast(&Message::Accept((ballot, value)), effects);
            }
            Message::Accept(vote) if vote.0 >= self.disk.promised => {
                self.write(Write::Vote(vote), effects);
                effects.send(from, Message::Accepted(vote));
            }
            Message::Accepted((_, value)) => self.decided = Some(value),
            _ => {}
        }
    }
}

impl Machine for Node {
    type Config = ();
    type Message = Message;
    type Write = Write;
    type Durable = Disk;
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover((): &(), id: NodeId, disk: &Disk) -> Self {
        Node { id, disk: *disk, is_preparing: false, decided: None }
    }

    fn persist(disk: &mut Disk, write: &Write) {
        match *write {
            Write::Promise(ballot) => disk.promised = ballot,
            Write::Vote(vote) => *disk = Disk { promised: vote.0, vote: Some(vote) },
        }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => effects.set_timer(()),
            Input::Timer(()) => {
                effects.set_timer(());
                let ballot = (self.disk.promised.0 + 1, self.id.0);
                self.write(Write::Promise(ballot), effects);
                self.is_preparing = true;
                self.broadcast(&Message::Prepare(ballot), effects);
            }
            Input::Message { from, message } => self.receive(from, &message, effects),
            Input::Request { .. } => {}
        }
    }
}

/// Acceptors promise and vote, and each ballot proposes one value that is safe at it.
pub(crate) struct Voting;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(crate) struct State {
    promised: [Ballot; NODES as usize],
    votes: [BTreeSet<Vote>; NODES as usize],
    proposals: BTreeMap<Ballot, u16>,
}

impl State {
    /// Whether no lower ballot has chosen another value.
    fn is_safe(&self, (ballot, value): Vote) -> bool {
        self.chosen().all(|(other, chosen)| other >= ballot || chosen == value)
    }

    fn chosen(&self) -> impl Iterator<Item = Vote> {
        let voters = |vote: &Vote| self.votes.iter().filter(|votes| votes.contains(vote)).count();
        self.votes.iter().flatten().copied().filter(move |vote| voters(vote) >= 2)
    }
}

#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Action {
    Promise(usize, Ballot),
    Vote(usize, Vote),
    Propose(Vote),
}

impl Model for Voting {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        vec![State::default()]
    }

    fn actions(&self, _: &State, actions: &mut Vec<Action>) {
        actions.push(Action::Promise(0, (1, 0)));
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = state.clone();
        match action {
            Action::Promise(node, ballot) if ballot > state.promised[node] => next.promised[node] = ballot,
            Action::Vote(node, vote) if vote.0 >= state.promised[node] && state.is_safe(vote) => {
                next.promised[node] = vote.0;
                next.votes[node].insert(vote);
            }
            Action::Propose((ballot, value)) if *next.proposals.entry(ballot).or_insert(value) == value => {}
            _ => return None,
        }
        Some(next)
    }
}

impl Spec for Voting {
    kinds!(Promise, Vote, Propose);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("agreement", "one value is chosen", |_, state| {
            property::agreement("slot", state.chosen().map(|(_, value)| (0, value)))
        });
    }

    fn is_guarded(&self) -> bool {
        true
    }
}

impl Describes<Node> for Voting {
    fn action(&self, at: NodeId, seen: &Observation<Node>) -> Option<Action> {
        match *seen {
            Observation::Durable(Write::Promise(ballot)) => Some(Action::Promise(at.0.into(), ballot)),
            Observation::Durable(Write::Vote(vote)) => Some(Action::Vote(at.0.into(), vote)),
            Observation::Sent { message: Message::Accept(vote), .. } => Some(Action::Propose(vote)),
            _ => None,
        }
    }

    fn agrees(&self, _: NodeId, node: &Node, state: &State) -> bool {
        node.decided.is_none_or(|decided| state.chosen().any(|(_, value)| value == decided))
    }
}

pub(crate) fn bounds(ballots: u8) -> Scope<Node> {
    World::of::<Node>(NODES).timer((), ballots).crashes(1)
}
