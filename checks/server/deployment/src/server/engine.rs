//! One process of `quorated`: the core's node and timers, wired as in the server's engine.

use super::peers::{PeerEvent, Peers};
use super::ports::{OWN, Ports};
use crate::io::{Io, Note, Packet, Record};
use crate::setup::{node_name, voter};
use quorate_core::catalog::{self, Member, Service};
use quorate_core::node::timed::{SERVER_TIMEOUT_MS, Timers};
use quorate_core::node::{
    CatalogRequest, Config, Durable, FORMAT, Membership, MembershipRequest, Message, Node, Notice, Request,
    Timer,
};
use quorate_core::paxos;
use quorate_machine::{Driver, NodeId, Output, RequestId};
use std::sync::Arc;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Engine {
    driver: Driver<Node>,
    timers: Timers,
    pub(super) peers: Peers,
    ports: Ports,
    executed: u64,
    /// When it last told a successor to take over, by its own clock. Only the first configuration counts.
    pub(super) handed_over_ms: Option<u64>,
    /// Whether the process must exit, because of what its disk holds.
    pub(super) has_failed: bool,
}

impl Engine {
    pub(super) fn start(config: &Config, disk: &Durable, io: &mut Io) -> Engine {
        let initial = Arc::new(Membership::initial((0..config.log.replicas).map(NodeId).map(voter)));
        let mut outputs = Vec::new();
        let mut engine = Engine {
            driver: Driver::start(config, io.id, disk, &mut outputs),
            timers: Timers::new(config, io.random.bits(), io.now),
            peers: Peers::new(
                disk.membership().unwrap_or(&initial),
                config.audit_nonce.unwrap_or_default(),
                io,
            ),
            ports: Ports::default(),
            executed: 0,
            handed_over_ms: None,
            has_failed: false,
        };
        engine.perform(outputs, io);

        let name = node_name(io.id);
        let service = Service::new(&name, "consul", "consul");
        let member = Member::new(catalog::Node::new(&name, &name), service, SERVER_TIMEOUT_MS.into());
        engine.ports.for_node.extend([
            Message::CatalogCall(OWN, CatalogRequest::Start(member.into()).into()),
            Message::MembershipCall(OWN, MembershipRequest::Start(initial).into()),
        ]);
        engine.serve_clients(io);

        engine.timers.started(engine.driver.machine(), io.now);
        engine
    }

    pub(super) fn node(&self) -> &Node {
        self.driver.machine()
    }

    pub(super) fn receive(&mut self, from: NodeId, packet: Packet, io: &mut Io) {
        self.timers.absorb_stall(io.now);
        match packet {
            Packet::Synced(count) => self.drive(io, |driver, outputs| driver.persisted(count, outputs)),
            Packet::Peer(socket, segment) => {
                if let Some(event) = self.peers.receive(from, socket, segment, io) {
                    self.handle_peer_event(from, event, io);
                }
            }
            packet => self.ports.receive(from, packet, io),
        }
    }

    pub(super) fn advance(&mut self, io: &mut Io) -> u64 {
        self.timers.absorb_stall(io.now);
        for peer in self.peers.advance(io) {
            self.handle_peer_event(peer, PeerEvent::Lost, io);
        }
        self.serve_clients(io);

        while let Some(timer) = self.timers.pop_due(io.now) {
            if timer == Timer::Tick {
                self.tick(io);
            }
            self.drive(io, |driver, outputs| driver.timer(timer, outputs));
            self.timers.fired(timer, self.driver.machine(), io.now);
            self.serve_clients(io);
        }

        self.timers.adapt(self.node().timing(), io.now);
        self.peers.flush(io).min(self.timers.next_deadline().unwrap_or(u64::MAX))
    }

    pub(super) fn exit(self, io: &mut Io) {
        self.peers.reset_all(io);
        self.ports.reset_all(io);
    }

    fn tick(&mut self, io: &mut Io) {
        self.request(Request::Clock(io.now), io);
        self.ports.expire(io);

        let progress = self.node().progress();
        let registered = self.peers.newest.by_node(io.id).and_then(|member| member.disk);
        self.has_failed |= progress.votes && registered.is_some_and(|disk| disk != progress.disk);

        let executed = self.node().state().applied().0;
        if std::mem::replace(&mut self.executed, executed) != executed {
            let sessions = self.node().state().tree().sessions().count() as u64;
            io.notes.push(Note::Executed { entries: executed, sessions });
        }
    }

    fn serve_clients(&mut self, io: &mut Io) {
        while let Some(message) = self.ports.for_node.pop_front() {
            let from = message.connection().unwrap_or(OWN).client;
            self.drive(io, |driver, outputs| driver.message(from, message, outputs));
        }
    }

    fn handle_peer_event(&mut self, peer: NodeId, event: PeerEvent, io: &mut Io) {
        match event {
            PeerEvent::Messages(messages) => {
                self.timers.before_messages();
                for message in messages {
                    self.drive(io, |driver, outputs| driver.message(peer, message, outputs));
                }
                self.timers.after_messages();
            }
            PeerEvent::Connected => {
                self.request(Request::PeerFormat(peer, Some(FORMAT)), io);
                self.request(Request::CatalogSupport(peer, true), io);
                self.timers.peer_connected(self.driver.machine(), io.now);
            }
            PeerEvent::Lost => {
                if !self.peers.is_connected(peer) {
                    self.request(Request::PeerFormat(peer, None), io);
                }
                self.timers.peer_lost(peer, self.driver.machine(), io.now);
            }
        }
    }

    pub(super) fn request(&mut self, request: Request, io: &mut Io) {
        self.drive(io, |driver, outputs| driver.request(RequestId(0), request, outputs));
    }

    fn drive(&mut self, io: &mut Io, input: impl FnOnce(&mut Driver<Node>, &mut Vec<Output<Node>>)) {
        let mut outputs = Vec::new();
        input(&mut self.driver, &mut outputs);
        self.perform(outputs, io);
    }

    fn perform(&mut self, outputs: Vec<Output<Node>>, io: &mut Io) {
        let mut notices = Vec::new();
        for output in outputs {
            if let Output::Send { message: Message::Paxos(paxos::Message::TimeoutNow { .. }), .. } = output {
                self.handed_over_ms = Some(io.now);
            }

            match output {
                Output::Send { to, message } => match message.connection() {
                    Some(connection) => self.ports.send(connection, message, io),
                    None => self.peers.send(to, message),
                },
                Output::Write(write) => io.records.push(Record::Server(write)),
                Output::SetTimer(timer) => self.timers.set(timer, io.now),
                Output::CancelTimer(timer) => self.timers.cancel(timer),
                Output::Publish(notice) => notices.push(notice),
                Output::Reply { .. } => {}
            }
        }

        for notice in &notices {
            self.timers.noticed(notice, self.driver.machine(), io.now);
            match notice {
                Notice::Reconfigured(membership) => {
                    self.peers.enter(membership, io.id);
                    io.notes.push(Note::Reconfigured(membership.number()));
                }
                Notice::Quarantined(_) => self.ports.interrupt_calls(io),
                Notice::Superseded | Notice::UnreadableSnapshot => self.has_failed = true,
                _ => {}
            }
        }
    }
}
