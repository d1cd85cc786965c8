//! What nodes tell each other about their progress, whatever configurations they are in.

use super::fault::Fault;
use crate::lock::Zxid;
use serde::{Deserialize, Serialize};

/// The progress of a node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Progress {
    /// The number of its configuration.
    pub configuration: u64,
    /// Whether it has executed an entry of a leader of that configuration. A quorum of the voters then has all earlier entries on disk.
    pub is_established: bool,
    /// The zxid of its last executed entry.
    pub zxid: Zxid,
    /// The epoch of its disk.
    pub disk: u64,
    /// Whether it votes with that disk.
    pub votes: bool,
}

impl Progress {
    /// Whether this shows that a configuration no longer needs the members of earlier ones.
    pub(super) fn establishes(&self, configuration: u64) -> bool {
        self.configuration > configuration || (self.configuration == configuration && self.is_established)
    }
}

/// A poll, or the reply to one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Report {
    pub(super) progress: Progress,
    /// The receiver's disk, according to the sender's configuration.
    pub(super) expected_disk: Option<u64>,
    /// The tick of the polling node at which it sent the poll.
    pub(super) polled: u64,
    pub(super) is_reply: bool,
}

/// What a server tells its peers about its own condition, for their operators. Nodes neither send nor use it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Vitals {
    /// The number of its configuration.
    pub configuration: u64,
    /// The zxid of its last executed entry.
    pub zxid: u64,
    /// Whether its data directory has a vote.
    pub votes: bool,
    /// Whether it opens sessions.
    pub is_ready: bool,
    /// Whether it was asked to stop.
    pub is_stopping: bool,
    /// Whether a snapshot is on its way to it.
    pub is_receiving: bool,
    /// The reason why it is quarantined.
    pub fault: Option<Fault>,
    /// The recent duration of one sync of its disk.
    pub sync_ms: u64,
    /// The age of its unfinished sync; 0 without one.
    pub pending_sync_ms: u64,
}
