//! Changes the membership, one server at a time, and repeats each command until it has succeeded.

use crate::io::{Io, Packet};
use crate::setup::voter;
use quorate_core::node::{Edit, MembershipReply, MembershipRequest, Message, Refusal};
use quorate_machine::{Connection, NodeId};
use std::collections::VecDeque;

const COMMAND_TIMEOUT_MS: u64 = 10_000;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Operator {
    /// The voters after the last command that has succeeded.
    pub(crate) voters: Vec<NodeId>,
    /// The servers to remove if they are voters, and otherwise to add. The first change may already be in force.
    pub(crate) changes: VecDeque<NodeId>,
    pub(crate) changed_at: Option<u64>,
    connection: Connection,
    /// The server of the running command, and its deadline.
    command: Option<(NodeId, u64)>,
}

impl Operator {
    pub(super) fn new(founders: u16) -> Operator {
        Operator {
            voters: (0..founders).map(NodeId).collect(),
            changes: VecDeque::new(),
            changed_at: None,
            connection: Connection { client: NodeId(0xf001), number: 0 },
            command: None,
        }
    }

    pub(super) fn advance(&mut self, server: NodeId, io: &mut Io) {
        if let Some((silent, _)) = self.command.take_if(|(_, deadline)| io.now >= *deadline) {
            io.send(silent, Packet::Client(Message::Closed(self.connection)));
        }
        let Some(&node) = self.changes.front().filter(|_| self.command.is_none()) else { return };

        let edit =
            if self.voters.contains(&node) { Edit::Remove(node.0.into()) } else { Edit::Add(voter(node)) };
        self.connection = self.connection.next();
        self.command = Some((server, io.now + COMMAND_TIMEOUT_MS));
        let request = MembershipRequest::Change(vec![edit]);
        io.send(server, Packet::Client(Message::MembershipCall(self.connection, request.into())));
    }

    pub(super) fn receive(&mut self, packet: &Packet, io: &Io) {
        let Packet::Client(message) = packet else { return };
        if message.connection() != Some(self.connection) {
            return;
        }

        self.command = None;
        if let Message::MembershipReply(_, reply) = message
            && matches!(**reply, MembershipReply::Changed(_) | MembershipReply::Refused(Refusal::Unknown(_)))
            && let Some(node) = self.changes.pop_front()
        {
            self.changed_at = Some(io.now);
            match self.voters.iter().position(|voter| *voter == node) {
                Some(index) => _ = self.voters.remove(index),
                None => self.voters.push(node),
            }
        }
    }
}
