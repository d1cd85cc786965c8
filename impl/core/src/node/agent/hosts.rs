//! The server's side of the protocol with the agents on application hosts. Any ready server accepts a host's
//! heartbeat and relays it to the leader, which keeps the host's deadline in memory.

use super::Agent;
use super::host::Host;
use crate::catalog::{Name, Operation, Refusal, Timer};
use crate::node::catalog_message::{CatalogReply, CatalogRequest};
use crate::node::entry::Command;
use crate::node::message::Peer;
use crate::node::state::Applied;
use quorate_machine::Connection;
use smol_str::StrExt;

/// Whether this server must reject a request from a host's agent, because the cluster is still in format 0
/// (which has no host agents) or this server's messages no longer reach the leader.
///
/// Checking `is_ready` would not be enough. On slow links, a partitioned server can stay ready for as long as
/// the host's failure timeout. The leader would then mark the host as failed before the host's agent had
/// tried another server.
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

/// Relays a host's heartbeat to the leader if the catalog lists the host as alive. Returns the host's status
/// according to this server.
pub(super) fn relay_heartbeat(node: &str, id: &str, host: &mut Host) -> CatalogReply {
    // Refuse a host whose id belongs to a live host with another name, because registering this host would
    // remove the live host. Refusing the heartbeat is enough to prevent that: to register, an agent needs the
    // stamp (the version of its records) from a successful heartbeat.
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
    /// If a host's inventory (its services and checks) exceeds the quota or the disk limit, proposes only the
    /// changes that add no data, and sends the host a refusal. Any other transaction that exceeds the disk
    /// limit is refused as a whole. Returns whether the command was refused.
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

        // `fit_inventory` finds the changes that add data by comparing the inventory with this server's copy
        // of the host's records. That works only if the copy has the stamp (version) that the request names.
        // If the stamps differ, make the host's agent retry.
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

    /// Restarts a host's failure timer when its heartbeat arrives, unless the timer has already elapsed.
    pub(in crate::node) fn note_host_heartbeat(&mut self, node: Name, host: &Host) {
        let timer = Timer::Host(node);
        if self.is_waiting_for(&timer) {
            self.schedule(&timer, host);
        }
    }
}
