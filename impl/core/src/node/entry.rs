//! The entries of the log.
//!
//! These types are a stored format, and their encoding is positional. Never reorder or change a variant or a
//! field, or the way in which an entry executes: append a new variant.

use super::{access::Caller, config::Limits, membership::Membership, operation::Operation, policy::Setting};
use crate::catalog::Transaction;
use crate::lock::{Password, SessionId};
use crate::paxos::Ballot;
use quorate_machine::{NodeId, Weigh};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// One entry of the log. [`State::apply`](super::State::apply) executes it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Entry(pub(super) EntryKind);

impl Entry {
    /// The membership that this entry proposes, if it is a stop entry (a membership change).
    pub fn stop(&self) -> Option<&Membership> {
        let EntryKind::Client { proposal, .. } = &self.0 else { return None };
        if let Command::Stop(next) = &*proposal.command { Some(next) } else { None }
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum EntryKind {
    /// A client's command, with the leader's wall-clock time.
    Client { proposal: Proposal, at_ms: u64 },
    /// The first entry of a leader's term. It is ignored if a `Lead` entry with a higher ballot was executed
    /// earlier.
    Lead { ballot: Ballot, limits: Limits },
    /// Expires a session that has timed out. The entry is ignored if, after it was proposed, another leader
    /// took over or the client reconnected.
    Expire { ballot: Ballot, session: SessionId, connection: u32 },
    /// Removes the next batch of ephemeral znodes of a session that has ended.
    Sweep { session: SessionId },
    /// Removes a container or a TTL znode, if the znode still qualifies for removal at the leader's
    /// wall-clock time `at_ms`.
    Reap { path: String, at_ms: u64 },
    /// Raises the version of the stored format that the cluster uses. It is proposed once every member can
    /// read `format`. From the first `Upgrade` entry on, each node also keeps a running hash of the entries
    /// that it executes, in order to detect divergence. That entry's `ballot` seeds the hash.
    Upgrade { ballot: Ballot, format: u32 },
    /// Replaces a setting of the cluster. Requires version 2 or later of the stored format.
    Set(Setting),
    /// Writes the initial members to `/zookeeper/config`. The entry is ignored once the membership has
    /// changed. Requires version 2 or later of the stored format.
    ListMembers { text: String, at_ms: u64 },
}

/// A command, with the id of its proposer and its sequence number.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Proposal {
    pub(super) proposer: ProposerId,
    /// The command's position among its proposer's commands, from 0. A command executes only if it is the
    /// proposer's next one, so a duplicate or an out-of-order command has no effect.
    pub(super) sequence: u64,
    pub(super) command: Arc<Command>,
}

/// Identifies one incarnation of a node: one run of its process, from start to exit.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct ProposerId {
    pub(super) node: NodeId,
    /// The unique id of the node's disk. `start`, which counts the node's process starts, is not unique by
    /// itself, because it begins at 1 again on a new disk.
    pub(super) disk: u64,
    pub(super) start: u32,
}

/// A client's request that goes through the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum Command {
    Open {
        timeout_ms: u32,
        password: Password,
    },
    Attach {
        session: SessionId,
        password: Password,
        timeout_ms: u32,
    },
    Close {
        session: SessionId,
        connection: u32,
    },
    Write {
        caller: Caller,
        operation: Operation,
    },
    Multi {
        caller: Caller,
        operations: Vec<Operation>,
    },
    Catalog(Transaction),
    /// The stop entry, which ends a configuration and names the next membership. The entry is ignored unless
    /// its configuration number is one above the current one.
    Stop(Arc<Membership>),
}

/// The base weight of every entry, in bytes. The size of its strings and data is added to this.
const FIXED: u64 = 128;

impl Weigh for Command {
    fn weight(&self) -> u64 {
        let payload = match self {
            Command::Write { caller, operation } => caller.weight() + operation.weight(),
            Command::Multi { caller, operations } => {
                caller.weight() + operations.iter().map(Weigh::weight).sum::<u64>()
            }
            Command::Catalog(transaction) => transaction.weight(),
            Command::Stop(next) => next.weight(),
            Command::Open { .. } | Command::Attach { .. } | Command::Close { .. } => 0,
        };
        FIXED + payload
    }
}

impl Weigh for Entry {
    fn weight(&self) -> u64 {
        match &self.0 {
            EntryKind::Client { proposal, .. } => proposal.command.weight(),
            EntryKind::Reap { path, .. } => FIXED + path.weight(),
            EntryKind::ListMembers { text, .. } => FIXED + text.weight(),
            EntryKind::Lead { .. }
            | EntryKind::Set(_)
            | EntryKind::Expire { .. }
            | EntryKind::Sweep { .. }
            | EntryKind::Upgrade { .. } => FIXED,
        }
    }
}
