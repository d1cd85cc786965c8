//! Two-phase commit with presumed abort, for several transactions at once. Node 0 coordinates.

use quorate::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

const COORDINATOR: NodeId = NodeId(0);

type Transaction = u64;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Status {
    Prepared,
    Committed,
    Aborted,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Body {
    Prepare,
    Yes,
    Decision(Status),
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Node {
    id: NodeId,
    participants: u16,
    log: BTreeMap<Transaction, Status>,
    /// At the coordinator: the votes for each open transaction.
    votes: BTreeMap<Transaction, BTreeSet<NodeId>>,
}

impl Node {
    fn record(&mut self, transaction: Transaction, status: Status, effects: &mut Effects<Self>) {
        if self.log.insert(transaction, status) != Some(status) {
            effects.persist((transaction, status));
        }
        effects.barrier();
    }

    fn broadcast(&self, transaction: Transaction, body: Body, effects: &mut Effects<Self>) {
        for participant in 1..=self.participants {
            effects.send(NodeId(participant), (transaction, body));
        }
    }

    fn decide(&mut self, transaction: Transaction, status: Status, effects: &mut Effects<Self>) {
        self.votes.remove(&transaction);
        self.record(transaction, status, effects);
        self.broadcast(transaction, Body::Decision(status), effects);
    }

    fn count(&mut self, transaction: Transaction, from: NodeId, effects: &mut Effects<Self>) {
        let Some(votes) = self.votes.get_mut(&transaction) else {
            // A crash has ended the transaction, unless the log has its decision.
            let status = self.log.get(&transaction).copied().unwrap_or(Status::Aborted);
            self.record(transaction, status, effects);
            return effects.send(from, (transaction, Body::Decision(status)));
        };

        votes.insert(from);
        if votes.len() == usize::from(self.participants) {
            self.decide(transaction, Status::Committed, effects);
        }
    }
}

impl Machine for Node {
    type Config = u16;
    type Message = (Transaction, Body);
    type Write = (Transaction, Status);
    type Durable = BTreeMap<Transaction, Status>;
    type Request = ();
    type Response = ();
    type Notice = ();
    type TimerKind = ();

    fn recover(participants: &u16, id: NodeId, log: &Self::Durable) -> Self {
        Node { id, participants: *participants, log: log.clone(), votes: BTreeMap::new() }
    }

    fn persist(log: &mut Self::Durable, (transaction, status): &Self::Write) {
        log.insert(*transaction, *status);
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => {}
            Input::Request { id, .. } => {
                self.votes.insert(id.0, BTreeSet::new());
                self.broadcast(id.0, Body::Prepare, effects);
                effects.set_timer(());
            }
            Input::Timer(()) => {
                if let Some(oldest) = self.votes.keys().next() {
                    self.decide(*oldest, Status::Aborted, effects);
                }
            }
            Input::Message { from, message: (transaction, body) } => match body {
                Body::Prepare
                    if self.log.get(&transaction).is_none_or(|status| *status == Status::Prepared) =>
                {
                    self.record(transaction, Status::Prepared, effects);
                    effects.send(COORDINATOR, (transaction, Body::Yes));
                }
                Body::Prepare => {}
                Body::Yes => self.count(transaction, from, effects),
                Body::Decision(status) => self.record(transaction, status, effects),
            },
        }
    }
}

pub(crate) fn bounds(participants: u16, transactions: usize) -> Scope<Node> {
    let scope = World::of::<Node>(participants + 1).config(participants).requests(vec![(); transactions]);
    scope.roles(|_, id| Role { is_asked: id == COORDINATOR, ..Role::REPLICA }).timer((), 1).crashes(1)
}

pub(crate) fn with_claims(scope: Scope<Node>) -> Scope<Node> {
    scope.claim(|claims| {
        claims.always("atomic", "a transaction has one outcome", |_, world| {
            let records = world.nodes().iter().flat_map(|node| node.durable().iter());
            let decisions = records.filter(|(_, status)| **status != Status::Prepared);
            property::agreement(
                "transaction",
                decisions.map(|(id, status)| (id, *status == Status::Committed)),
            )
        });
    })
}
