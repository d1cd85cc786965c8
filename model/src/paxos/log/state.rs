//! The state of Multi-Paxos, with the names used in the papers. This file has the state for agreement. The
//! submodules have the state for disks, execution and clients.

mod client;
mod disk;
mod execution;

pub use client::{Call, Operation, Read};
pub use disk::{Disk, Revealed};
pub use execution::{Decision, Execution, Object, Snapshot};

use quorate_flat::{Map, Set};
use serde::{Deserialize, Serialize};

/// A ballot: any number above [`Ballot::NONE`]. Only the order of ballots matters, not their values.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Ballot(pub u64);

impl Ballot {
    /// Below every ballot: the promise of an acceptor that has not promised anything yet.
    pub const NONE: Ballot = Ballot(0);
}

/// A position in the log, from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Slot(pub u64);

/// One incarnation of a proposer, from a start to the next crash.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Incarnation(pub u64);

/// An acceptor, numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Acceptor(pub u8);

/// A learner, numbered from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Learner(pub u8);

/// A replica, numbered from 0. Replica `i` belongs to acceptor `i`; a replica without an acceptor is an
/// observer.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Replica(pub u8);

/// The value of a slot.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Value {
    /// Nothing to execute; fills a hole.
    Noop,
    /// A client's command, identified by its number. A retry has the same number.
    Command(u8),
}

impl std::fmt::Display for Value {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Value::Noop => f.write_str("the no-op"),
            Value::Command(command) => write!(f, "command {command}"),
        }
    }
}

/// The whole state. Steps only add to it, except that a crash discards the unsynced writes in `disks` and the
/// in-memory progress of `replicas`.
///
/// The fields from `disks` on stay empty if the model only covers agreement.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct State {
    /// The commands that clients have submitted.
    #[serde(with = "quorate_spec::set")]
    pub submitted: Set<u8>,
    /// The proposer of each ballot: the 1a messages.
    pub owner: Map<Ballot, Incarnation>,
    /// For each acceptor, the highest ballot that it has promised. Durable.
    pub promised: Vec<Ballot>,
    /// For each acceptor, every vote that it ever cast: the 2b messages. Production code keeps only the vote
    /// with the highest ballot in each slot.
    pub votes: Vec<Map<(Slot, Ballot), Value>>,
    /// Every value proposed: the 2a messages.
    pub proposed: Map<(Ballot, Slot), Value>,
    /// For each learner, the values that it has learned.
    pub learned: Vec<Map<Slot, Value>>,
    /// For each acceptor, its unsynced writes, and the promises and votes that it has sent. Empty if writes are durable
    /// and sent at once; `promised` and `votes` then hold everything.
    pub disks: Vec<Disk>,
    /// The values that leaders found to be chosen. These stand for the leaders' commit messages to the
    /// replicas.
    pub decided: Map<Slot, Decision>,
    /// The replicas that execute, including observers.
    pub replicas: Map<Replica, Execution>,
    /// Every snapshot that any replica ever took. These stand for the messages that transfer snapshots.
    #[serde(with = "quorate_spec::set")]
    pub snapshots: Set<Snapshot>,
    /// The calls of clients and their answers. Recorded if replicas execute.
    pub calls: Map<Operation, Call>,
    /// The reads that a leader has begun.
    pub reads: Map<u8, Read>,
}

impl State {
    /// The initial state, with this many acceptors and learners.
    pub fn new(acceptors: u8, learners: u8) -> Self {
        State {
            submitted: Set::new(),
            owner: Map::new(),
            promised: vec![Ballot::NONE; acceptors as usize],
            votes: vec![Map::new(); acceptors as usize],
            proposed: Map::new(),
            learned: vec![Map::new(); learners as usize],
            disks: Vec::new(),
            decided: Map::new(),
            replicas: Map::new(),
            snapshots: Set::new(),
            calls: Map::new(),
            reads: Map::new(),
        }
    }

    /// All acceptors, in order.
    pub fn acceptors(&self) -> impl Iterator<Item = Acceptor> + use<> {
        (0..self.promised.len() as u8).map(Acceptor)
    }

    /// Whether the state has this acceptor. An observer has none.
    pub(super) fn has_acceptor(&self, acceptor: Acceptor) -> bool {
        usize::from(acceptor.0) < self.promised.len()
    }

    /// Whether a leader that is free to choose may propose `value`: a no-op, or a submitted command.
    pub(super) fn may_introduce(&self, value: Value) -> bool {
        match value {
            Value::Noop => true,
            Value::Command(command) => self.submitted.contains(&command),
        }
    }

    /// The acceptors that have sent a promise of `ballot` or a higher one, in order. They never again vote
    /// below `ballot`.
    pub fn promisers(&self, ballot: Ballot) -> impl Iterator<Item = Acceptor> + '_ {
        self.acceptors().filter(move |acceptor| self.sent_promise(*acceptor) >= ballot)
    }

    /// The ballot that `acceptor` has promised durably.
    ///
    /// # Panics
    /// If there is no such acceptor.
    pub fn promised(&self, acceptor: Acceptor) -> Ballot {
        self.promised[acceptor.0 as usize]
    }

    /// The durable vote of `acceptor` in `slot` at `ballot`, if there is one.
    ///
    /// # Panics
    /// If there is no such acceptor.
    pub fn vote(&self, acceptor: Acceptor, slot: Slot, ballot: Ballot) -> Option<Value> {
        self.votes[acceptor.0 as usize].get(&(slot, ballot)).copied()
    }

    /// The vote that `acceptor` reports for `slot` when it promises `ballot`: its highest vote below
    /// `ballot`.
    ///
    /// # Panics
    /// If there is no such acceptor.
    pub fn report(&self, acceptor: Acceptor, slot: Slot, ballot: Ballot) -> Option<(Ballot, Value)> {
        let below = (slot, Ballot::NONE)..(slot, ballot);
        let highest = self.votes[acceptor.0 as usize].range(below).next_back();
        highest.map(|((_, ballot), value)| (*ballot, *value))
    }
}
