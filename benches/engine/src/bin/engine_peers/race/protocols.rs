//! Three textbook protocols, written for neither checker. Sets of nodes are bit sets.

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use std::fmt::Debug;
use std::hash::Hash;

/// The first `active` nodes have a timer, which fires once.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Size {
    pub(crate) nodes: u8,
    pub(crate) active: u8,
}

impl Size {
    fn broadcast<T: Copy>(self, message: T, outbox: &mut Outbox<T>) {
        outbox.extend((0..self.nodes).map(|to| (to, message)));
    }

    /// Adds `from` to `heard`. If that makes a majority, empties the set and returns true.
    fn completes_quorum(self, heard: &mut u16, from: u8) -> bool {
        *heard |= 1 << from;
        let is_majority = heard.count_ones() > u32::from(self.nodes / 2);
        if is_majority {
            *heard = 0;
        }
        is_majority
    }
}

/// Messages, each with its receiver.
pub(crate) type Outbox<T> = Vec<(u8, T)>;

pub(crate) trait Protocol: Copy + Eq + Hash + Debug + Send + Sync + 'static {
    type Message: Copy + Ord + Hash + Debug + Send + Sync + Serialize + DeserializeOwned;

    fn new(id: u8, size: Size) -> Self;
    fn has_timer(&self) -> bool;
    fn on_timer(&mut self, outbox: &mut Outbox<Self::Message>);
    fn on_message(&mut self, from: u8, message: Self::Message, outbox: &mut Outbox<Self::Message>);
    fn is_safe<'a>(nodes: impl Iterator<Item = &'a Self> + Clone) -> bool;
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
enum Phase {
    #[default]
    Idle,
    First,
    Second,
    Done,
}

fn are_equal<T: PartialEq>(mut values: impl Iterator<Item = T>) -> bool {
    values.next().is_none_or(|first| values.all(|value| value == first))
}

/// Single-decree Paxos. Every node is an acceptor, and each active one proposes once, with its id as the ballot.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Paxos {
    id: u8,
    size: Size,
    promised: Option<u8>,
    /// A ballot and its value.
    accepted: Option<(u8, u8)>,
    phase: Phase,
    heard: u16,
    highest: Option<(u8, u8)>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum PaxosMessage {
    Prepare,
    Promise(Option<(u8, u8)>),
    Accept(u8),
    Accepted,
}

impl Paxos {
    fn proposal(&self) -> u8 {
        self.highest.map_or(self.id, |(_, value)| value)
    }
}

impl Protocol for Paxos {
    type Message = PaxosMessage;

    fn new(id: u8, size: Size) -> Self {
        Paxos { id, size, ..Paxos::default() }
    }

    fn has_timer(&self) -> bool {
        self.id < self.size.active
    }

    fn on_timer(&mut self, outbox: &mut Outbox<PaxosMessage>) {
        self.phase = Phase::First;
        self.size.broadcast(PaxosMessage::Prepare, outbox);
    }

    fn on_message(&mut self, from: u8, message: PaxosMessage, outbox: &mut Outbox<PaxosMessage>) {
        match message {
            PaxosMessage::Prepare if Some(from) > self.promised => {
                self.promised = Some(from);
                outbox.push((from, PaxosMessage::Promise(self.accepted)));
            }
            PaxosMessage::Promise(accepted) if self.phase == Phase::First => {
                self.highest = self.highest.max(accepted);
                if self.size.completes_quorum(&mut self.heard, from) {
                    self.phase = Phase::Second;
                    self.size.broadcast(PaxosMessage::Accept(self.proposal()), outbox);
                }
            }
            PaxosMessage::Accept(value) if Some(from) >= self.promised => {
                self.promised = Some(from);
                self.accepted = Some((from, value));
                outbox.push((from, PaxosMessage::Accepted));
            }
            PaxosMessage::Accepted if self.phase == Phase::Second => {
                let is_chosen = self.size.completes_quorum(&mut self.heard, from);
                self.phase = if is_chosen { Phase::Done } else { Phase::Second };
            }
            _ => {}
        }
    }

    fn is_safe<'a>(nodes: impl Iterator<Item = &'a Self> + Clone) -> bool {
        are_equal(nodes.filter(|node| node.phase == Phase::Done).map(Paxos::proposal))
    }
}

/// Two-phase commit. Node 0 coordinates, and the other active nodes may abort before they vote.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Commit {
    id: u8,
    size: Size,
    has_voted: bool,
    commits: Option<bool>,
    heard: u16,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum CommitMessage {
    Prepare,
    Vote(bool),
    Decide(bool),
}

impl Protocol for Commit {
    type Message = CommitMessage;

    fn new(id: u8, size: Size) -> Self {
        Commit { id, size, ..Commit::default() }
    }

    fn has_timer(&self) -> bool {
        self.id < self.size.active
    }

    fn on_timer(&mut self, outbox: &mut Outbox<CommitMessage>) {
        if self.id == 0 {
            self.size.broadcast(CommitMessage::Prepare, outbox);
        } else if !self.has_voted {
            self.commits = Some(false);
        }
    }

    fn on_message(&mut self, from: u8, message: CommitMessage, outbox: &mut Outbox<CommitMessage>) {
        match message {
            CommitMessage::Prepare if !self.has_voted => {
                self.has_voted = true;
                outbox.push((from, CommitMessage::Vote(self.commits.is_none())));
            }
            CommitMessage::Vote(agrees) if self.commits.is_none() => {
                self.heard |= 1 << from;
                if !agrees || self.heard.count_ones() == u32::from(self.size.nodes) {
                    self.heard = 0;
                    self.size.broadcast(CommitMessage::Decide(agrees), outbox);
                }
            }
            CommitMessage::Decide(commits) => self.commits = Some(commits),
            _ => {}
        }
    }

    fn is_safe<'a>(nodes: impl Iterator<Item = &'a Self> + Clone) -> bool {
        are_equal(nodes.filter_map(|node| node.commits))
    }
}

/// A sequence number, and the id of the writer, which also serves as the value.
type Tag = (u8, u8);

/// The register of Attiya, Bar-Noy and Dolev. Active nodes with even ids write once, and the others read once.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Default)]
pub(crate) struct Abd {
    id: u8,
    size: Size,
    stored: Tag,
    phase: Phase,
    heard: u16,
    highest: Tag,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(crate) enum AbdMessage {
    Query,
    Holds(Tag),
    Store(Tag),
    Stored,
}

impl Protocol for Abd {
    type Message = AbdMessage;

    fn new(id: u8, size: Size) -> Self {
        Abd { id, size, ..Abd::default() }
    }

    fn has_timer(&self) -> bool {
        self.id < self.size.active
    }

    fn on_timer(&mut self, outbox: &mut Outbox<AbdMessage>) {
        self.phase = Phase::First;
        self.size.broadcast(AbdMessage::Query, outbox);
    }

    fn on_message(&mut self, from: u8, message: AbdMessage, outbox: &mut Outbox<AbdMessage>) {
        match message {
            AbdMessage::Query => outbox.push((from, AbdMessage::Holds(self.stored))),
            AbdMessage::Holds(tag) if self.phase == Phase::First => {
                self.highest = self.highest.max(tag);
                if self.size.completes_quorum(&mut self.heard, from) {
                    if self.id.is_multiple_of(2) {
                        self.highest = (self.highest.0 + 1, self.id);
                    }
                    self.phase = Phase::Second;
                    self.size.broadcast(AbdMessage::Store(self.highest), outbox);
                }
            }
            AbdMessage::Store(tag) => {
                self.stored = self.stored.max(tag);
                outbox.push((from, AbdMessage::Stored));
            }
            AbdMessage::Stored if self.phase == Phase::Second => {
                let is_stored = self.size.completes_quorum(&mut self.heard, from);
                self.phase = if is_stored { Phase::Done } else { Phase::Second };
            }
            _ => {}
        }
    }

    /// A majority has the result of each finished operation, or a later one.
    fn is_safe<'a>(nodes: impl Iterator<Item = &'a Self> + Clone) -> bool {
        nodes.clone().filter(|node| node.phase == Phase::Done).all(|done| {
            nodes.clone().filter(|node| node.stored >= done.highest).count()
                > usize::from(done.size.nodes / 2)
        })
    }
}
