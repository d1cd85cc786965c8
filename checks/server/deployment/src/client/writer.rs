//! Writes at one server, through both protocols. A refusal for the quota counts as an answer.

use crate::io::{Http, Io, Packet, Socket};
use quorate_core::catalog::{self, Entry, Record};
use quorate_core::lock::{self, Lifetime, Outcome, Permissions, SessionId};
use quorate_core::node::{
    AclEntry, Body, CatalogReply, CatalogRequest, ClientRequest, ConnectRequest, ConnectResponse,
    Consistency, Error, Message, Operation,
};
use quorate_machine::{Connection, NodeId};
use std::collections::VecDeque;
use std::sync::Arc;

const SESSION_MS: u32 = 10_000;

/// ZooKeeper's clients leave a server that is silent for two thirds of their timeout.
const SILENCE_MS: u64 = SESSION_MS as u64 * 2 / 3;

const MAX_REQUESTS: usize = 4;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Writer {
    server: NodeId,
    requests: VecDeque<Socket>,
    session: Option<SessionId>,
    connection: Connection,
    is_open: bool,
    /// `None` without a connection.
    heard_at: Option<u64>,
    /// The version of its znode after the last acknowledged write.
    version: Option<i32>,
    /// Its key after the acknowledged write with the highest index.
    pub(crate) entry: Option<Arc<Entry>>,
    pub(crate) has_lost_write: bool,
    pub(crate) consul_answered_at: u64,
    pub(crate) zookeeper_answered_at: u64,
}

impl Writer {
    pub(super) fn new(server: NodeId) -> Writer {
        Writer {
            server,
            requests: VecDeque::new(),
            session: None,
            connection: Connection { client: NodeId(0xf000), number: 0 },
            is_open: false,
            heard_at: None,
            version: None,
            entry: None,
            has_lost_write: false,
            consul_answered_at: 0,
            zookeeper_answered_at: 0,
        }
    }

    pub(super) fn write_key(&mut self, bytes: usize, io: &mut Io) {
        let mut entry = Entry::new(&format!("writer/{}", self.server), &vec![0; bytes]);
        // Each write must change the key, or its loss could not be seen.
        entry.flags = io.now / 2_000;

        let put = catalog::Operation::put(entry);
        let request = CatalogRequest::Execute(vec![put].into(), Consistency::Default);
        self.requests.truncate(MAX_REQUESTS - 1);
        self.requests.push_front(io.request(self.server, Http::Call(request)));
    }

    pub(super) fn write_znode(&mut self, io: &mut Io) {
        if self.heard_at.take_if(|heard_at| io.now > *heard_at + SILENCE_MS).is_some() {
            io.send(self.server, Packet::Client(Message::Closed(self.connection)));
        }

        if self.heard_at.is_none() {
            self.connection = self.connection.next();
            self.is_open = false;
            self.heard_at = Some(io.now);
            let request = ConnectRequest::new(self.session, [1; 16], SESSION_MS);
            io.send(self.server, Packet::Client(Message::Connect(self.connection, request)));
        } else if self.is_open {
            let path = format!("/writer-{}", self.server);
            let acl = [AclEntry::new(Permissions::ALL, "world", "anyone")];
            let request = ClientRequest::Write(match self.version {
                Some(_) => Operation::set(path, None, None),
                None => Operation::create(path, None, &acl, Lifetime::Persistent, false),
            });
            io.send(self.server, Packet::Client(Message::Call { on: self.connection, xid: 1, request }));
        }
    }

    pub(super) fn receive(&mut self, packet: &Packet, io: &mut Io) {
        match packet {
            Packet::Response(socket, Some(CatalogReply::Executed(outcome)))
                if self.requests.contains(socket) =>
            {
                self.consul_answered_at = io.now;
                if let Ok([(_, Record::Entry(entry))]) = outcome.as_deref()
                    && self.entry.as_ref().is_none_or(|last| last.indexes.modified < entry.indexes.modified)
                {
                    self.entry = Some(Arc::clone(entry));
                }
            }
            Packet::Client(message) if message.connection() == Some(self.connection) => {
                self.heard_at = Some(io.now);
                self.receive_message(message, io);
            }
            _ => {}
        }
    }

    fn receive_message(&mut self, message: &Message, io: &mut Io) {
        match message {
            Message::Connected(_, ConnectResponse::Open { session, .. }) => {
                self.session = Some(*session);
                self.is_open = true;
                self.write_znode(io);
            }
            Message::Connected(..) => {
                self.session = None;
                self.heard_at = None;
                self.write_znode(io);
            }
            Message::Reply { body, .. } => self.receive_reply(body, io),
            _ => self.heard_at = None,
        }
    }

    fn receive_reply(&mut self, body: &Body, io: &Io) {
        match body {
            Body::Written(Outcome::Set(stat)) => {
                self.has_lost_write |= self.version.replace(stat.version) >= Some(stat.version);
            }
            Body::Written(_) | Body::Refused(Error::Tree(lock::Error::NodeExists)) => {
                _ = self.version.get_or_insert(0)
            }
            Body::Refused(Error::Tree(lock::Error::NoNode)) => self.has_lost_write = true,
            Body::Refused(Error::Tree(lock::Error::QuotaExceeded)) => {}
            _ => return,
        }
        self.zookeeper_answered_at = io.now;
    }
}
