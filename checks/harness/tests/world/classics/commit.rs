//! Two-phase commit. With the defect, the coordinator announces a commit before its disk has it.

use super::{NODES, peers};
use quorate::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

pub(super) const COORDINATOR: NodeId = NodeId(0);

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(super) struct Config {
    has_defect: bool,
    /// Whether a participant ignores requests. It gets none, so this must make no difference.
    has_guard: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Status {
    Begun,
    Prepared,
    Committed,
    Aborted,
}

/// A transaction has reached a status. Messages, records and notices all say that.
type Update = (u64, Status);

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Node {
    config: Config,
    id: NodeId,
    log: BTreeMap<u64, Status>,
    votes: BTreeSet<(u64, NodeId)>,
}

impl Node {
    fn record(&mut self, update: Update, effects: &mut Effects<Self>) {
        self.log.insert(update.0, update.1);
        effects.persist(update);
        if !(self.config.has_defect && update.1 == Status::Committed) {
            effects.barrier();
        }
        effects.publish(update);
    }

    fn announce(&mut self, update: Update, effects: &mut Effects<Self>) {
        self.record(update, effects);
        for peer in peers(self.id) {
            effects.send(peer, update);
        }
    }

    fn count_vote(&mut self, transaction: u64, voter: NodeId, effects: &mut Effects<Self>) {
        self.votes.insert((transaction, voter));
        if peers(self.id).all(|peer| self.votes.contains(&(transaction, peer))) {
            self.announce((transaction, Status::Committed), effects);
        }
    }
}

impl Machine for Node {
    type Config = Config;
    type Message = Update;
    type Write = Update;
    type Durable = BTreeMap<u64, Status>;
    type Request = ();
    type Response = ();
    type Notice = Update;
    type TimerKind = ();

    fn recover(config: &Config, id: NodeId, log: &Self::Durable) -> Self {
        Node { config: *config, id, log: log.clone(), votes: BTreeSet::new() }
    }

    fn persist(log: &mut Self::Durable, (transaction, status): &Update) {
        log.insert(*transaction, *status);
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Request { .. } if self.config.has_guard && self.id != COORDINATOR => {}
            Input::Request { id, .. } => {
                self.announce((id.0, Status::Begun), effects);
                effects.set_timer(());
            }
            Input::Start | Input::Timer(()) => {
                for (transaction, status) in self.log.clone() {
                    if status == Status::Begun {
                        self.announce((transaction, Status::Aborted), effects);
                    }
                }
            }
            Input::Message { from, message: (transaction, status) } => {
                match (self.log.get(&transaction), status) {
                    (None, Status::Begun) => {
                        self.record((transaction, Status::Prepared), effects);
                        effects.send(from, (transaction, Status::Prepared));
                    }
                    (Some(Status::Begun), Status::Prepared) => self.count_vote(transaction, from, effects),
                    (None | Some(Status::Prepared), Status::Committed | Status::Aborted) => {
                        self.record((transaction, status), effects);
                    }
                    _ => {}
                }
            }
        }
    }
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(super) struct Decisions(BTreeSet<(u64, bool)>);

impl Ghost<Node> for Decisions {
    fn observe(&mut self, _: NodeId, seen: &Observation<Node>) {
        if let Observation::Published((transaction, status @ (Status::Committed | Status::Aborted))) = seen {
            self.0.insert((*transaction, *status == Status::Committed));
        }
    }
}

pub(super) fn role(_: &Config, id: NodeId) -> Role {
    Role { is_asked: id == COORDINATOR, ..Role::REPLICA }
}

pub(super) fn with_claim(world: Scope<Node, Decisions>) -> Scope<Node, Decisions> {
    world.claim(|claims| {
        claims.always("atomic", "all nodes decide alike", |_, world| {
            property::agreement("transaction", world.ghost().0.iter().copied())
        });
    })
}

/// On the default network.
pub(super) fn small(has_guard: bool) -> Scope<Node, Decisions> {
    let config = Config { has_defect: false, has_guard };
    Scope::<Node>::new("commit", NODES, config).ghost().requests([(); 2]).timer((), 1)
}

pub(super) fn world(has_defect: bool) -> Scope<Node, Decisions> {
    let scope = Scope::<Node>::new("commit", NODES, Config { has_defect, has_guard: false }).ghost();
    with_claim(scope.roles(role).requests([(); 3]).timer((), 2).crashes(2).slow_disk().lossy(0, 0))
}
