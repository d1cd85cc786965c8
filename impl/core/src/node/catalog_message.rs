//! The requests for the catalog, and their replies. Each request has a [`Connection`](quorate_machine::Connection) of its own, and
//! closing that cancels it.

use crate::balance::health;
use crate::catalog::{Check, Found, HostStatus, Member, Name, Outcome, Query, Refusal, Status, Transaction};
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A request for the catalog. It waits while the node has no quorum, so its program must cancel it in time.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum CatalogRequest {
    /// Says how this server appears in the catalog. It must come first, and has no reply.
    Start(Arc<Member>),
    /// Executes a transaction: through the log, or with this consistency if it only reads.
    Execute(Transaction, Consistency),
    /// Answers a query.
    Read {
        /// The query.
        query: Query,
        /// How fresh the result must be.
        consistency: Consistency,
        /// An index that the client got for this query from any server, or 0. The reply's is not lower, if this cluster issued it.
        seen: u64,
        /// The index of a result that the program has kept, or 0. If that is current, the reply is [`CatalogReply::Unchanged`].
        cached: u64,
    },
    /// Answers a query once its index is above this one, which is from an earlier reply of this node.
    Watch(Query, Consistency, u64),
    /// The status and the output of a probe. It has no reply.
    Probed(Probe, Status, Name),
    /// Reports to a TTL check of this node, like [`Operation::Report`](crate::catalog::Operation::Report). If the result is the stored
    /// one, the TTL restarts without a log entry.
    Report {
        /// The id of the check.
        check: Name,
        /// The status.
        status: Status,
        /// The output.
        output: Name,
    },
    /// Says that a host's agent is alive. It never waits: a node that cannot serve hosts replies [`CatalogReply::Interrupted`].
    HostHeartbeat {
        /// The name of the host's node.
        node: Name,
        /// The id of that node.
        id: Name,
    },
}

/// How fresh a read must be. No mode writes to the log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Consistency {
    /// The node answers from its own state, even without a quorum. After a restart it waits for one if it may have had a newer result.
    Stale,
    /// Like `Consistent`, but a leader that is ready answers at once, although it may just have been replaced.
    Default,
    /// The read sees every write that was acknowledged before it began.
    Consistent,
}

/// The reply to a [`CatalogRequest`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum CatalogReply {
    /// The outcome of a transaction.
    Executed(Outcome),
    /// The index and the result of a query.
    Found(u64, Arc<Found>),
    /// The cached result is current.
    Unchanged,
    /// A watch could miss changes, because the node has lost its quorum; or a transaction was executed with an unknown outcome, because
    /// the node caught up by snapshot.
    Interrupted,
    /// The catalog is not in use yet, and this member is not known to run a release that can read its log entries.
    Unsupported(NodeId),
    /// What the node knows of the host whose heartbeat it has taken.
    Host(Result<HostStatus, Refusal>),
}

/// A probe that the program must carry out, and answer with [`CatalogRequest::Probed`] when it ends or times out.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Probe {
    pub(super) check: Arc<Check>,
    pub(super) number: health::Probe,
}

impl Probe {
    /// The check, whose definition says what to probe.
    pub fn check(&self) -> &Check {
        &self.check
    }
}
