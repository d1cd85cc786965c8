//! A computer that runs `quorated lock` again and again.

use crate::io::{Io, Lock, Note, Order, Packet, Program};
use crate::setup::Setup;
use quorate_core::lock::client::{self, Config};
use quorate_core::node::timed::{LOCK_SESSION_MS, LockSession};
use quorate_core::node::{ClientRequest, LeaseState, Message};
use quorate_machine::{Connection, NodeId};

/// The pause between two commands.
const PAUSE_MS: u64 = 5_000;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Locker {
    setup: Setup,
    session: Option<LockSession>,
    pub(crate) phase: Phase,
    pub(crate) link: Option<(NodeId, Connection)>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) enum Phase {
    Idle {
        until: u64,
    },
    Waiting,
    Running {
        until: u64,
    },
    /// The job ignores SIGTERM, and runs until it is killed.
    Terminating,
    Releasing {
        until: u64,
    },
}

impl Locker {
    pub(crate) fn new(setup: Setup) -> Locker {
        Locker { setup, session: None, phase: Phase::Idle { until: 0 }, link: None }
    }

    pub(crate) fn is_reconnecting(&self) -> bool {
        self.session.as_ref().is_some_and(|session| session.has_connected() && !session.is_connected())
    }

    fn open(&mut self, io: &mut Io) {
        let config = Config {
            servers: self.setup.shuffled_servers(&mut io.random),
            timeout_ms: LOCK_SESSION_MS,
            password: u128::from(io.random.bits()).to_le_bytes(),
            lock: client::Lock::Queue { folder: "/job".to_owned(), data: Vec::new().into() },
        };

        // Each process numbers its connections from 0, so it needs an id of its own.
        let process = 0x8000 + (io.now / 20 % 0x3000) as u16 * 2 + io.id.0 % 2;
        self.session = Some(LockSession::open(&config, NodeId(process), io.now));
        self.phase = Phase::Waiting;
    }

    fn exit(&mut self, until: u64, io: &mut Io) {
        self.disconnect(io);
        self.session = None;
        self.phase = Phase::Idle { until };
    }

    fn disconnect(&mut self, io: &mut Io) {
        if let Some((server, connection)) = self.link.take() {
            io.send(server, Packet::Client(Message::Closed(connection)));
        }
    }
}

impl Phase {
    fn next(self, session: &mut LockSession, io: &mut Io) -> Phase {
        let lease = session.lease(io.now);
        match self {
            Phase::Waiting if lease == LeaseState::Valid => {
                io.notes.push(Note::JobStarted(Lock::ZooKeeper));
                return Phase::Running { until: io.end_of_job() };
            }
            Phase::Running { .. } if lease != LeaseState::Valid => {
                io.notes.push(Note::JobInterrupted);
                return Phase::Terminating.next(session, io);
            }
            Phase::Waiting if lease == LeaseState::Revoked && session.client().token().is_some() => {}
            Phase::Waiting if session.keep_trying(io.now).is_err() => {}
            Phase::Running { until } if io.now >= until => io.notes.push(Note::JobEnded),
            Phase::Terminating if lease != LeaseState::Ending => io.notes.push(Note::JobEnded),
            _ => return self,
        }
        Phase::Releasing { until: io.now + session.release(io.now) }
    }
}

impl Program for Locker {
    fn receive(&mut self, from: NodeId, packet: Packet, io: &mut Io) {
        if let Packet::Client(message) = packet
            && let Some(session) = &mut self.session
            && self.link.map(|(_, connection)| connection) == message.connection()
        {
            self.link.take_if(|_| matches!(message, Message::Closed(_)));
            session.receive(from, message, io.now);
        }
    }

    fn obey(&mut self, order: Order, io: &mut Io) {
        io.notes.push(Note::JobEnded);
        self.exit(if order == Order::Kill { u64::MAX } else { io.now + PAUSE_MS }, io);
    }

    fn advance(&mut self, io: &mut Io) -> u64 {
        match self.phase {
            Phase::Idle { until } if io.now < until => return until,
            Phase::Idle { .. } => self.open(io),
            _ => {}
        }

        let Some(session) = &mut self.session else { return u64::MAX };
        session.poll(io.now);
        self.phase = self.phase.next(session, io);
        let due = io.now + session.poll_ms();
        let has_ended = session.has_ended();
        let is_connected = session.is_connected();

        for (server, message) in session.take_messages() {
            if matches!(message, Message::Connect(..) | Message::Closed(_)) {
                self.disconnect(io);
            }
            if let Message::Connect(connection, _) = message {
                self.link = Some((server, connection));
            }
            if self.link.is_some() {
                io.send(server, Packet::Client(message));
            }
        }

        if matches!(self.phase, Phase::Releasing { until } if has_ended || io.now >= until) {
            if let Some((server, on)) = self.link.take_if(|_| has_ended && is_connected) {
                io.send(server, Packet::Client(Message::Call { on, xid: 0, request: ClientRequest::Close }));
            }
            self.exit(io.now + PAUSE_MS, io);
        }
        due
    }
}
