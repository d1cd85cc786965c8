//! Keeps a member's stored client address in line with that member's settings. The membership change that
//! replaces a disk writes all members' addresses to the log. Those addresses come from the settings of the
//! server that proposes the change, and those settings may be wrong about the other servers. So each member
//! corrects its own client address, as long as the cluster still has its initial members.

use crate::node::Node;
use crate::node::change::Edit;
use crate::node::membership::Server;
use quorate_machine::{Connection, Effects};

/// Wildcard and loopback hosts. A server may use such a host in its own settings, but a remote client cannot
/// reach the server through it.
const LOCAL_HOSTS: [&str; 5] = ["0.0.0.0", "[::]", "127.0.0.1", "[::1]", "localhost"];

impl Node {
    /// Starts a membership change if this node's stored client address differs from its settings. Once the
    /// two have matched, they are not compared again until the next restart, so that this node does not undo
    /// an operator's later change.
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
