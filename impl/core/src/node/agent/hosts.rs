//! What a server does for the agents of application hosts. Any ready server takes a heartbeat, and passes it to the leader, which keeps
//! the host's deadline in memory.

use super::Agent;
use super::host::Host;
use crate::catalog::{Name, Operation, Refusal, Timer};
use crate::node::catalog_message::{CatalogReply, CatalogRequest};
use crate::node::entry::Command;
use crate::node::message::Peer;
use crate::node::state::Applied;
use quorate_machine::Connection;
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
    // Without a stamp, the agent sends no inventory.
    if let Some(twin) = host.catalog.live_twin(node, id) {
        return CatalogReply::Host(Err(Refusal::Reserved(twin.clone())));
    }

    let status = host.catalog.host_status(node, id);
    if status.as_ref().is_ok_and(|status| status.is_alive)
        && let Some(leader) = host.state.leader()
    {
        host.effects.send(leader, Peer::HostHeartbeat(node.to_ascii_lowercase_smolstr()).into());
    }
    CatalogReply::Host(status)
}

impl Agent {
    /// Refuses an inventory that exceeds the quota, and proposes the part of it that fits. Also refuses any command for which the
    /// disks have no room. Returns whether it has refused.
    pub(super) fn refuse_growth(
        &mut self,
        connection: Connection,
        command: &Command,
        host: &mut Host,
    ) -> bool {
        let Command::Catalog(transaction) = command else { return false };
        let disk_refusal = host.proposer.disk_refusal(host.state, command);
        let [Operation::SyncHost(inventory, stamp)] = &transaction.operations[..] else {
            let Some(Applied::Catalog(refused, _)) = disk_refusal else { return false };
            host.reply(connection, CatalogReply::Executed(refused));
            return true;
        };
        let refusal = host.state.quota_refusal(command).or(disk_refusal);
        let Some(Applied::Catalog(refused, _)) = refusal else { return false };

        // Under another stamp, the records that this server has are not the ones to keep.
        let status = host.catalog.host_status(&inventory.node.name, &inventory.node.id);
        if !status.is_ok_and(|status| status.stamp == *stamp) {
            host.reply(connection, CatalogReply::Interrupted);
        } else if let Some(fitted) = host.state.fit_inventory(inventory) {
            self.trimmed.insert(connection, refused);
            let sync = vec![Operation::SyncHost(fitted.into(), *stamp)];
            host.proposer.propose(connection, Command::Catalog(sync.into()));
        } else {
            host.reply(connection, CatalogReply::Executed(refused));
        }
        true
    }

    /// Restarts the timer of a host whose heartbeat has arrived, unless it is already due.
    pub(in crate::node) fn note_host_heartbeat(&mut self, node: Name, host: &Host) {
        let timer = Timer::Host(node);
        if self.is_waiting_for(&timer) {
            self.schedule(&timer, host);
        }
    }
}
