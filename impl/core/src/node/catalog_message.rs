//! The requests for the catalog, and their replies. Each request has its own
//! [`Connection`](quorate_machine::Connection), and closing the connection cancels the request.

use crate::balance::health;
use crate::catalog::{
    Check, Found, HostChanges, HostStatus, Member, Name, Outcome, Query, Refusal, Status, Transaction,
};
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A request for the catalog. The node has no timeout for a request that waits for a quorum, so the calling
/// program must cancel such a request itself.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum CatalogRequest {
    /// Starts the agent, and describes how this server appears in the catalog. This must be the first
    /// request, and has no reply.
    Start(Arc<Member>),
    /// Executes a transaction. A transaction that writes goes through the log, and a read-only transaction is
    /// served with the given consistency. With `Consistent`, a host's inventory also keeps every earlier
    /// [`CatalogRequest::HostUpdate`] of that host from taking effect after it.
    Execute(Transaction, Consistency),
    /// Answers a query.
    Read {
        /// The query.
        query: Query,
        /// How fresh the result must be.
        consistency: Consistency,
        /// The index that the client last got for this query, from any server, or 0. If this cluster issued
        /// that index, the reply's index is at least `seen`.
        seen: u64,
        /// The index of a result that the calling program has cached, or 0. If the cached result is still
        /// current, the reply is [`CatalogReply::Unchanged`].
        cached: u64,
    },
    /// Answers a query once the query's index exceeds the given index, which must come from an earlier reply
    /// of this node.
    Watch(Query, Consistency, u64),
    /// Reports the status and the output of a finished probe. This request has no reply.
    Probed(Probe, Status, Name),
    /// Reports a result for a TTL check of this node, like
    /// [`Operation::Report`](crate::catalog::Operation::Report). If the result equals the stored result, the
    /// TTL restarts without a log entry.
    Report {
        /// The id of the check.
        check: Name,
        /// The status.
        status: Status,
        /// The output.
        output: Name,
    },
    /// Reports that the agent of an application host is alive. The node never queues this request. If the
    /// node cannot serve hosts, for example because it cannot reach the leader, it replies
    /// [`CatalogReply::Interrupted`].
    HostHeartbeat {
        /// The name of the host's catalog node.
        node: Name,
        /// The id of the host's catalog node.
        id: Name,
    },
    /// Like `HostHeartbeat`, from a host that has sent updates since its last inventory. Its records count as intact if
    /// nothing has changed them since `version`.
    HostHeartbeatAt {
        /// The name of the host's catalog node.
        node: Name,
        /// The id of the host's catalog node.
        id: Name,
        /// The [version](crate::catalog::Catalog::host_version) of the host's records after its last update.
        version: u64,
    },
    /// Changes some of the records of an application host, and counts as its heartbeat. The reply is
    /// [`CatalogReply::HostVersion`], or a refusal for lack of room.
    HostUpdate {
        /// The name of the host's catalog node.
        node: Name,
        /// The id of the host's catalog node.
        id: Name,
        /// The [version](crate::catalog::Catalog::host_version) that the host's records must have.
        version: u64,
        /// The changes.
        changes: HostChanges,
    },
}

/// How fresh a read must be. No mode writes to the log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Consistency {
    /// The node answers from its own state, even without a quorum. The exception is a restarted node that may
    /// have served a newer result before the restart: such a node waits for a quorum.
    Stale,
    /// Like `Consistent`, except that a leader in recent contact with a quorum answers at once. The result
    /// can be stale if that leader has just been deposed.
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
    /// The request was interrupted. For a watch, the node has lost its quorum and could miss changes. For a
    /// transaction, the outcome is unknown, because the node caught up by snapshot instead of executing the
    /// entry.
    Interrupted,
    /// The catalog cannot be used yet, because the given member is not known to run a release that can read
    /// the catalog's log entries.
    Unsupported(NodeId),
    /// The reply to [`CatalogRequest::HostHeartbeat`]: the status of that application host, according to this
    /// node's copy of the catalog.
    Host(Result<HostStatus, Refusal>),
    /// The reply to [`CatalogRequest::HostUpdate`]: the new version of the host's records. `None` if they may
    /// differ from what the host expects, which must then send its inventory.
    HostVersion(Option<u64>),
}

/// A health probe that the calling program must run. When the probe ends or times out, the calling program
/// reports the result with [`CatalogRequest::Probed`].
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
