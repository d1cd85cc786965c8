//! Raft's elections and replication, one entry at a time, and a model of who may lead and what is committed.

use super::{NODES, peers};
use quorate::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

type Term = u8;

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Disk {
    term: Term,
    vote: Option<NodeId>,
    /// The term of each entry.
    log: Vec<Term>,
}

impl Disk {
    fn end(&self) -> (Term, usize) {
        (self.log.last().copied().unwrap_or(0), self.log.len())
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum Body {
    RequestVote { end: (Term, usize) },
    Vote,
    Append { log: Vec<Term> },
    Appended { length: usize },
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Role {
    Follower,
    Candidate,
    Leader,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Node {
    id: NodeId,
    /// The planted defect: a node votes for a candidate whose log is behind its own.
    ignores_logs: bool,
    disk: Disk,
    role: Role,
    committed: usize,
}

impl Node {
    fn broadcast(&self, body: &Body, effects: &mut Effects<Self>) {
        effects.persist(self.disk.clone());
        effects.barrier();
        for peer in peers(self.id) {
            effects.send(peer, (self.disk.term, body.clone()));
        }
    }

    /// Handles a message of the current term, and returns the answer. One peer completes a quorum.
    fn receive(&mut self, from: NodeId, body: Body, effects: &mut Effects<Self>) -> Option<Body> {
        match body {
            Body::RequestVote { end } => {
                let is_free = self.disk.vote.is_none_or(|vote| vote == from);
                if is_free && (end >= self.disk.end() || self.ignores_logs) {
                    self.disk.vote = Some(from);
                    return Some(Body::Vote);
                }
            }
            Body::Vote if self.role == Role::Candidate => self.role = Role::Leader,
            Body::Append { log } => {
                self.role = Role::Follower;
                let length = log.len();
                if !self.disk.log.starts_with(&log) {
                    self.disk.log = log;
                }
                return Some(Body::Appended { length });
            }
            Body::Appended { length } if self.role == Role::Leader && length > self.committed => {
                self.committed = length;
                effects.publish(self.disk.log.iter().copied().take(length).collect());
            }
            Body::Vote | Body::Appended { .. } => {}
        }
        None
    }
}

impl Machine for Node {
    type Config = bool;
    type Message = (Term, Body);
    type Write = Disk;
    type Durable = Disk;
    type Request = ();
    type Response = ();
    /// The committed entries.
    type Notice = Vec<Term>;
    type TimerKind = ();

    fn recover(ignores_logs: &bool, id: NodeId, disk: &Disk) -> Self {
        Node { id, ignores_logs: *ignores_logs, disk: disk.clone(), role: Role::Follower, committed: 0 }
    }

    fn persist(disk: &mut Disk, write: &Disk) {
        disk.clone_from(write);
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => effects.set_timer(()),
            Input::Timer(()) => {
                effects.set_timer(());
                self.disk.term += 1;
                self.disk.vote = Some(self.id);
                self.role = Role::Candidate;
                self.broadcast(&Body::RequestVote { end: self.disk.end() }, effects);
            }
            Input::Request { .. } => {
                self.disk.log.push(self.disk.term);
                self.broadcast(&Body::Append { log: self.disk.log.clone() }, effects);
            }
            Input::Message { from, message: (term, body) } if term >= self.disk.term => {
                let before = self.disk.clone();
                if term > self.disk.term {
                    self.disk.term = term;
                    self.disk.vote = None;
                    self.role = Role::Follower;
                }

                let answer = self.receive(from, body, effects);
                if self.disk != before {
                    effects.persist(self.disk.clone());
                }
                if let Some(answer) = answer {
                    effects.barrier();
                    effects.send(from, (term, answer));
                }
            }
            Input::Message { .. } => {}
        }
    }
}

/// Each committed index, with the term of its entry.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub(crate) struct Committed(BTreeSet<(usize, Term)>);

impl Ghost<Node> for Committed {
    fn observe(&mut self, _: NodeId, seen: &Observation<Node>) {
        if let Observation::Published(log) = seen {
            self.0.extend(log.iter().copied().enumerate());
        }
    }
}

fn leads<G>(world: &World<Node, G>, id: NodeId) -> bool {
    world.machine(id).is_some_and(|node| node.role == Role::Leader)
}

/// Requests go to a leader.
pub(crate) fn bounds<G: Ghost<Node>>(timeouts: u8, requests: usize, ignores_logs: bool) -> Scope<Node, G> {
    let scope = World::of::<Node>(NODES).ghost::<G>().config(ignores_logs);
    scope.timer((), timeouts).requests(vec![(); requests]).crashes(1)
}

pub(crate) fn with_claims(scope: Scope<Node, Committed>) -> Scope<Node, Committed> {
    scope.asking(|world, id, ()| leads(world, id)).claim(|claims| {
        claims.always("agreement", "an index has one committed entry", |_, world| {
            property::agreement("index", world.ghost().0.iter().copied())
        });
        claims.sometimes("committed", "an entry is committed", |_, world| !world.ghost().0.is_empty());
    })
}

pub(crate) fn asking_leaders<G: Ghost<Node>>(scope: Scope<Node, G>) -> Scope<Node, G> {
    scope.asking(|world, id, ()| leads(world, id))
}

/// A committed log only grows.
pub(crate) struct Log;

#[derive(Clone, PartialEq, Debug)]
pub(crate) enum Action {
    Commit(Vec<Term>),
}

impl Model for Log {
    type State = Vec<Term>;
    type Action = Action;

    fn init_states(&self) -> Vec<Vec<Term>> {
        vec![Vec::new()]
    }

    fn actions(&self, log: &Vec<Term>, actions: &mut Vec<Action>) {
        actions.push(Action::Commit([&log[..], &[1]].concat()));
    }

    fn next_state(&self, log: &Vec<Term>, Action::Commit(entries): Action) -> Option<Vec<Term>> {
        if log.starts_with(&entries) {
            Some(log.clone())
        } else {
            entries.starts_with(log).then_some(entries)
        }
    }
}

impl Spec for Log {
    kinds!(Commit);

    fn claims(&self, claims: &mut Claims<Self>) {
        claims.always("ordered", "terms never fall", |_, log| log.is_sorted());
    }

    fn is_guarded(&self) -> bool {
        true
    }
}

impl Describes<Node> for Log {
    fn action(&self, _: NodeId, seen: &Observation<Node>) -> Option<Action> {
        let Observation::Published(entries) = seen else { return None };
        Some(Action::Commit(entries.clone()))
    }
}
