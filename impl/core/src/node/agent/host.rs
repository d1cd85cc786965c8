//! The parts of a node that its agent works with.

use super::term::Leadership;
use crate::catalog::{Catalog, Operation};
use crate::node::catalog_message::CatalogReply;
use crate::node::entry::Command;
use crate::node::heartbeat::Heartbeats;
use crate::node::proposer::Proposer;
use crate::node::{Config, Message, Node, State};
use quorate_machine::{Connection, Effects};

/// The number of the connection on which an agent proposes its join.
pub(super) const JOIN: u32 = 1;

/// The number of the connection for an agent's other proposals, whose outcomes it ignores.
pub(super) const UNANSWERED: u32 = 0;

/// The parts of a node that its agent borrows for one step.
pub(in crate::node) struct Host<'h> {
    pub(super) config: &'h Config,
    pub(super) state: &'h State,
    pub(super) catalog: &'h Catalog,
    /// The index of the last executed entry.
    pub(super) index: u64,
    /// The index of the first slot. Lower ones are from before a restore.
    pub(super) first_index: u64,
    /// Whether the node leads, and has executed all entries of earlier leaders.
    pub(super) leads: bool,
    /// Tells its terms apart while it leads.
    pub(super) leadership: Leadership,
    /// Whether the membership has changed. Every release that can follow such a change has the catalog.
    pub(super) is_reconfigured: bool,
    pub(super) proposer: &'h mut Proposer,
    pub(super) heartbeats: &'h mut Heartbeats,
    pub(super) effects: &'h mut Effects<Node>,
}

impl Host<'_> {
    pub(super) fn reply(&mut self, connection: Connection, reply: CatalogReply) {
        self.effects.send(connection.client, Message::CatalogReply(connection, reply));
    }

    /// Proposes a transaction of the agent itself.
    pub(super) fn propose(&mut self, number: u32, operations: Vec<Operation>) {
        let connection = Connection { client: self.proposer.id.node, number };
        self.proposer.propose(connection, Command::Catalog(operations.into()));
    }

    /// The number of ticks in a duration, rounded up.
    pub(super) fn ticks(&self, ms: u64) -> u64 {
        ms.div_ceil(self.config.tick_ms.max(1).into())
    }
}
