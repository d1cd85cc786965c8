//! The engine's reactions to the node's notices.

use super::status::Role;
use super::{Engine, EngineError};
use quorate_core::{node::Notice, paxos};
use tracing::info;

impl Engine {
    /// Fails if a handshake has shown that this voter was replaced. It would take the connections of its successor, and the members no
    /// longer send to its address, so its node would never find out.
    pub(super) fn check_superseded(&self) -> Result<(), EngineError> {
        let node = self.driver.machine();
        let newest = self.out.links.membership();
        let own = node.progress();
        let named = newest.by_node(node.id()).and_then(|member| member.disk);

        if own.votes && named.is_some_and(|disk| disk != own.disk) {
            Err(EngineError::Superseded)
        } else {
            Ok(())
        }
    }

    /// Handles a notice of the node. `status` has not been updated for the current batch yet.
    pub(super) fn note(&mut self, notice: &Notice) -> Result<(), EngineError> {
        let status = &mut self.out.status;
        match notice {
            Notice::UnreadableSnapshot => return Err(EngineError::UnreadableSnapshot),
            Notice::Superseded => return Err(EngineError::Superseded),
            Notice::Reconfigured(membership) => {
                let servers = membership.members().iter().map(|member| &member.server);
                let ids = |votes| {
                    servers.clone().filter(|it| it.is_voter == votes).map(|it| it.id).collect::<Vec<_>>()
                };
                info!(configuration = membership.number(), voters = ?ids(true), observers = ?ids(false), "the membership has changed");
                status.refused_by = None;
                status.observe_members(&self.out.links);
                self.hears_leader = false;
                self.retry_election();
            }
            // A leader that is ready has executed the whole log, so it replays nothing.
            Notice::Expired(session) if status.role == Role::Leader && status.leader == Some(status.id) => {
                status.expired_sessions += 1;
                info!(session = %format_args!("{:#x}", session.0), "session expired");
            }
            Notice::Log(paxos::Notice::Stopped) => {
                self.has_stopped = true;
                let successor = self.driver.machine().leader().filter(|_| self.has_led);
                if let Some(successor) = successor.and_then(|node| self.out.links.id_of(node)) {
                    info!(successor, "handed leadership over");
                }
            }
            Notice::Log(paxos::Notice::Installed { upto }) => {
                info!(slot = upto.0, "installed a snapshot from another server");
            }
            Notice::Log(paxos::Notice::Admitted) if !status.is_standalone => {
                info!("admitted as a voter");
                self.retry_election();
            }
            Notice::Log(paxos::Notice::Refused { by, .. }) => {
                status.refused_by = self.out.links.id_of(*by);
            }
            _ => {}
        }
        Ok(())
    }
}
