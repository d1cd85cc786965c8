//! The agent's reads and writes. A write goes through the log. A read that must be fresh waits until the
//! leader confirms that this node is up to date, like a ZooKeeper `sync`.
//!
//! `Host` is the agent's view of its node. `host.index` is the index of the local state, `seen` the newest
//! index that the client has seen, and `cached` the index of a result that the caller already has.

use super::Agent;
use super::host::Host;
use super::hosts::{must_turn_away, relay_heartbeat, with_fence};
use crate::catalog::Query;
use crate::node::catalog_message::{CatalogReply, CatalogRequest, Consistency};
use crate::node::entry::Command;
use quorate_machine::{Connection, Replicated};

/// Whether the request is a read that the node may answer from its present state.
fn is_local(request: &CatalogRequest, host: &Host) -> bool {
    let (consistency, seen) = match request {
        CatalogRequest::Read { consistency, seen, .. } => (*consistency, *seen),
        // A transaction does not carry the client's last seen index, so use 0.
        CatalogRequest::Execute(transaction, consistency) if transaction.is_read_only() => (*consistency, 0),
        _ => return false,
    };

    let is_fresh_enough = match consistency {
        Consistency::Stale => true,
        Consistency::Default => host.leads && host.heartbeats.is_ready(),
        Consistency::Consistent => false,
    };

    // If the client has seen a higher index than this node has, either this node lags or the index is from
    // another cluster. Such a read must wait for the leader to confirm that this node is up to date.
    is_fresh_enough && seen <= host.index
}

/// The index to return for a query, to a client whose last seen index is `seen`.
fn index_for(query: &Query, seen: u64, host: &Host) -> u64 {
    let index = host.catalog.index(query);

    // A key restored from a backup keeps its old index. If the client saw a higher index for the key in the
    // old cluster, the key was changed after the backup, and the restore has undone that change. In that
    // case, return the index at which the restored cluster began, so that the client notices the change.
    let is_undone = index < seen && seen <= host.first_index;
    if is_undone { host.first_index } else { index }
}

/// Answers a query or a read-only transaction from the local state.
fn answer(connection: Connection, request: &CatalogRequest, host: &mut Host) {
    let reply = match request {
        CatalogRequest::Read { query, seen, cached, .. } => match index_for(query, *seen, host) {
            index if index == *cached => CatalogReply::Unchanged,
            index => CatalogReply::Found(index, host.catalog.query(query).into()),
        },
        CatalogRequest::Execute(reads, _) => {
            // Apply the reads to a clone, because `apply` needs a mutable catalog. Cloning is cheap, since
            // the catalog is copy-on-write.
            CatalogReply::Executed(host.catalog.clone().apply(host.index, reads))
        }
        // Unreachable, because this function is called only for reads.
        _ => return,
    };
    host.reply(connection, reply);
}

impl Agent {
    /// Serves a request at once if it can, and otherwise queues it until [`Agent::advance`] finds the node
    /// ready and registered in the catalog.
    pub(super) fn call(&mut self, connection: Connection, request: CatalogRequest, host: &mut Host) {
        match request {
            _ if must_turn_away(&request, host) => host.reply(connection, CatalogReply::Interrupted),
            CatalogRequest::HostHeartbeat { node, id } => {
                let reply = relay_heartbeat(&node, &id, None, host);
                host.reply(connection, reply);
            }
            CatalogRequest::HostHeartbeatAt { node, id, version } => {
                let reply = relay_heartbeat(&node, &id, Some(version), host);
                host.reply(connection, reply);
            }
            CatalogRequest::Report { check, status, output } => {
                self.report(connection, check, status, output, host)
            }
            // The agent is already running.
            CatalogRequest::Start(_) => {}
            CatalogRequest::Probed(probe, status, output) => {
                self.handle_probe_result(&probe, status, output, host)
            }
            CatalogRequest::Watch(query, consistency, index) => {
                self.watches.add(connection, query, consistency, index, host)
            }
            _ if host.catalog.is_used()
                && is_local(&request, host)
                && !self.may_have_forgotten(&request, host) =>
            {
                answer(connection, &request, host)
            }
            // Hold the request until the node has a quorum. If an isolated node proposed a write, the write
            // could take effect long after the client has given up.
            _ => {
                self.held.insert(connection, request);
            }
        }
    }

    /// Whether the node may have served a newer result for this read before it restarted. Answering from the
    /// local state could then go back in time.
    fn may_have_forgotten(&self, request: &CatalogRequest, host: &Host) -> bool {
        let Some(unconfirmed) = &self.unconfirmed else { return false };

        match request {
            CatalogRequest::Read { query, .. } => unconfirmed.index(query) > host.catalog.index(query),
            CatalogRequest::Execute(reads, _) => {
                unconfirmed.clone().apply(host.index, reads) != host.catalog.clone().apply(host.index, reads)
            }
            _ => false,
        }
    }

    /// Starts a request that was waiting. A write is proposed, and a read waits for the leader to confirm
    /// that this node is up to date.
    pub(super) fn begin(&mut self, connection: Connection, request: CatalogRequest, host: &mut Host) {
        match request {
            CatalogRequest::Execute(transaction, consistency) if !transaction.is_read_only() => {
                let command = Command::Catalog(with_fence(transaction, consistency, host));
                if !self.refuse_growth(connection, &command, host) {
                    self.proposed.insert(connection);
                    host.proposer.propose(connection, command);
                }
            }
            CatalogRequest::HostUpdate { node, id, version, changes } => {
                self.begin_update(connection, node, &id, version, &changes, host);
            }
            _ => {
                self.confirming.insert(connection, request);
                host.heartbeats.begin_sync(connection);
            }
        }
    }

    /// Answers a read, once the node has executed every write that was acknowledged before the read began.
    pub(in crate::node) fn confirm(&mut self, connection: Connection, host: &mut Host) {
        if let Some(request) = self.confirming.remove(&connection) {
            answer(connection, &request, host);
        }
    }

    /// Forgets a request. A transaction that is already proposed still executes.
    pub(in crate::node) fn cancel(&mut self, connection: Connection) {
        self.held.remove(&connection);
        self.confirming.remove(&connection);
        self.proposed.remove(&connection);
        self.trimmed.remove(&connection);
        self.updates.remove(connection);
        self.watches.remove(connection);
    }
}
