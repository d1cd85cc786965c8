//! The entries of the log.
//!
//! These types are a stored format, and their encoding is positional. Never reorder or change a variant or a field, or the way in which
//! an entry executes: append a new variant.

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
    /// For a stop entry: the configuration that it proposes.
    pub fn stop(&self) -> Option<&Membership> {
        let EntryKind::Client { proposal, .. } = &self.0 else { return None };
        if let Command::Stop(next) = &*proposal.command { Some(next) } else { None }
    }
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) enum EntryKind {
    /// A command of a client, with the leader's time of day.
    Client { proposal: Proposal, at_ms: u64 },
    /// The first entry of a leader. It has no effect after that of a higher ballot.
    Lead { ballot: Ballot, limits: Limits },
    /// Ends a silent session, unless another leader has taken over or the client has reconnected since.
    Expire { ballot: Ballot, session: SessionId, connection: u32 },
    /// Removes more ephemeral nodes of a session that is ending.
    Sweep { session: SessionId },
    /// Removes a container or a TTL node, if it is still due at the leader's time of day.
    Reap { path: String, at_ms: u64 },
    /// Every member can read this format. The first such entry begins the running hash, which the leader's ballot seeds.
    Upgrade { ballot: Ballot, format: u32 },
    /// Replaces a setting of the cluster. Needs format 2.
    Set(Setting),
    /// Shows the members of configuration 0 in `/zookeeper/config`. It has no effect in any other configuration. Needs format 2.
    ListMembers { text: String, at_ms: u64 },
}

/// A command with its position among those of its proposer.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Proposal {
    pub(super) proposer: ProposerId,
    /// Counts from 0. The command executes only directly after its predecessor, so a copy or an early arrival has no effect.
    pub(super) sequence: u64,
    pub(super) command: Arc<Command>,
}

/// One run of a node's process.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct ProposerId {
    pub(super) node: NodeId,
    /// The epoch of the node's disk. It is needed because `start` begins at 1 again on a new disk.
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
    /// The stop entry. It has an effect only in the configuration directly before this one.
    Stop(Arc<Membership>),
}

/// The weight of an entry without texts and data.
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
