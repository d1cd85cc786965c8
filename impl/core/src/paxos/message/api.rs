//! The interface between a replica and the layer above it, which is usually a [`Server`](super::super::server::Server).

use super::{Slot, Value};
use crate::batch::Batch;
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};

/// A request to the log from the layer above.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Request<C> {
    /// Propose this command for the log.
    Submit(C),
    /// Get the read index for a linearizable read. The layer above performs the read itself.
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
    /// The read index. This replica was still the leader after the request arrived, so every write acknowledged
    /// before then is below `index`. Every slot before `index` has been announced as chosen.
    Confirmed {
        /// A read that has seen every slot before this one is linearizable.
        index: Slot,
    },
    /// The transfer is over: this replica no longer leads.
    Transferred {
        /// The new leader, as far as this replica knows.
        leader: Option<NodeId>,
    },
    /// The transfer failed, and this replica still leads. The target is not another voting replica, another transfer
    /// is in progress, peers' progress is not tracked (`Config::peer_window` is 0), or the target timed out.
    NotTransferred,
    /// The replica will stop; [`Notice::Stopped`] tells when it has.
    Stopping,
}

/// A notification from a replica to its own process.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Notice<C> {
    /// These slots are chosen. Each incarnation announces every slot once and in order, from 0 or from the end of
    /// the snapshot on its disk. Slots that a later [`Notice::Installed`] covers are skipped.
    Chosen {
        /// The first slot.
        first: Slot,
        /// The values from there on.
        values: Batch<Value<C>>,
    },
    /// The replica's role has changed.
    Role(ReplicaRole),
    /// A snapshot from another replica was installed. The layer above restores its state from `Durable::snapshot`,
    /// and the next chosen slot to be announced is `upto`.
    Installed {
        /// One past the last slot that the snapshot covers.
        upto: Slot,
    },
    /// A partly received snapshot was abandoned for another, which starts at its first chunk. Either the sender no
    /// longer has the earlier snapshot, or the sender has changed.
    StartedAnew {
        /// One past the last slot that the new snapshot covers.
        upto: Slot,
    },
    /// The replica has finished its work after [`Request::Stop`], but still responds to other replicas. Exit the
    /// process soon: a stopped replica grants pre-votes even while a healthy leader exists.
    Stopped,
    /// Enough other replicas know this disk as the replica's first one, so it votes from now on.
    Admitted,
    /// Another replica knows an earlier, lost disk of this one. Unless enough others know this disk as the first, the
    /// replica never votes again under its id; it only learns and serves catch-up. Published once per incarnation.
    Refused {
        /// The replica that knows the earlier disk.
        by: NodeId,
        /// The epoch of that disk.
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
    /// Starts an election after a period without a leader. On a leader, it times the quorum check and transfers.
    Election,
    /// Makes a leader send a heartbeat.
    Heartbeat,
    /// Makes a leader resend unacknowledged proposals.
    Resend,
    /// Schedules background work of the layer above, such as the next chunk of a snapshot. The shell may make it
    /// arbitrarily short. The log itself neither arms nor handles it.
    Capture,
}
