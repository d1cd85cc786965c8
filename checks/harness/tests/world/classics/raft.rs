//! Raft, with whole logs in its messages. With the defect, a node stores its term but not its vote.

use super::{NODES, peers};
use quorate::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Each entry is a term and a value.
type Log = Vec<(u8, u8)>;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Disk {
    term: u8,
    vote: Option<NodeId>,
    log: Log,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Body {
    /// The candidate's last term, and the length of its log.
    Ask((u8, usize)),
    Grant,
    Append(Log),
    Appended(usize),
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Standing {
    Follower,
    Candidate,
    Leader,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Node {
    has_defect: bool,
    id: NodeId,
    disk: Disk,
    standing: Standing,
}

fn end(log: &Log) -> (u8, usize) {
    (log.last().map_or(0, |(term, _)| *term), log.len())
}

impl Node {
    fn store(&self, effects: &mut Effects<Self>) {
        let vote = self.disk.vote.filter(|_| !self.has_defect);
        effects.persist(Disk { vote, ..self.disk.clone() });
        effects.barrier();
    }

    fn broadcast(&self, body: &Body, effects: &mut Effects<Self>) {
        self.store(effects);
        for peer in peers(self.id) {
            effects.send(peer, (self.disk.term, body.clone()));
        }
    }

    /// Handles a message of the current term. One peer completes a quorum.
    fn receive(&mut self, from: NodeId, body: Body, effects: &mut Effects<Self>) {
        let term = self.disk.term;
        match body {
            Body::Ask(last) if self.disk.vote.is_none() && last >= end(&self.disk.log) => {
                self.disk.vote = Some(from);
                self.store(effects);
                effects.send(from, (term, Body::Grant));
            }
            Body::Grant if self.standing == Standing::Candidate => self.standing = Standing::Leader,
            Body::Append(log) if self.standing != Standing::Leader => {
                self.standing = Standing::Follower;
                let length = log.len();
                if !self.disk.log.starts_with(&log) {
                    self.disk.log = log;
                }
                self.store(effects);
                effects.send(from, (term, Body::Appended(length)));
            }
            Body::Appended(length) if self.standing == Standing::Leader => {
                effects.publish(self.disk.log[..length].to_vec());
            }
            _ => {}
        }
    }
}

impl Machine for Node {
    type Config = bool;
    type Message = (u8, Body);
    type Write = Disk;
    type Durable = Disk;
    type Request = u8;
    type Response = ();
    /// The committed entries.
    type Notice = Log;
    type TimerKind = ();

    fn recover(has_defect: &bool, id: NodeId, disk: &Disk) -> Self {
        Node { has_defect: *has_defect, id, disk: disk.clone(), standing: Standing::Follower }
    }

    fn persist(disk: &mut Disk, write: &Disk) {
        disk.clone_from(write);
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => effects.set_timer(()),
            Input::Timer(()) => {
                self.disk.term += 1;
                self.disk.vote = Some(self.id);
                self.standing = Standing::Candidate;
                self.broadcast(&Body::Ask(end(&self.disk.log)), effects);
            }
            Input::Request { request, .. } => {
                self.disk.log.push((self.disk.term, request));
                self.broadcast(&Body::Append(self.disk.log.clone()), effects);
            }
            Input::Message { from, message: (term, body) } => {
                if term > self.disk.term {
                    self.disk.term = term;
                    self.disk.vote = None;
                    self.standing = Standing::Follower;
                }
                if term == self.disk.term {
                    self.receive(from, body, effects);
                }
            }
        }
    }
}

/// Each committed index, with its value.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(super) struct Committed(BTreeSet<(usize, u8)>);

impl Ghost<Node> for Committed {
    fn observe(&mut self, _: NodeId, seen: &Observation<Node>) {
        if let Observation::Published(log) = seen {
            self.0.extend(log.iter().map(|(_, value)| *value).enumerate());
        }
    }
}

pub(super) fn world(has_defect: bool) -> Scope<Node, Committed> {
    let scope = Scope::<Node>::new("raft", NODES, has_defect).ghost::<Committed>();
    let scope = scope.requests([1, 2]).timer((), 2).crashes(1).slow_disk().lossy(0, 0);
    scope.asking(|world, id, _| world.machine(id).unwrap().standing == Standing::Leader).claim(|claims| {
        claims.always("agreement", "an index has one committed value", |_, world| {
            property::agreement("index", world.ghost().0.iter().copied())
        });
    })
}
