//! The progress reports that nodes exchange, even when they are in different configurations.

use super::fault::Fault;
use crate::lock::Zxid;
use serde::{Deserialize, Serialize};

/// The progress of a node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Progress {
    /// The number of the node's configuration.
    pub configuration: u64,
    /// Whether the node has executed an entry from a leader of its current configuration. If so, a quorum of
    /// that configuration's voters has all the entries before that entry on disk.
    pub is_established: bool,
    /// The zxid of the node's last executed entry.
    pub zxid: Zxid,
    /// The epoch (unique id) of the node's disk.
    pub disk: u64,
    /// Whether the node can vote now. This is false for an observer, for a failed or quarantined node, and
    /// for a node whose new disk the cluster has not yet accepted.
    pub votes: bool,
}

impl Progress {
    /// Whether this progress proves that an entry was committed in the configuration with the given number.
    /// From then on, the servers that this configuration removed may shut down.
    pub(super) fn establishes(&self, configuration: u64) -> bool {
        self.configuration > configuration || (self.configuration == configuration && self.is_established)
    }
}

/// A poll, which asks a peer for its progress, or the reply to a poll. Both carry the sender's progress.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Report {
    pub(super) progress: Progress,
    /// The epoch (unique id) of the receiver's disk, as recorded in the sender's configuration. If the
    /// receiver's disk has another epoch, the receiver must not vote.
    pub(super) expected_disk: Option<u64>,
    /// The tick at which the progress poll was sent, on the polling node's clock. A reply echoes it.
    pub(super) polled: u64,
    pub(super) is_reply: bool,
}

/// The health data that a server sends to its peers, which show it to operators. The program that runs the
/// `Node` sends and receives this data. The `Node` itself does not use it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Vitals {
    /// The number of the server's configuration.
    pub configuration: u64,
    /// The zxid of the server's last executed entry.
    pub zxid: u64,
    /// Whether the server may vote. A server with a new data directory may not, until the cluster has
    /// accepted that directory.
    pub votes: bool,
    /// Whether the server is ready to open sessions.
    pub is_ready: bool,
    /// Whether the server was asked to stop.
    pub is_stopping: bool,
    /// Whether the server is receiving a snapshot.
    pub is_receiving: bool,
    /// The reason why the server is quarantined, if it is.
    pub fault: Option<Fault>,
    /// The recent duration of one disk sync, in milliseconds.
    pub sync_ms: u64,
    /// How long the disk sync in progress has been running, in milliseconds; 0 if there is none.
    pub pending_sync_ms: u64,
}
