//! The server's side of the protocol with the agents on application hosts. Any ready server accepts a host's
//! heartbeat and relays it to the leader, which restarts the host's failure timer without writing to the log.

use super::Agent;
use super::host::Host;
use crate::catalog::{Name, Operation, Refusal, SERVER_CHECK, Target, Timer, Transaction};
use crate::node::catalog_message::{CatalogReply, CatalogRequest, Consistency};
use crate::node::entry::Command;
use crate::node::message::Peer;
use crate::node::state::Applied;
use quorate_machine::Connection;
use smol_str::StrExt;

/// Whether this server must reject a request from a host's agent. It must if the cluster still uses log
/// format 0, which does not support host agents, or if this server's messages no longer reach the leader.
///
/// Checking `is_ready` would not be enough. On slow links, a partitioned server can stay ready for as long as
/// the host's failure timeout. The leader would then mark the host as failed before the host's agent had
/// tried another server.
pub(super) fn must_turn_away(request: &CatalogRequest, host: &Host) -> bool {
    let is_from_host = match request {
        CatalogRequest::HostHeartbeat { .. }
        | CatalogRequest::HostHeartbeatAt { .. }
        | CatalogRequest::HostUpdate { .. } => true,
        CatalogRequest::Execute(transaction, _) => {
            transaction.operations.iter().any(|operation| matches!(operation, Operation::SyncHost(..)))
        }
        _ => false,
    };
    is_from_host && (host.state.format() == 0 || !host.heartbeats.reaches_leader())
}

/// Relays a host's heartbeat to the leader if the catalog lists the host as alive. Returns the host's status
/// according to this server. `version` is that of the host's last update, if it has sent any since its inventory.
pub(super) fn relay_heartbeat(node: &str, id: &str, version: Option<u64>, host: &mut Host) -> CatalogReply {
    // Refuse the heartbeat if a live host with another name has the same id. Registering the sender would
    // remove that live host. Without a successful heartbeat the sender cannot register, because a
    // registration must include a version number (`stamp`) from the heartbeat's reply.
    if let Some(twin) = host.catalog.live_twin(node, id) {
        return CatalogReply::Host(Err(Refusal::Reserved(twin.clone())));
    }

    let mut status = host.catalog.host_status(node, id);
    if let Ok(status) = &mut status
        && status.is_alive
    {
        report_alive(node, host);
        if version.is_some() {
            // A lower version only means that this server has yet to execute the update.
            status.is_intact = host.catalog.host_version(node) <= version;
        }
    }
    CatalogReply::Host(status)
}

/// Asks the leader to restart a host's failure timer.
pub(super) fn report_alive(node: &str, host: &mut Host) {
    if let Some(leader) = host.state.leader() {
        host.effects.send(leader, Peer::HostHeartbeat(node.to_ascii_lowercase_smolstr()).into());
    }
}

/// Appends a fence to an inventory that asks for one, so that no earlier update of its host takes effect after it.
///
/// Every inventory also gets a read. The second record in its reply tells the host that this server takes updates.
pub(super) fn with_fence(mut transaction: Transaction, consistency: Consistency, host: &Host) -> Transaction {
    let [Operation::SyncHost(inventory, _)] = &transaction.operations[..] else { return transaction };
    let node = inventory.node.name.clone();

    if consistency == Consistency::Consistent {
        transaction.operations.extend(host.catalog.fence(&node));
    }
    transaction.operations.push(Operation::Get(Target::Check(node, SERVER_CHECK.into())));
    transaction
}

impl Agent {
    /// Refuses a transaction for which the cluster has no room, and returns whether it was refused.
    ///
    /// A host's inventory (its services and checks) is refused if it exceeds the quota or the disk limit, but
    /// those of its changes that add no data are still proposed. Any other transaction is checked here only
    /// against the disk limit, and is refused as a whole.
    pub(super) fn refuse_growth(
        &mut self,
        connection: Connection,
        command: &Command,
        host: &mut Host,
    ) -> bool {
        let Command::Catalog(transaction) = command else { return false };
        let disk_refusal = host.proposer.disk_refusal(host.state, command);
        let [Operation::SyncHost(inventory, stamp), rest @ ..] = &transaction.operations[..] else {
            let Some(Applied::Catalog(refused, _)) = disk_refusal else { return false };
            host.reply(connection, CatalogReply::Executed(refused));
            return true;
        };
        let refusal = host.state.quota_refusal(command).or(disk_refusal);
        let Some(Applied::Catalog(refused, _)) = refusal else { return false };

        // `fit_inventory` finds the changes that add data by comparing the inventory with this server's copy
        // of the host's records. The comparison is valid only if that copy is the version that the host's
        // agent expects (`stamp`). If the versions differ, make the host's agent retry.
        let status = host.catalog.host_status(&inventory.node.name, &inventory.node.id);
        if !status.is_ok_and(|status| status.stamp == *stamp) {
            host.reply(connection, CatalogReply::Interrupted);
        } else if let Some(fitted) = host.state.fit_inventory(inventory) {
            self.trimmed.insert(connection, refused);
            let mut sync = vec![Operation::SyncHost(fitted.into(), *stamp)];
            sync.extend_from_slice(rest);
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
