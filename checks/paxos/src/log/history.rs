//! The history of a run of Paxos. It records what the claims need but no replica keeps, such as votes that a
//! later ballot has overwritten on disk.

mod execution;

pub use execution::{Asked, Call, Execution, QUORUM, Read, Replica, VOTERS, Waiting, commands};

use crate::log::core::Part;
use crate::log::machine::{Observation, Wrapped};
use quorate::world::Ghost;
use quorate_core::paxos::{Ballot, Message, Notice, Request, Slot, Value, Write};
use quorate_flat::{Map, Set};
use quorate_machine::NodeId;
use serde::Serialize;

/// A simulated cluster of Paxos replicas, with the history of its run.
pub type World = quorate::world::World<Wrapped, History>;

/// One step of a [`World`].
pub type Step<'a> = quorate::world::Step<'a, Wrapped, History>;

/// The search bounds of a [`World`].
pub type Scope = quorate::world::Scope<Wrapped, History>;

/// The model whose states are [`World`]s.
pub type Model = Scope;

/// One incarnation of a replica, from a start to the next crash: the replica's id and its number of starts so
/// far.
pub type NodeIncarnation = (NodeId, u8);

/// The part of a run's observations that the claims need.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct History {
    /// How often each replica has started.
    pub starts: Map<NodeId, u8>,
    /// The commands that clients submitted to any replica.
    pub submitted: Set<u8>,
    /// The incarnation that started each ballot.
    pub started: Map<Ballot, NodeIncarnation>,
    /// The votes that ever became durable.
    pub votes: Map<(NodeId, Slot, Ballot), Value<u8>>,
    /// The first proposal of each ballot in each slot.
    pub proposed: Map<(Ballot, Slot), Value<u8>>,
    /// The value that each replica last announced as chosen in each slot.
    pub learned: Map<(NodeId, Slot), Value<u8>>,
    /// Admitted and lost disks.
    pub disks: Disks,
    /// Executed slots, snapshots and client requests. `None` in scopes that check only agreement.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub execution: Option<Execution>,
}

/// The disks that were admitted to the cluster or lost. Used only in scopes in which disks have epochs.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Disks {
    /// For each replica, the epochs of its disks that were admitted in this run.
    pub admitted: Map<NodeId, Set<u64>>,
    /// For each replica that lost a disk with a promise on it, the highest ballot promised on its lost disks.
    pub lost: Map<NodeId, Ballot>,
}

impl History {
    /// An initial history that also records an [`Execution`].
    pub fn with_execution() -> History {
        History { execution: Some(Execution::default()), ..History::default() }
    }

    /// The current incarnation of `node`.
    pub fn life(&self, node: NodeId) -> NodeIncarnation {
        (node, self.starts.get(&node).copied().unwrap_or_default())
    }

    /// Records that `node` started `ballot`, unless the ballot was started before.
    pub fn start(&mut self, node: NodeId, ballot: Ballot) {
        let incarnation = self.life(node);
        self.started.entry(ballot).or_insert(incarnation);
    }

    /// The slots that were proposed at `ballot`, in order.
    pub fn slots_of(&self, ballot: Ballot) -> impl Iterator<Item = Slot> {
        self.proposed.range((ballot, Slot(0))..=(ballot, Slot(u64::MAX))).map(|((_, slot), _)| *slot)
    }

    /// Whether a majority has durable votes for `slot` at one ballot. This assumes [`VOTERS`] voters, which
    /// is true of every scope that records an [`Execution`].
    pub fn is_chosen(&self, slot: Slot) -> bool {
        let votes = self.votes.keys().filter(|(_, voted, _)| *voted == slot);
        let mut voters: Map<Ballot, usize> = Map::new();
        votes.for_each(|(_, _, ballot)| *voters.entry(*ballot).or_default() += 1);
        voters.values().any(|voters| *voters >= QUORUM)
    }

    /// The last ballot that `node` started in its current incarnation.
    pub fn own_ballot(&self, node: NodeId) -> Option<Ballot> {
        let incarnation = self.life(node);
        self.started.iter().rev().find(|(_, of)| **of == incarnation).map(|(ballot, _)| *ballot)
    }
}

/// Pairs each of `values` with its slot, counting from `first`.
pub fn slots<T>(first: Slot, values: &[T]) -> impl Iterator<Item = (Slot, &T)> {
    (first.0..).map(Slot).zip(values)
}

impl Ghost<Wrapped> for History {
    fn observe(&mut self, at: NodeId, seen: &Observation) {
        if let Some(mut execution) = self.execution.take() {
            execution.observe(self, at, seen);
            self.execution = Some(execution);
        }
        match seen {
            Observation::Requested { request: Request::Submit(command), .. } => {
                self.submitted.insert(*command);
            }
            Observation::Sent { message, .. } => self.sent(at, message),
            Observation::Durable(write) => self.durable(at, write),
            Observation::Published(Notice::Chosen { first, values }) => {
                let learned = slots(*first, values).map(|(slot, value)| ((at, slot), value.clone()));
                self.learned.extend(learned);
            }
            Observation::DiskLost(disk) if disk.promised > Ballot::ZERO => {
                let promised = self.disks.lost.entry(at).or_default();
                *promised = disk.promised.max(*promised);
            }
            Observation::Restarted => *self.starts.entry(at).or_default() += 1,
            Observation::Requested {
                request: Request::Confirm | Request::Transfer { .. } | Request::Stop,
                ..
            }
            | Observation::Published(
                Notice::Role(_)
                | Notice::Installed { .. }
                | Notice::StartedAnew { .. }
                | Notice::Stopped
                | Notice::Admitted
                | Notice::Refused { .. },
            )
            | Observation::Replied { .. }
            | Observation::DiskLost(_)
            | Observation::Crashed => {}
        }
    }
}

impl History {
    fn sent(&mut self, at: NodeId, message: &Message<u8, Part>) {
        match message {
            Message::Prepare { ballot, .. } => self.start(at, *ballot),
            Message::Accept { ballot, first, values, .. } => {
                for (slot, value) in slots(*first, values) {
                    self.proposed.entry((*ballot, slot)).or_insert_with(|| value.clone());
                }
            }
            Message::Promise { .. }
            | Message::Reject { .. }
            | Message::Accepted { .. }
            | Message::Commit { .. }
            | Message::CatchUp { .. }
            | Message::Learn { .. }
            | Message::Snapshot { .. }
            | Message::Fetch { .. }
            | Message::Probe { .. }
            | Message::Alive { .. }
            | Message::PreVote { .. }
            | Message::PreGrant { .. }
            | Message::Introduce { .. }
            | Message::Known { .. }
            | Message::TimeoutNow { .. } => {}
        }
    }

    fn durable(&mut self, at: NodeId, write: &Write<u8, Part>) {
        match write {
            Write::Promise(ballot) => {
                // A candidate promises its own ballot before it sends a `Prepare`.
                if ballot.node == at {
                    self.start(at, *ballot);
                }
            }
            Write::Accept { ballot, first, values } => {
                for (slot, value) in slots(*first, values) {
                    // A leader's own vote is a proposal too, even if no `Accept` message was sent.
                    if ballot.node == at {
                        self.proposed.entry((*ballot, slot)).or_insert_with(|| value.clone());
                    }
                    self.votes.insert((at, slot, *ballot), value.clone());
                }
            }
            Write::Admitted(epoch) => drop(self.disks.admitted.entry(at).or_default().insert(*epoch)),
            Write::Incarnation(_)
            | Write::Epoch(_)
            | Write::Known { .. }
            | Write::Chosen(_)
            | Write::Learned { .. }
            | Write::Chunk { .. }
            | Write::Snapshot { .. } => {}
        }
    }
}
