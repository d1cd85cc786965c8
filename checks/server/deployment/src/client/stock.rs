//! An idle session, kept alive with the timeouts of ZooKeeper's Java client.

use crate::io::{Io, Packet};
use quorate_core::lock::SessionId;
use quorate_core::node::{ClientRequest, ConnectRequest, ConnectResponse, Message};
use quorate_machine::{Connection, NodeId};

/// The client sleeps for a random part of this before it reconnects, and for all of it once it has tried
/// every server.
const BACKOFF_MS: u64 = 1_000;
const PING_XID: i32 = -2;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct StockClient {
    pub(crate) timeout_ms: u64,
    pub(crate) last_expiry: Option<Expiry>,
    /// The server that has fallen silent since the last successful handshake, and the time of its last reply.
    silence: Option<(NodeId, u64)>,
    /// The first is the current server.
    servers: Vec<NodeId>,
    /// The connections that have failed since the last successful handshake.
    failures: usize,
    session: Option<SessionId>,
    heard_at: u64,
    connection: Connection,
    phase: Phase,
}

/// The client has told its application that the session is lost.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Expiry {
    pub(crate) at: u64,
    pub(crate) silence: Option<(NodeId, u64)>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
enum Phase {
    Sleeping { until: u64 },
    Connecting { until: u64 },
    Connected { pings_at: u64 },
}

impl StockClient {
    pub(super) fn new(id: NodeId, servers: Vec<NodeId>, timeout_ms: u64) -> StockClient {
        StockClient {
            timeout_ms,
            last_expiry: None,
            silence: None,
            servers,
            failures: 0,
            session: None,
            heard_at: 0,
            connection: Connection { client: id, number: 0 },
            phase: Phase::Sleeping { until: 0 },
        }
    }

    pub(crate) fn has_session(&self) -> bool {
        self.session.is_some()
    }

    pub(super) fn receive(&mut self, packet: &Packet, io: &mut Io) {
        let Packet::Client(message) = packet else { return };
        if message.connection() != Some(self.connection) {
            return;
        }

        match message {
            Message::Connected(_, ConnectResponse::Open { session, .. }) => {
                self.session = Some(*session);
                self.failures = 0;
                self.silence = None;
                self.heard_at = io.now;
                self.schedule_ping(io);
            }
            Message::Connected(..) => {
                self.expire(io);
                self.leave_server(io);
            }
            Message::Reply { .. } => self.heard_at = io.now,
            _ => self.leave_server(io),
        }
    }

    /// Does what is due, and returns the time at which more will be.
    pub(super) fn advance(&mut self, io: &mut Io) -> u64 {
        let read_deadline = self.heard_at + self.timeout_ms * 2 / 3;
        loop {
            match self.phase {
                Phase::Sleeping { until } | Phase::Connecting { until } if io.now < until => return until,
                Phase::Sleeping { .. } => self.connect(io),
                Phase::Connected { pings_at } if io.now < read_deadline => {
                    if io.now < pings_at {
                        return pings_at.min(read_deadline);
                    }
                    let request = ClientRequest::Ping;
                    self.send(Message::Call { on: self.connection, xid: PING_XID, request }, io);
                    self.schedule_ping(io);
                }
                Phase::Connecting { .. } | Phase::Connected { .. } => {
                    if matches!(self.phase, Phase::Connected { .. }) {
                        self.silence = Some((self.servers[0], self.heard_at));
                    }
                    self.send(Message::Closed(self.connection), io);
                    self.leave_server(io);
                }
            }
        }
    }

    fn connect(&mut self, io: &mut Io) {
        // A client that reaches no server for this long gives its session up by itself.
        if self.has_session() && io.now >= self.heard_at + self.timeout_ms * 4 / 3 {
            self.expire(io);
        }

        let request = ConnectRequest::new(self.session, [2; 16], self.timeout_ms as u32);
        self.send(Message::Connect(self.connection, request), io);
        self.phase = Phase::Connecting { until: io.now + self.timeout_ms / self.servers.len() as u64 };
    }

    fn schedule_ping(&mut self, io: &Io) {
        self.phase = Phase::Connected { pings_at: io.now + self.timeout_ms / 3 };
    }

    fn leave_server(&mut self, io: &mut Io) {
        self.connection = self.connection.next();
        self.servers.rotate_left(1);
        self.failures += 1;

        let pause = if self.failures.is_multiple_of(self.servers.len()) { BACKOFF_MS } else { 0 };
        self.phase = Phase::Sleeping { until: io.now + pause + io.random.bits() % BACKOFF_MS };
    }

    fn expire(&mut self, io: &Io) {
        self.session = None;
        self.last_expiry = Some(Expiry { at: io.now, silence: self.silence });
    }

    fn send(&self, message: Message, io: &mut Io) {
        io.send(self.servers[0], Packet::Client(message));
    }
}
