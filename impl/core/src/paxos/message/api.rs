//! The interface between a replica and its caller, which is usually a [`Server`](super::super::server::Server).

use super::{Slot, Value};
use crate::batch::Batch;
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};

/// A request to the replicated log from its caller, usually the server.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Request<C> {
    /// Propose this command for the log.
    Submit(C),
    /// Get the read index for a linearizable read. The caller performs the read itself.
    Confirm,
    /// Transfer leadership from this replica to another.
    Transfer {
        /// The replica that is to lead.
        to: NodeId,
    },
    /// Finish the commands in flight, transfer leadership, and do not campaign again until a restart.
    Stop,
}

/// A response to a client.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Response {
    /// This replica is not the leader, or is transferring leadership.
    NotLeader {
        /// The current or next leader, as far as this replica knows.
        leader: Option<NodeId>,
    },
    /// The command will be proposed for this slot, as long as this replica leads.
    Queued {
        /// The slot.
        slot: Slot,
    },
    /// The window and the queue are full, or too many reads are waiting. Retry after some of them complete.
    Full,
    /// The read index for a linearizable read. This replica was still the leader after the request arrived.
    /// So every write that was acknowledged before the request is in a slot below `index`. Every slot before
    /// `index` has already been announced as chosen.
    Confirmed {
        /// A read that has seen every slot before this one is linearizable.
        index: Slot,
    },
    /// The leadership transfer is complete: this replica no longer leads.
    Transferred {
        /// The new leader, as far as this replica knows.
        leader: Option<NodeId>,
    },
    /// The leadership transfer failed, and this replica still leads. The possible causes are: the target is
    /// not another voting replica; another transfer is in progress; `Config::peer_window` is 0, so the
    /// target's progress is not tracked; the target did not take over in time.
    NotTransferred,
    /// The replica will stop, and will publish [`Notice::Stopped`] when it has stopped.
    Stopping,
}

/// A notification from a replica to the program that hosts it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Notice<C> {
    /// These slots are chosen. After each start, a replica announces every chosen slot once and in order. It
    /// begins at slot 0, or at the end of the snapshot on its disk. It skips the slots that an installed
    /// snapshot covers ([`Notice::Installed`]).
    Chosen {
        /// The first slot.
        first: Slot,
        /// The chosen values of the slots from `first` on.
        values: Batch<Value<C>>,
    },
    /// The replica's role has changed.
    Role(ReplicaRole),
    /// A snapshot from another replica was installed. The caller restores its state from `Durable::snapshot`,
    /// and the next chosen slot to be announced is `upto`.
    Installed {
        /// One past the last slot that the snapshot covers.
        upto: Slot,
    },
    /// The replica abandoned a partly received snapshot, and is receiving another one from its first chunk.
    /// Either the sender no longer has the earlier snapshot, or the sender has changed.
    StartedAnew {
        /// One past the last slot that the new snapshot covers.
        upto: Slot,
    },
    /// The replica has finished its work after [`Request::Stop`], and the process may exit. Until then the
    /// replica still votes, but it never campaigns.
    Stopped,
    /// Enough peers have recorded the epoch (unique id) of the replica's disk, so the replica votes from now
    /// on.
    Admitted,
    /// This replica's disk was replaced: a peer has recorded another disk epoch (unique disk id) for it. The
    /// replica can still be admitted if enough other peers record its current epoch. Otherwise it never votes
    /// again under its id, and only learns values and serves catch-up requests. Published at most once per
    /// incarnation.
    Refused {
        /// The peer that has recorded the epoch of the replaced disk.
        by: NodeId,
        /// The epoch (unique id) of the disk that this replica had before its disk was replaced.
        epoch: u64,
    },
}

/// A replica's role in the cluster.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum ReplicaRole {
    /// Accepts proposals and learns chosen values.
    Follower,
    /// Runs phase 1 to become the leader.
    Candidate,
    /// Proposes values.
    Leader,
}

/// The timers of a replica.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum TimerKind {
    /// Starts an election after a period without a leader. On a leader, it is the timeout for the quorum
    /// check and for a leadership transfer.
    Election,
    /// Makes a leader send a heartbeat.
    Heartbeat,
    /// Makes a leader resend unacknowledged proposals.
    Resend,
    /// Schedules background work of the log's caller, such as writing the next chunk of a snapshot.
    /// The I/O shell may make this timer arbitrarily short. The log itself neither arms nor handles it.
    Capture,
}
