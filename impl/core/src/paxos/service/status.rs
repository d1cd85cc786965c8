//! What an operator can see of a replica.

use serde::{Deserialize, Serialize};
use std::time::Duration;

/// What one replica knows about itself and its cluster.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Status {
    /// The id of the leader; `None` until this replica hears one, and once that has been silent for about two
    /// election timeouts. It may be out of date, so do not use it as a lock.
    pub leader: Option<u16>,
    /// The number of log entries that this replica has applied.
    pub applied: u64,
    /// Whether this replica votes. An observer does not, nor does a new directory until it has been given a vote.
    pub is_voter: bool,
    /// The number of log entries that this replica knows to be committed.
    #[serde(default)]
    pub committed: u64,
    /// The number of entries that no snapshot has replaced yet.
    #[serde(default)]
    pub log_entries: u64,
    /// The size of the log on disk, with its checkpoint.
    #[serde(default)]
    pub log_bytes: u64,
    /// The other members, in the order of their ids.
    #[serde(default)]
    pub peers: Vec<PeerStatus>,
    /// Whether this replica has stopped for good, because its history differs from that of a majority of the voters.
    #[serde(default)]
    pub has_diverged: bool,
}

/// What one replica knows about another member.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct PeerStatus {
    /// The member's id.
    pub id: u16,
    /// The time since its last message; `None` if none has arrived since this replica started.
    pub last_contact: Option<Duration>,
    /// The number of committed entries that it has not applied; `None` if it has never reported its progress.
    pub lag: Option<u64>,
    /// Whether it has lately reported that it votes.
    pub is_voter: bool,
    /// Whether its last message has shown another history than this replica's. The two then ignore each other.
    #[serde(default)]
    pub differs: bool,
}
