//! Corrects this node's client address in the replicated membership, if it differs from the address in this
//! node's own settings.
//!
//! The two can differ after a lost disk is replaced. That membership change writes the addresses of all
//! members to the log. It takes them from the settings of the proposing server, which may be wrong about the
//! other servers. So each member corrects its own address, unless a server has been added to or removed from
//! the cluster since its creation.

use crate::node::Node;
use crate::node::change::Edit;
use crate::node::membership::Server;
use quorate_machine::{Connection, Effects};

/// Wildcard and loopback hosts. A server may use such a host in its own settings, but a remote client cannot
/// reach the server through it.
const LOCAL_HOSTS: [&str; 5] = ["0.0.0.0", "[::]", "127.0.0.1", "[::1]", "localhost"];

impl Node {
    /// Starts a membership change that corrects this node's client address, if the replicated membership and
    /// the node's settings disagree about it. Once the two have agreed, they are not compared again until the
    /// next restart, so that this node does not undo an operator's later change.
    pub(super) fn update_client_address(&mut self, effects: &mut Effects<Node>) {
        let is_idle = self.is_ready() && self.cluster.change.is_none();
        if !self.config.lists_members || self.cluster.is_listed || !is_idle {
            return;
        }

        match self.address_correction() {
            Some(edits) => self.begin_change(Connection { client: self.id(), number: 0 }, edits, effects),
            None => self.cluster.is_listed = true,
        }
    }

    fn address_correction(&self) -> Option<Vec<Edit>> {
        let current = self.cluster.membership.as_ref()?;
        let initial = self.cluster.initial.as_ref()?;
        if current.next_node != initial.next_node || current.members.len() != initial.members.len() {
            return None;
        }

        let stored = &current.by_node(self.id())?.server;
        let (mut host, port) = initial.by_node(self.id())?.server.client_addr.as_ref()?.rsplit_once(':')?;
        if LOCAL_HOSTS.contains(&host) {
            (host, _) = stored.client_addr.as_ref()?.rsplit_once(':')?;
        }

        let wanted = Server { client_addr: Some(format!("{host}:{port}")), ..stored.clone() };
        (wanted != *stored).then(|| vec![Edit::Expect(current.version), Edit::Put(wanted)])
    }
}
