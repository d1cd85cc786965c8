//! The agent's view of the node that it runs in.

use super::term::Leadership;
use crate::catalog::{Catalog, Operation};
use crate::node::catalog_message::CatalogReply;
use crate::node::entry::Command;
use crate::node::heartbeat::Heartbeats;
use crate::node::proposer::Proposer;
use crate::node::{Config, Message, Node, State};
use quorate_machine::{Connection, Effects};

/// The connection number under which the agent proposes the `Join` that registers this server in the catalog.
/// Every proposal names a connection, but a `Join` has no client. The agent recognizes the outcome of its
/// `Join` by this number.
pub(super) const JOIN: u32 = 1;

/// The connection number for the agent's own proposals whose outcome it ignores. Every proposal names a
/// connection, but no client waits for these proposals.
pub(super) const UNANSWERED: u32 = 0;

/// The parts of a node that its agent borrows for one step.
pub(in crate::node) struct Host<'h> {
    pub(super) config: &'h Config,
    pub(super) state: &'h State,
    pub(super) catalog: &'h Catalog,
    /// The index of the last executed entry.
    pub(super) index: u64,
    /// The catalog index of this cluster's first log slot. A cluster that was restored from a backup can
    /// contain lower indexes, which the original cluster issued.
    pub(super) first_index: u64,
    /// Whether the node leads, and has executed all entries of earlier leaders.
    pub(super) leads: bool,
    /// The configuration number and the ballot, which identify the leader's term while this node leads.
    pub(super) leadership: Leadership,
    pub(super) proposer: &'h mut Proposer,
    pub(super) heartbeats: &'h mut Heartbeats,
    pub(super) effects: &'h mut Effects<Node>,
}

impl Host<'_> {
    #[track_caller]
    pub(super) fn reply(&mut self, connection: Connection, reply: CatalogReply) {
        self.effects.send(connection.client, Message::CatalogReply(connection, reply));
    }

    /// Proposes a transaction on the agent's own behalf, rather than for a client. `number` is `JOIN` or
    /// `UNANSWERED`, and takes the place of a client's connection number.
    pub(super) fn propose(&mut self, number: u32, operations: Vec<Operation>) {
        let connection = Connection { client: self.proposer.id.node, number };
        self.proposer.propose(connection, Command::Catalog(operations.into()));
    }

    /// The number of ticks in a duration, rounded up.
    pub(super) fn ticks(&self, ms: u64) -> u64 {
        ms.div_ceil(self.config.tick_ms.max(1).into())
    }
}
