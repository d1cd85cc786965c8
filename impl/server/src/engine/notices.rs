//! The engine's reactions to the node's notices.

use super::faults::explain_fault;
use super::status::Role;
use super::{Engine, EngineError};
use quorate_core::node::{CatalogReply, Fault, Membership, Message, Notice};
use quorate_core::paxos;
use tracing::{error, info};

impl Engine {
    /// Fails if a handshake has shown that this voter was replaced. It would take the connections of its successor, and the members no
    /// longer send to its address, so its node would never find out.
    pub(super) fn check_superseded(&self) -> Result<(), EngineError> {
        let node = self.driver.machine();
        let newest = self.outputs.links.membership();
        let progress = node.progress();
        let registered_disk = newest.by_node(node.id()).and_then(|member| member.disk);

        if progress.votes && registered_disk.is_some_and(|disk| disk != progress.disk) {
            Err(EngineError::Superseded)
        } else {
            Ok(())
        }
    }

    /// Handles a notice of the node. `status` has not been updated for the current batch yet.
    pub(super) fn handle_notice(&mut self, notice: &Notice) -> Result<(), EngineError> {
        let status = &mut self.outputs.status;
        match notice {
            Notice::UnreadableSnapshot => return Err(EngineError::UnreadableSnapshot),
            Notice::Superseded => return Err(EngineError::Superseded),
            Notice::Quarantined(fault) => self.handle_quarantined(*fault),
            Notice::Reconfigured(membership) => self.handle_reconfigured(membership),
            // A leader that is ready has executed the whole log, so it replays nothing.
            Notice::Expired(session) if status.role == Role::Leader && status.leader == Some(status.id) => {
                status.expired_sessions += 1;
                info!(session = %format_args!("{:#x}", session.0), "session expired");
            }
            Notice::Log(paxos::Notice::Stopped) => self.handle_stopped(),
            Notice::Log(paxos::Notice::Installed { upto }) => {
                info!(slot = upto.0, "installed a snapshot from another server");
            }
            Notice::Log(paxos::Notice::Admitted) if !status.is_standalone => {
                info!("admitted as a voter");
            }
            Notice::Log(paxos::Notice::Refused { by, .. }) => {
                status.refused_by = self.outputs.links.id_of(*by);
            }
            _ => {}
        }
        Ok(())
    }

    /// Logs the fault, and fails the requests that wait, blocking queries included.
    fn handle_quarantined(&mut self, fault: Fault) {
        error!("{}", explain_fault(fault, &self.outputs.links.status()));

        for (connection, caller) in std::mem::take(&mut self.outputs.calls) {
            let _ = caller.send(Message::CatalogReply(connection, CatalogReply::Interrupted));
        }
    }

    /// Logs a new membership.
    fn handle_reconfigured(&mut self, membership: &Membership) {
        let mut voters = Vec::new();
        let mut observers = Vec::new();
        for member in membership.members() {
            if member.server.is_voter {
                voters.push(member.server.id);
            } else {
                observers.push(member.server.id);
            }
        }
        info!(configuration = membership.number(), ?voters, ?observers, "the membership has changed");

        self.outputs.status.refused_by = None;
        self.outputs.status.observe_members(&self.outputs.links);
    }

    /// Notes that the node has finished its hand-over, and logs the successor if this server led.
    fn handle_stopped(&mut self) {
        self.has_stopped = true;
        if self.has_led
            && let Some(leader) = self.leader()
            && let Some(successor) = self.outputs.links.id_of(leader)
        {
            info!(successor, "handed leadership over");
        }
    }
}
