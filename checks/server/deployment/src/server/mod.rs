//! A computer that runs a server.

mod engine;
mod peers;
mod ports;
mod volume;

use crate::io::{Io, Note, Order, Packet, Program, Record, Segment};
use crate::setup::{QUOTA_BYTES, RAISED_QUOTA_BYTES, SMALL_RESERVE_BYTES, Setup};
use engine::Engine;
use quorate_core::node::timed::server_config;
use quorate_core::node::{Config, DiskSpace, Durable, Message, Node, Request, Write};
use quorate_core::paxos;
use quorate_machine::{Machine, NodeId};
use volume::Volume;

/// It stands for the default that `quorated` derives from its computer's memory.
const DEFAULT_QUOTA_BYTES: u64 = 1 << 30;
const DISK_BYTES: u64 = 100 << 30;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Server {
    setup: Setup,
    /// The data directory with its unsynced writes, which outlive a process.
    files: Durable,
    unsynced: usize,
    engine: Option<Engine>,
    /// `None` if it is too large to fill.
    volume: Option<Volume>,
    copy: Option<Durable>,
    clone: Option<Engine>,
    /// Whether the server is a founder, or has found itself in a membership.
    is_listed: bool,
    is_killed: bool,
    has_noted_quarantine: bool,
    pub(crate) has_failed: bool,
    /// The setting with which the process was started.
    pub(crate) quota_bytes: Option<u64>,
}

impl Server {
    pub(crate) fn new(setup: Setup, id: NodeId, files: Durable) -> Server {
        Server {
            setup,
            is_listed: id.0 < setup.founders || files.log().epoch > 0,
            volume: setup.volume_bytes(id).map(|size| Volume::new(size, &files)),
            copy: None,
            clone: None,
            files,
            unsynced: 0,
            engine: None,
            is_killed: false,
            has_noted_quarantine: false,
            has_failed: false,
            quota_bytes: None,
        }
    }

    pub(crate) fn node(&self) -> Option<&Node> {
        self.engine.as_ref().map(Engine::node)
    }

    pub(crate) fn handed_over_ms(&self) -> Option<u64> {
        self.engine.as_ref()?.handed_over_ms
    }

    /// The space for a snapshot on a small volume.
    pub(crate) fn free_bytes(&self) -> Option<u64> {
        self.volume.as_ref().map(Volume::free_bytes)
    }

    pub(crate) fn has_escaped_fill(&self) -> bool {
        self.volume.as_ref().is_some_and(|volume| volume.has_escaped_fill)
    }

    /// The lowest free space of a small volume since another program last filled it.
    pub(crate) fn least_free_bytes(&self) -> Option<u64> {
        self.volume.as_ref().map(|volume| volume.least_free)
    }

    /// The most free space that the node was told of in vain, because its queued records would take it.
    pub(crate) fn overrated_bytes(&self) -> u64 {
        self.volume.as_ref().map_or(0, |volume| volume.overrated)
    }

    fn start(&mut self, io: &mut Io) {
        if self.files.log().epoch == 0 {
            io.records.push(Record::Server(Write::Log(paxos::Write::Epoch(io.random.bits().max(1)))));
            return;
        }

        let quota = |until| if io.now < until { QUOTA_BYTES } else { RAISED_QUOTA_BYTES };
        self.quota_bytes = self.setup.quota_until_ms.map(quota);
        self.engine = Some(Engine::start(&self.config(io), &self.files, io));

        if self.node().is_some_and(|node| node.fault().is_none()) {
            io.notes.push(Note::StartedSound);
        }
    }

    fn config(&self, io: &mut Io) -> Config {
        let mut config = server_config(self.setup.founders);
        config.audit_nonce = Some(io.random.bits());
        config.is_new_cluster = true;
        config.has_joined = io.id.0 >= self.setup.founders;
        config.default_quota_bytes = Some(DEFAULT_QUOTA_BYTES);
        config.disk_space = Some(self.volume.as_ref().map_or(DiskSpace::new(0, DISK_BYTES), Volume::space));
        config.quota_bytes = self.quota_bytes;

        // A small volume is a scale model, so the reserve and the log that peers keep for catching up shrink with it.
        if self.setup.has_small_volume() {
            config.log.log_bytes = (QUOTA_BYTES / 2) as u32;
            config.disk_reserve_bytes = SMALL_RESERVE_BYTES;
        }
        config
    }

    /// Comes before the input of a step, when the volume has seen all records that the node has issued.
    fn measure(&mut self, io: &mut Io) {
        if let Some(engine) = &mut self.engine
            && let Some(space) = self.volume.as_mut().and_then(|volume| volume.measure(io.now))
        {
            engine.request(Request::DiskSpace(space), io);
        }
    }

    /// Takes a step of the clone. Its disk syncs at once, and the properties do not observe it.
    fn in_clone(&mut self, io: &mut Io, step: impl FnOnce(&mut Option<Engine>, &mut Io)) {
        let records = std::mem::take(&mut io.records);
        let notes = std::mem::take(&mut io.notes);

        step(&mut self.clone, io);
        while let Some(clone) = self.clone.as_mut().filter(|_| !io.records.is_empty()) {
            let count = std::mem::take(&mut io.records).len();
            clone.receive(io.id, Packet::Synced(count), io);
        }

        io.records = records;
        io.notes = notes;
    }
}

impl Program for Server {
    fn receive(&mut self, from: NodeId, packet: Packet, io: &mut Io) {
        match &packet {
            Packet::Synced(count) => {
                self.unsynced -= count;
                if let Some(volume) = &mut self.volume {
                    volume.sync(*count);
                }
            }
            Packet::Peer(socket, _)
                if self.clone.as_ref().is_some_and(|clone| clone.peers.has_dialed(*socket)) =>
            {
                return self.in_clone(io, |clone, io| {
                    clone.as_mut().expect("it has dialed").receive(from, packet, io)
                });
            }
            Packet::Peer(_, Segment::Dial(membership, _)) => {
                self.is_listed |= membership.by_node(io.id).is_some()
            }
            _ => {}
        }

        self.measure(io);
        if let Some(engine) = &mut self.engine {
            engine.receive(from, packet, io);
        } else if let Some(refusal) = refusal(&packet) {
            io.send(from, refusal);
        }
    }

    fn obey(&mut self, order: Order, io: &mut Io) {
        match order {
            Order::Kill => self.is_killed = true,
            Order::Start => self.is_killed = false,
            Order::CopyFiles => self.copy = Some(self.files.clone()),
            Order::StartClone => {
                let config = self.config(io);
                let files = self.copy.take().unwrap_or_else(|| self.files.clone());
                self.in_clone(io, |clone, io| *clone = Some(Engine::start(&config, &files, io)));
            }
            Order::KillClone => self.clone = None,
            Order::FillVolume => self.volume.as_mut().expect("it is small").fill(SMALL_RESERVE_BYTES, io.now),
            Order::ClearVolume => self.volume.as_mut().expect("it is small").clear(),
            other => unreachable!("a server cannot {other:?}"),
        }
    }

    fn advance(&mut self, io: &mut Io) -> u64 {
        // A start syncs the files that it has recovered.
        if self.engine.is_none()
            && self.is_listed
            && !self.is_killed
            && !self.has_failed
            && self.unsynced == 0
        {
            self.start(io);
        }
        if let Some(engine) = self.engine.take_if(|engine| self.is_killed || engine.has_failed) {
            self.has_failed = engine.has_failed;
            engine.exit(io);
        }

        let mut due = self.engine.as_mut().map_or(u64::MAX, |engine| engine.advance(io));
        self.in_clone(io, |clone, io| {
            due = due.min(clone.as_mut().map_or(u64::MAX, |clone| clone.advance(io)))
        });

        self.unsynced += io.records.len();
        for record in &io.records {
            if let Record::Server(write) = record {
                Node::persist(&mut self.files, write);
                self.has_failed |= self.volume.as_mut().is_some_and(|volume| !volume.write(write, io.now));
            }
        }

        if !self.has_noted_quarantine && self.unsynced == 0 && self.node().and_then(Node::fault).is_some() {
            self.has_noted_quarantine = true;
            io.notes.push(Note::Quarantined);
        }
        due
    }
}

/// The operating system's answer while no process listens.
fn refusal(packet: &Packet) -> Option<Packet> {
    match packet {
        Packet::Peer(_, Segment::Reset) | Packet::Client(Message::Closed(_)) => None,
        Packet::Peer(socket, _) => Some(Packet::Peer(*socket, Segment::Reset)),
        Packet::Client(message) => Some(Packet::Client(Message::Closed(message.connection()?))),
        Packet::Request(socket, _) => Some(Packet::Reset(*socket)),
        _ => None,
    }
}
