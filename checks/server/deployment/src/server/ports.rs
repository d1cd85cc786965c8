//! A server's ports for clients: ZooKeeper's connections, and the requests of Consul's API.

use crate::io::{Http, Io, Packet, Socket};
use quorate_core::catalog::{Found, Operation};
use quorate_core::node::timed::{INVENTORY_TIMEOUT_MS, QUORUM_TIMEOUT_MS};
use quorate_core::node::{BlockingRead, CatalogReply, CatalogRequest, Message};
use quorate_machine::{Connection, NodeId};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// The first connection of the server's own program to its node.
pub(super) const OWN: Connection = Connection { client: NodeId(u16::MAX), number: 0 };

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default)]
pub(super) struct Ports {
    /// The computer at the other end of each connection.
    clients: BTreeMap<Connection, NodeId>,
    /// The requests that wait for the node, with their deadlines.
    calls: BTreeMap<Connection, (Call, u64)>,
    numbered: u32,
    pub(super) for_node: VecDeque<Message>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Call {
    from: NodeId,
    socket: Socket,
    /// A blocking query, and the end of its wait.
    read: Option<(BlockingRead<Arc<Found>>, u64)>,
}

impl Ports {
    pub(super) fn receive(&mut self, from: NodeId, packet: Packet, io: &mut Io) {
        match packet {
            Packet::Client(message) => self.receive_from_client(from, message, io),
            Packet::Request(socket, Http::Call(request)) => {
                self.ask(Call { from, socket, read: None }, request, io)
            }
            Packet::Request(socket, Http::Blocking { query, consistency, seen, wait_ms }) => {
                let read = BlockingRead::new(query, consistency, seen);
                let request = read.request(0);
                self.ask(Call { from, socket, read: Some((read, io.now + wait_ms)) }, request, io);
            }
            Packet::Reset(socket) => {
                for (connection, _) in self.calls.extract_if(.., |_, (call, _)| call.socket == socket) {
                    self.for_node.push_back(Message::Closed(connection));
                }
            }
            _ => {}
        }
    }

    /// Passes on a message of the node.
    pub(super) fn send(&mut self, connection: Connection, message: Message, io: &mut Io) {
        if let Message::CatalogReply(_, reply) = message {
            if let Some((call, _)) = self.calls.remove(&connection) {
                self.answer(call, reply, io);
            }
        } else if let Some(&client) = self.clients.get(&connection) {
            if matches!(message, Message::Closed(_) | Message::MembershipReply(..)) {
                self.clients.remove(&connection);
            }
            io.send(client, Packet::Client(message));
        }
    }

    pub(super) fn expire(&mut self, io: &mut Io) {
        let now = io.now;
        for (connection, (call, _)) in self.calls.extract_if(.., |_, (_, deadline)| *deadline <= now) {
            self.for_node.push_back(Message::Closed(connection));
            let unchanged = call.read.and_then(|(read, _)| read.time_out());
            let reply = unchanged.map(|(index, found)| CatalogReply::Found(index, found));
            io.send(call.from, Packet::Response(call.socket, reply));
        }
    }

    pub(super) fn interrupt_calls(&mut self, io: &mut Io) {
        for (call, _) in std::mem::take(&mut self.calls).into_values() {
            self.answer(call, CatalogReply::Interrupted, io);
        }
    }

    pub(super) fn reset_all(&self, io: &mut Io) {
        for (connection, client) in &self.clients {
            io.send(*client, Packet::Client(Message::Closed(*connection)));
        }
        for (call, _) in self.calls.values() {
            io.send(call.from, Packet::Reset(call.socket));
        }
    }

    fn receive_from_client(&mut self, from: NodeId, message: Message, io: &mut Io) {
        match message {
            Message::Connect(on, _) | Message::MembershipCall(on, _) => _ = self.clients.insert(on, from),
            Message::Closed(on) if self.clients.remove(&on).is_none() => return,
            Message::Call { on, .. } if !self.clients.contains_key(&on) => {
                return io.send(from, Packet::Client(Message::Closed(on)));
            }
            _ => {}
        }
        self.for_node.push_back(message);
    }

    fn ask(&mut self, call: Call, request: CatalogRequest, io: &Io) {
        let deadline = match &call.read {
            Some((read, end)) if read.is_watching() => *end,
            _ if is_inventory(&request) => io.now + INVENTORY_TIMEOUT_MS,
            _ => io.now + QUORUM_TIMEOUT_MS,
        };

        self.numbered += 1;
        let connection = Connection { number: self.numbered, ..OWN };
        self.calls.insert(connection, (call, deadline));
        self.for_node.push_back(Message::CatalogCall(connection, request.into()));
    }

    fn answer(&mut self, mut call: Call, reply: CatalogReply, io: &mut Io) {
        let request = match (&mut call.read, &reply) {
            (Some((read, _)), CatalogReply::Found(index, found)) => {
                read.receive(*index, Arc::clone(found)).is_none().then(|| read.request(0))
            }
            (Some((read, _)), CatalogReply::Interrupted) if read.is_watching() => {
                read.interrupt();
                Some(read.request(0))
            }
            _ => None,
        };

        match request {
            Some(request) => self.ask(call, request, io),
            None => io.send(call.from, Packet::Response(call.socket, Some(reply))),
        }
    }
}

fn is_inventory(request: &CatalogRequest) -> bool {
    match request {
        CatalogRequest::Execute(transaction, _) => {
            matches!(transaction.operations[..], [Operation::SyncHost(..), ..])
        }
        _ => matches!(request, CatalogRequest::HostUpdate { .. }),
    }
}
