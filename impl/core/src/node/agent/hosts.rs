//! What a server does for the agents of application hosts. Any ready server takes a heartbeat, and passes it to the leader, which keeps
//! the host's deadline in memory.

use super::Agent;
use super::host::Host;
use crate::catalog::{Name, Operation, Timer};
use crate::node::catalog_message::{CatalogReply, CatalogRequest};
use crate::node::message::Peer;
use smol_str::StrExt;

/// Whether the request comes from a host's agent, and must go to another server or wait for an upgrade.
///
/// Readiness is not enough: its timeout adapts, and can grow as long as the host's.
pub(super) fn must_turn_away(request: &CatalogRequest, host: &Host) -> bool {
    let is_from_host = match request {
        CatalogRequest::HostHeartbeat { .. } => true,
        CatalogRequest::Execute(transaction, _) => {
            transaction.operations.iter().any(|operation| matches!(operation, Operation::SyncHost(..)))
        }
        _ => false,
    };
    is_from_host && (host.state.format() == 0 || !host.heartbeats.reaches_leader())
}

/// Passes a live host's heartbeat to the leader, and returns what this server knows of the host.
pub(super) fn relay_heartbeat(node: &str, id: &str, host: &mut Host) -> CatalogReply {
    let status = host.catalog.host_status(node, id);
    if status.as_ref().is_ok_and(|status| status.is_alive)
        && let Some(leader) = host.state.leader()
    {
        host.effects.send(leader, Peer::HostHeartbeat(node.to_ascii_lowercase_smolstr()).into());
    }
    CatalogReply::Host(status)
}

impl Agent {
    /// Restarts the timer of a host whose heartbeat has arrived, unless it is already due.
    pub(in crate::node) fn note_host_heartbeat(&mut self, node: Name, host: &Host) {
        let timer = Timer::Host(node);
        if self.is_waiting_for(&timer) {
            self.schedule(&timer, host);
        }
    }
}
