//! The messages of the audit, which detects disks that have lost synced writes. In these messages, nodes tell
//! each other what they have synced and which entries they have executed.

use super::fault::Fault;
use crate::paxos::history::Position;
use crate::paxos::{Ballot, Slot};
use serde::{Deserialize, Serialize};

/// What a node knows about a peer's disk and its history of executed entries.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct PeerHealth {
    /// Whether the peer may vote and is not quarantined.
    pub votes: bool,
    /// Whether the peer's history of executed entries differs from this node's.
    pub differs: bool,
    /// The reason why the peer is quarantined.
    pub fault: Option<Fault>,
}

/// A node's description of what it has synced and executed, which its peers check to detect lost writes. It
/// is sent only after all the state that it describes is durable.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Statement {
    pub(super) synced: Synced,
    pub(super) position: Position,
    pub(super) tail: Tail,
    /// Whether the sender may vote. This is false for an observer, and for a node whose new disk the cluster
    /// has not yet accepted.
    pub(super) has_vote: bool,
    /// Whether the sender asks the leader to restore its right to vote. A voter loses that right when its
    /// disk is replaced. If `auto_replace` is set, it asks once it has caught up.
    pub(super) wants_vote: bool,
    pub(super) fault: Option<Fault>,
    /// Set only if this statement is a reply to a peer's statement. Holds the result of checking the peer's
    /// statement.
    pub(super) review: Option<Review>,
    pub(super) wants_reply: bool,
}

/// A node's answer to a peer's audit statement. It says whether the two nodes have executed different
/// entries, and what the node remembers about the peer's disk.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Review {
    /// The process whose statement this review answers.
    pub(super) run: Run,
    pub(super) differs: bool,
    pub(super) remembered: Option<Synced>,
    /// The number of commands that the process `run` has proposed, according to the reviewing node's log.
    /// `None` if that log has a command with a higher start counter from the same disk, which shows that the
    /// disk was rolled back.
    pub(super) commands: Option<u64>,
}

/// One incarnation of a node's process. The nonce distinguishes two incarnations that started from the same
/// disk state, and so have the same start number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Run {
    pub(super) disk: u64,
    pub(super) start: u32,
    pub(super) nonce: u64,
}

/// What a node has synced to its disk. On a correct disk these values never decrease within a configuration,
/// so a decrease proves that writes were lost.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Synced {
    pub(super) run: Run,
    pub(super) configuration: u64,
    /// The promised ballot. Both `promised` and `end` (the end of the log) may decrease when the node enters
    /// a new configuration.
    pub(super) promised: Ballot,
    pub(super) end: Slot,
}

impl Synced {
    /// Whether a disk that never loses synced writes could have reached this state from the state `earlier`.
    pub(super) fn follows(&self, earlier: &Synced) -> bool {
        let has_start = self.run == earlier.run || self.run.start > earlier.run.start;
        let has_votes = if self.configuration == earlier.configuration {
            self.promised >= earlier.promised && self.end >= earlier.end
        } else {
            self.configuration > earlier.configuration
        };
        has_start && has_votes
    }
}

/// The end of a log's gap-free prefix, with the newest ballot in that prefix. A log with a greater `Tail` is
/// more up to date.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Tail {
    pub(super) configuration: u64,
    pub(super) ballot: Ballot,
    pub(super) end: Slot,
}
