//! The messages, responses and notices of replicas, and the types within them.

mod api;
mod plausible;

pub use api::{Notice, ReplicaRole, Request, Response, TimerKind};

use crate::batch::Batch;
use quorate_machine::{NodeId, Plain, Weigh};
use serde::{Deserialize, Serialize};
use std::fmt;

/// An index in the log, from 0.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Slot(pub u64);

impl Slot {
    /// An upper bound that no cluster reaches. Messages with a later slot are ignored, so that sums of slots and
    /// lengths cannot overflow.
    pub const LIMIT: Slot = Slot(1 << 60);

    /// The slot `count` positions later.
    pub fn after(self, count: usize) -> Slot {
        Slot(self.0.saturating_add(count as u64))
    }

    /// The number of slots from `earlier` up to this one; 0 if `earlier` is not before it.
    pub fn since(self, earlier: Slot) -> u64 {
        self.0.saturating_sub(earlier.0)
    }
}

impl fmt::Display for Slot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The number of a proposal. Ordered by round, then replica, then incarnation; it belongs to one incarnation of one
/// replica, so no two proposers ever share one (*Paxos Made Simple*, section 2.2: disjoint sets of numbers).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Ballot {
    /// Grows with every campaign. 0 only in [`Ballot::ZERO`].
    pub round: u64,
    /// The owner of the ballot.
    pub node: NodeId,
    /// The incarnation of that replica that created the ballot.
    pub incarnation: u32,
}

impl Ballot {
    /// The ballot below all others. No replica owns it.
    pub const ZERO: Ballot = Ballot { round: 0, node: NodeId(0), incarnation: 0 };

    /// Messages with a higher round are ignored, because the next campaign might be unable to exceed it.
    pub const LAST_ROUND: u64 = 1 << 60;
}

impl fmt::Display for Ballot {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}.{}", self.round, self.node, self.incarnation)
    }
}

/// A type that can be a client's command.
pub trait Payload: Plain + Ord + Weigh {}
impl<C: Plain + Ord + Weigh> Payload for C {}

/// A type that can be a chunk of a snapshot. The log treats it as opaque; it should be cheap to clone.
pub trait Chunk: Plain + Ord {}
impl<S: Plain + Ord> Chunk for S {}

/// The contents of a slot.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Value<C> {
    /// A no-op, with which a new leader fills holes.
    Noop,
    /// A client's command.
    Command(C),
}

impl<C: Weigh> Weigh for Value<C> {
    #[inline]
    fn weight(&self) -> u64 {
        match self {
            Value::Noop => 0,
            Value::Command(command) => command.weight(),
        }
    }
}

/// A value and the ballot at which it was accepted.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Entry<C> {
    /// The ballot of the `Accept` that stored the value. [`Ballot::ZERO`] for a value that was learned as chosen
    /// and that this replica never voted for; such a slot always lies below the chosen prefix's end.
    pub ballot: Ballot,
    /// The value.
    pub value: Value<C>,
}

/// A message between replicas. `S` is one chunk of a snapshot.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Message<C, S = ()> {
    /// Phase 1a, for all slots at once from the sender's first unchosen one.
    Prepare {
        /// The sender's new ballot.
        ballot: Ballot,
        /// The sender's first unchosen slot; a later one if the receiver has reported those before it.
        from: Slot,
    },
    /// Phase 1b: the sender will accept nothing at a lower ballot.
    Promise {
        /// The ballot promised.
        ballot: Ballot,
        /// The sender knows every slot before this one to be chosen; its entries for those are final.
        chosen: Slot,
        /// `Prepare::from`: the slot of the first item of `accepted`.
        first: Slot,
        /// The entries that the sender has accepted from `first` on. The last item is never `None`.
        accepted: Vec<Option<Entry<C>>>,
        /// Whether more entries follow that did not fit into this message. The receiver requests them by `Prepare`.
        more: bool,
    },
    /// The reply to a message whose ballot is below the sender's promise.
    Reject {
        /// The ballot that the sender has promised.
        promised: Ballot,
    },
    /// Phase 2a, for a run of slots.
    Accept {
        /// The leader's ballot.
        ballot: Ballot,
        /// The first slot that this ballot proposes: the leader's first unchosen one when phase 1 ended.
        floor: Slot,
        /// The slot of the first of the values.
        first: Slot,
        /// The values proposed. Never empty.
        values: Batch<Value<C>>,
        /// The leader knows every slot before this one to be chosen.
        chosen: Slot,
    },
    /// Phase 2b, cumulative. For every slot from the ballot's floor up to `upto`, the sender has this ballot's value
    /// on disk: accepted at this ballot, or known to be chosen, in which case no ballot proposes another.
    Accepted {
        /// The ballot accepted.
        ballot: Ballot,
        /// One past the last slot acknowledged.
        upto: Slot,
    },
    /// The leader's heartbeat, which carries the end of the chosen prefix.
    Commit {
        /// The leader's ballot.
        ballot: Ballot,
        /// The leader knows every slot before this one to be chosen.
        chosen: Slot,
    },
    /// A request for chosen values.
    CatchUp {
        /// The sender's first unchosen slot.
        from: Slot,
    },
    /// Chosen values.
    Learn {
        /// The slot of the first entry.
        first: Slot,
        /// Entries that are final. Their ballots are those of the sender's log, and mean nothing to the receiver.
        entries: Batch<Entry<C>>,
        /// The sender knows every slot before this one to be chosen: perhaps more than it sends at once.
        chosen: Slot,
    },
    /// One chunk of a snapshot, for a member that lacks chosen values which the sender has compacted.
    Snapshot {
        /// The snapshot is the state after exactly the slots before this one, which are all chosen.
        upto: Slot,
        /// The chunk's index, from 0.
        at: u32,
        /// The total number of chunks. At least one.
        of: u32,
        /// The chunk.
        chunk: S,
    },
    /// A request for the next chunks of a snapshot. The sender has all earlier chunks on its disk.
    Fetch {
        /// The sender's first unchosen slot.
        from: Slot,
        /// The snapshot, identified by its end slot.
        upto: Slot,
        /// The first chunk that is missing.
        at: u32,
    },
    /// A leader asks the receiver to confirm that it has promised no higher ballot. Used for linearizable reads, and
    /// for the quorum check when the receiver has been silent.
    Probe {
        /// The leader's ballot.
        ballot: Ballot,
        /// The round of probes at this ballot: at least 1 for reads, and 0 for the quorum check.
        round: u64,
    },
    /// The reply to a probe: the sender had promised nothing above `ballot` when it received that probe.
    Alive {
        /// `Probe::ballot`.
        ballot: Ballot,
        /// `Probe::round`.
        round: u64,
    },
    /// Asks whether the receiver would promise `ballot`. It promises nothing; the sender campaigns only if a
    /// quorum would.
    PreVote {
        /// The ballot that the sender would campaign with.
        ballot: Ballot,
        /// The sender's first unchosen slot.
        from: Slot,
    },
    /// Grants a pre-vote: the sender would promise `ballot`, and has not heard from a leader recently.
    PreGrant {
        /// `PreVote::ballot`.
        ballot: Ballot,
    },
    /// Announces the sender's disk. The sender may not vote until enough others know it as its first disk.
    Introduce {
        /// The epoch of the sender's disk.
        epoch: u64,
    },
    /// The reply to `Introduce`: the first disk of the receiver that the sender has heard of.
    Known {
        /// The epoch of that disk.
        epoch: u64,
    },
    /// Transfers leadership: the leader of `ballot` tells the receiver to campaign immediately.
    TimeoutNow {
        /// The leader's ballot.
        ballot: Ballot,
    },
}
