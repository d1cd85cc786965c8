//! The volatile state of a replica, which a crash erases.

mod config;
mod durable;
mod invariants;

pub use config::Config;
pub use durable::{Durable, Partial, Snapshot, Write};

use super::message::{Ballot, Entry, ReplicaRole, Slot, Value};
use super::quorum::Tally;
use quorate_flat::Map;
use quorate_machine::{NodeId, Plain, RequestId, Weigh};
use serde::{Deserialize, Serialize};

/// One Multi-Paxos replica: acceptor, proposer and learner. This value is its entire state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Replica<C, S = ()> {
    pub(super) id: NodeId,
    pub(super) config: Config,
    /// This replica's incarnation number, which distinguishes its ballots from those before a restart.
    pub(super) incarnation: u32,
    /// The disk as it will be once every write so far is durable.
    pub(super) durable: Durable<C, S>,
    /// Every slot before this one is known to be chosen. May be ahead of `durable.chosen`.
    pub(super) chosen: Slot,
    /// The highest ballot that this replica has seen, if that is above its promised ballot; otherwise [`Ballot::ZERO`].
    pub(super) heard: Ballot,
    /// Whether the leader of the promised ballot has sent a `Commit` since `heard` was recorded.
    #[serde(rename = "is_outlived")]
    pub(super) is_heard_stale: bool,
    /// The end of the slots that this replica has acknowledged at the promised ballot; `None` until it
    /// receives an `Accept` of that ballot.
    pub(super) acknowledged: Option<Slot>,
    /// The peers that have recorded the epoch (unique id) of this replica's disk. Empty once the replica may
    /// vote.
    pub(super) known_by: Tally,
    /// Whether this replica's disk was replaced: a peer has reported another disk epoch for this replica.
    pub(super) refused: bool,
    /// Whether this replica was asked to stop, and so no longer campaigns.
    pub(super) stopped: bool,
    /// Whether the election timer has fired since this replica last heard from a leader. Only used with pre-votes.
    #[serde(rename = "lonely")]
    pub(super) suspects_leader: bool,
    /// The pre-vote in progress, if any.
    pub(super) poll: Option<Poll>,
    /// The snapshot and log that this replica keeps for each member that is receiving a snapshot from it, or
    /// is catching up after one.
    pub(super) pins: Map<NodeId, Pin<S>>,
    pub(super) role: Role<C>,
}

/// The snapshot and log suffix that this replica keeps while it sends a snapshot to one member.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Pin<S> {
    /// The snapshot that the member is receiving; `None` once the member has it.
    pub(super) snapshot: Option<Snapshot<S>>,
    /// The first log slot to keep for the member. It has all earlier slots, or gets them with the snapshot.
    pub(super) from: Slot,
}

/// A pre-vote in progress: the intended ballot, and the replicas that have granted it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Poll {
    pub(super) ballot: Ballot,
    pub(super) grants: Tally,
}

/// The state that is specific to a replica's role. A candidate or leader always uses the replica's promised ballot.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Role<C> {
    Follower,
    Candidate(Candidate<C>),
    Leader(Leader<C>),
}

/// The promises that a candidate has received.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Candidate<C> {
    pub(super) promises: Tally,
    /// The replicas whose promise is split over several messages and still incomplete, each with the end of
    /// the slots that it has reported so far.
    pub(super) reported: Map<NodeId, Slot>,
    /// For each unchosen slot, the entry with the highest ballot in the promises so far.
    pub(super) best: Map<Slot, Entry<C>>,
}

impl<C> Default for Candidate<C> {
    fn default() -> Self {
        Candidate { promises: Tally::default(), reported: Map::new(), best: Map::new() }
    }
}

/// The state of a leader and its proposals.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Leader<C> {
    /// The first slot that this leader proposes with its ballot.
    pub(super) floor: Slot,
    /// The slot of the next proposal.
    pub(super) next: Slot,
    /// For each replica, the end of the unchosen slots that it has acknowledged; slot 0 if it has acknowledged none.
    pub(super) acked: Vec<Slot>,
    /// The commands that are queued and not yet proposed.
    pub(super) queue: Vec<Value<C>>,
    /// The total weight (approximate size in bytes) of the queued commands.
    pub(super) weight: u64,
    /// The progress of each member, including observers. Empty if `Config::peer_window` is 0.
    pub(super) peers: Vec<Progress>,
    pub(super) reads: Reads,
    pub(super) transfer: Option<Transfer>,
    /// For the quorum check: whether each replica has responded in this period. Empty if the check is off.
    pub(super) answered: Vec<bool>,
    /// For the quorum check: the slots before this one must be on the leader's own disk when the period ends.
    #[serde(rename = "owed")]
    pub(super) due_on_disk: Slot,
}

/// The leader's view of one member's progress.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Progress {
    /// The member has every slot from the ballot's first slot up to this one, or was sent them as catch-up data.
    pub(super) matched: Slot,
    /// One past the slots that were sent to the member. At least `matched`.
    pub(super) sent: Slot,
    /// The member has reported that its disk holds every slot from the ballot's first slot up to this one.
    /// This can be below `matched`, because catch-up messages may be lost.
    pub(super) holds: Slot,
    /// Whether the member has made no progress since the resend timer last fired.
    pub(super) quiet: bool,
    /// The last catch-up message sent to the member, which is not sent again in the same heartbeat period. It
    /// is `(first slot, 0)` for log entries, and `(snapshot end, chunk group + 1)` for snapshot chunks.
    #[serde(rename = "taught")]
    pub(super) last_catch_up: Option<(Slot, u32)>,
}

/// The reads that wait for their read index.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Reads {
    /// The end of the slots that the leader proposed again after phase 1. Reads wait until these slots are
    /// chosen, because they may hold writes that an earlier leader acknowledged. 0 once they are chosen, or
    /// if reads are disabled.
    pub(super) floor: Slot,
    /// The number of the last probe round.
    pub(super) round: u64,
    /// The replicas that have replied in the current probe round. Empty between rounds.
    pub(super) alive: Tally,
    /// The waiting reads, sorted by probe round. First come the confirmed reads, which wait for their slots
    /// to be chosen. Then come the reads of the current round, and then those that arrived during that round.
    pub(super) waiting: Vec<Waiting>,
}

/// A waiting read.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Waiting {
    pub(super) id: RequestId,
    /// The round of probes that the read needs; 0 once it is confirmed.
    pub(super) round: u64,
    /// The read index: the answer must reflect every slot before it.
    pub(super) index: Slot,
}

/// A leadership transfer in progress.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Transfer {
    /// The replica that is to take over. `None` while a stopping leader is still finishing its commands in flight.
    pub(super) to: Option<NodeId>,
    /// The request that asked for the transfer; `None` if the leader is handing over because it is stopping.
    pub(super) id: Option<RequestId>,
    /// Whether `TimeoutNow` was sent to the successor.
    #[serde(rename = "told")]
    pub(super) is_timeout_now_sent: bool,
}

/// The weight of a slot with these contents, as the limits `pin_bytes` and `log_bytes` count it.
pub(super) fn slot_weight<C: Weigh>(held: Option<(Ballot, &Value<C>)>) -> u64 {
    Config::SLOT + held.map_or(0, |(_, value)| value.weight())
}

impl<C: Plain, S: Plain> Replica<C, S> {
    /// The id of this replica.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// The cluster's configuration.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// This replica's incarnation number.
    pub fn incarnation(&self) -> u32 {
        self.incarnation
    }

    /// The disk as it will be once every write so far is durable.
    pub fn durable(&self) -> &Durable<C, S> {
        &self.durable
    }

    /// The highest ballot promised, perhaps not yet on disk.
    pub fn promised(&self) -> Ballot {
        self.durable.promised
    }

    /// The highest ballot that this replica has seen above its promised ballot; [`Ballot::ZERO`] if there is none.
    pub fn heard(&self) -> Ballot {
        self.heard
    }

    /// Every slot before this one is known to be chosen.
    pub fn chosen(&self) -> Slot {
        self.chosen
    }

    /// The replica's current role.
    pub fn standing(&self) -> ReplicaRole {
        match self.role {
            Role::Follower => ReplicaRole::Follower,
            Role::Candidate(_) => ReplicaRole::Candidate,
            Role::Leader(_) => ReplicaRole::Leader,
        }
    }

    /// The current leader's ballot, as far as this replica knows. Normally that is the highest ballot seen.
    /// It is the promised ballot if that ballot's leader has sent a `Commit` after the higher one was seen.
    pub fn follows(&self) -> Ballot {
        if self.is_heard_stale { self.promised() } else { self.promised().max(self.heard) }
    }

    /// The leader, as far as this replica knows.
    pub fn leader(&self) -> Option<NodeId> {
        let ballot = self.follows();
        // A replica's own ballot names no leader while it campaigns, or after it has stepped down.
        let is_self_without_leading = ballot.node == self.id && self.leading().is_none();
        if ballot == Ballot::ZERO || is_self_without_leading { None } else { Some(ballot.node) }
    }

    /// On a leader: the first slot that its ballot proposes, and the slot of its next proposal.
    pub fn proposed(&self) -> Option<(Slot, Slot)> {
        self.leading().map(|leader| (leader.floor, leader.next))
    }

    /// On a leader with a quorum check: the replicas that have responded in this period, including itself.
    pub fn answered(&self) -> impl Iterator<Item = NodeId> {
        let answered: &[bool] = match self.leading() {
            Some(leader) => &leader.answered,
            None => &[],
        };
        (0..).map(NodeId).zip(answered).filter(|(_, answered)| **answered).map(|(node, _)| node)
    }

    pub(super) fn leading(&self) -> Option<&Leader<C>> {
        if let Role::Leader(leader) = &self.role { Some(leader) } else { None }
    }

    /// Whether this replica may vote: see [`Durable::may_vote`].
    pub fn is_admitted(&self) -> bool {
        self.durable.may_vote()
    }

    /// Whether this replica's disk was replaced: a peer has reported another disk epoch for this replica.
    pub fn is_refused(&self) -> bool {
        self.refused
    }

    /// Whether this replica was asked to stop, and so no longer campaigns.
    pub fn is_stopped(&self) -> bool {
        self.stopped
    }

    /// Whether this member is an observer, which learns but never votes.
    pub fn is_observer(&self) -> bool {
        !self.config.members().votes(self.id)
    }

    /// The other replicas that vote.
    pub(super) fn peers(&self) -> impl Iterator<Item = NodeId> + use<C, S> {
        let id = self.id;
        self.config.members().voters().filter(move |peer| *peer != id)
    }
}
