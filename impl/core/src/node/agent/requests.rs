//! Reads and writes. A write goes through the log. A read that must be fresh waits for a confirmed heartbeat, like ZooKeeper's sync.

use super::Agent;
use super::host::Host;
use super::message::{CatalogReply, CatalogRequest, Consistency};
use crate::node::entry::Command;
use quorate_machine::{Connection, Replicated};

/// Whether the request is a read that the node may answer from its present state.
fn is_local(request: &CatalogRequest, host: &Host) -> bool {
    let (consistency, seen) = match request {
        CatalogRequest::Read { consistency, seen, .. } => (*consistency, *seen),
        CatalogRequest::Execute(transaction, consistency) if transaction.is_read_only() => (*consistency, 0),
        _ => return false,
    };

    let is_fresh_enough = match consistency {
        Consistency::Stale => true,
        Consistency::Default => host.leads && host.heartbeats.is_ready(),
        Consistency::Consistent => false,
    };

    // A client that has seen more comes from a node that is ahead, or from another cluster. Only the leader can tell.
    is_fresh_enough && seen <= host.index
}

fn answer(on: Connection, request: &CatalogRequest, host: &mut Host) {
    let reply = match request {
        CatalogRequest::Read { query, cached, .. } => match host.catalog.index(query) {
            index if index == *cached => CatalogReply::Unchanged,
            index => CatalogReply::Found(index, host.catalog.query(query).into()),
        },
        CatalogRequest::Execute(reads, _) => {
            CatalogReply::Executed(host.catalog.clone().apply(host.index, reads))
        }
        _ => return,
    };
    host.reply(on, reply);
}

impl Agent {
    pub(super) fn call(&mut self, on: Connection, request: CatalogRequest, host: &mut Host) {
        match request {
            CatalogRequest::Start(_) => {}
            CatalogRequest::Probed(probe, status, output) => self.count_result(&probe, status, output, host),
            CatalogRequest::Watch(query, consistency, index) => {
                self.watches.add(on, query, consistency, index, host)
            }
            _ if host.catalog.is_used() && is_local(&request, host) => answer(on, &request, host),
            // An isolated node proposes nothing, since that could take effect long after the client has given up.
            _ => {
                self.held.insert(on, request);
            }
        }
    }

    /// Begins a request that was held.
    pub(super) fn begin(&mut self, on: Connection, request: CatalogRequest, host: &mut Host) {
        match request {
            CatalogRequest::Execute(transaction, _) if !transaction.is_read_only() => {
                self.proposed.insert(on);
                host.proposer.propose(on, Command::Catalog(transaction));
            }
            _ => {
                self.confirming.insert(on, request);
                host.heartbeats.begin_sync(on);
            }
        }
    }

    /// The node has executed every write that was acknowledged before this read began.
    pub(in crate::node) fn confirm(&mut self, on: Connection, host: &mut Host) {
        if let Some(request) = self.confirming.remove(&on) {
            answer(on, &request, host);
        }
    }

    /// Forgets a request. A transaction that is already proposed still executes.
    pub(in crate::node) fn cancel(&mut self, on: Connection) {
        self.held.remove(&on);
        self.confirming.remove(&on);
        self.proposed.remove(&on);
        self.watches.remove(on);
    }
}
