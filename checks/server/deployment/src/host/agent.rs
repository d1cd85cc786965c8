//! One process of `quorated agent`: the core's agent, and the forwarding of its clients' requests.

use crate::io::{HostFiles, Http, Io, Packet, Record, Socket};
use crate::setup::{INSTANCES, Setup, instance_name, node_name};
use quorate_core::catalog::{self, Check, Operation, Service, Status};
use quorate_core::node::timed::{Forwarding, Next, RequestKind};
use quorate_core::node::{CatalogReply, CatalogRequest, HostAgent, HostConfig, HostEffect};
use quorate_machine::{Connection, NodeId};
use std::collections::BTreeMap;
use std::sync::Arc;

const PROBE_INTERVAL_MS: u64 = 5_000;
const TTL_MS: u64 = 10_000;

/// The connection of local requests whose replies nobody reads.
const LOCAL: Connection = Connection { client: NodeId(u16::MAX), number: 0 };

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(super) struct Agent {
    pub(super) core: HostAgent,
    pub(super) servers: Vec<NodeId>,
    tick_ms: u64,
    ticked_at: u64,
    /// The heartbeat and the inventory in flight: each with its number, its server and its socket.
    calls: [Option<(u64, NodeId, Socket)>; 2],
    flights: BTreeMap<Socket, Flight>,
    /// The results of forwarded requests, with their tickets.
    pub(super) results: Vec<(u64, Option<CatalogReply>)>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
struct Flight {
    ticket: u64,
    request: Http,
    plan: Forwarding,
}

impl Agent {
    pub(super) fn start(setup: Setup, files: &HostFiles, io: &mut Io) -> Agent {
        let name = node_name(io.id);
        let mut node = catalog::Node::new(&name, &name);
        node.id = name.into();

        let mut config = HostConfig::new(node, setup.server_count().into());
        config.first_index = io.now * 1_000;
        let mut agent = Agent {
            core: HostAgent::new(&config, files.registrations.clone())
                .expect("expected the agent's own registrations"),
            servers: setup.shuffled_servers(&mut io.random),
            tick_ms: config.tick_ms.into(),
            ticked_at: io.now,
            calls: [None; 2],
            flights: BTreeMap::new(),
            results: Vec::new(),
        };
        agent.reload(setup, files, io);
        agent.core.restore_expiries(Some(&files.expiries), io.now);
        agent
    }

    pub(super) fn reload(&mut self, setup: Setup, files: &HostFiles, io: &Io) {
        let node = node_name(io.id);
        let mut operations = Vec::new();

        for instance in (0..INSTANCES).filter(|instance| files.defines(*instance)) {
            let name = instance_name(instance);
            let mut service = Service::new(&node, name, name);
            service.meta.push(("notes".into(), "x".repeat(setup.metadata_bytes).into()));

            let mut check = Check::new(&node, name, name, Status::Critical);
            let definition = Arc::make_mut(&mut check.definition);
            if instance.is_multiple_of(2) {
                definition.tcp = name.into();
                definition.interval_ms = PROBE_INTERVAL_MS;
            } else {
                definition.ttl_ms = TTL_MS;
            }
            operations.extend([Operation::put(service), Operation::Define(check.into())]);
        }
        self.core.declare(operations).expect("expected valid definitions");
    }

    pub(super) fn report_passing(&mut self, instance: u8) {
        let check = instance_name(instance).into();
        self.core.call(LOCAL, CatalogRequest::Report { check, status: Status::Passing, output: "".into() });
    }

    /// Forwards a client's request, and returns the ticket of its result.
    pub(super) fn forward(&mut self, kind: RequestKind, request: Http, io: &mut Io) -> u64 {
        let wait_ms = if let Http::Blocking { wait_ms, .. } = request { wait_ms } else { 0 };
        let ticket = io.random.bits();
        let plan = Forwarding::new(kind, wait_ms, &self.core.route(), io.now);
        self.follow(Flight { ticket, request, plan }, Next::Attempt, io);
        ticket
    }

    pub(super) fn receive(&mut self, packet: Packet, io: &mut Io) {
        let (socket, has_replied, reply) = match packet {
            Packet::Response(socket, reply) => (socket, true, reply),
            Packet::Reset(socket) => (socket, false, None),
            _ => return,
        };

        if let Some((number, ..)) =
            self.calls.iter_mut().find_map(|call| call.take_if(|call| call.2 == socket))
        {
            self.core.receive(number, reply);
        } else if let Some(mut flight) = self.flights.remove(&socket) {
            if matches!(reply, None | Some(CatalogReply::Interrupted)) {
                let next = flight.plan.failed(has_replied, io.now);
                self.follow(flight, next, io);
            } else {
                self.results.push((flight.ticket, reply));
            }
        }
    }

    /// A tick that is due comes before any other input. Returns the time of the next.
    pub(super) fn tick(&mut self, now: u64) -> u64 {
        if now >= self.ticked_at + self.tick_ms {
            self.core.count_missed_ticks(now - self.ticked_at);
            self.core.tick(now - self.ticked_at);
            self.ticked_at = now;
        }
        self.ticked_at + self.tick_ms
    }

    pub(super) fn flush(&mut self, files: &mut HostFiles, io: &mut Io) {
        for effect in self.core.effects() {
            match effect {
                HostEffect::Store(registrations) => {
                    files.registrations = registrations;
                    io.records.push(Record::Host(files.clone()));
                }
                HostEffect::Probe(probe) => {
                    let is_dead = files.dead.iter().any(|dead| instance_name(*dead) == probe.check().id);
                    let status = if is_dead { Status::Critical } else { Status::Passing };
                    self.core.call(LOCAL, CatalogRequest::Probed(probe, status, "".into()));
                }
                HostEffect::Call { number, server, request } => {
                    self.call(number, self.servers[server], request, io)
                }
                HostEffect::Reply(..) => {}
                other => unreachable!("the agent has an unknown effect: {other:?}"),
            }
        }

        if let Some(expiries) = self.core.take_expiries(io.now) {
            files.expiries = expiries;
            io.records.push(Record::Host(files.clone()));
        }

        let route = self.core.route();
        for (socket, mut flight) in std::mem::take(&mut self.flights) {
            let server = self.servers[flight.plan.server()];
            match flight.plan.poll(&route, io.now) {
                Next::Wait => _ = self.flights.insert(socket, flight),
                next => {
                    io.send(server, Packet::Reset(socket));
                    self.follow(flight, next, io);
                }
            }
        }
    }

    fn call(&mut self, number: u64, server: NodeId, request: CatalogRequest, io: &mut Io) {
        let has_records = matches!(request, CatalogRequest::Execute(..) | CatalogRequest::HostUpdate { .. });
        let call = &mut self.calls[usize::from(has_records)];
        if let Some((_, server, socket)) = call.take() {
            io.send(server, Packet::Reset(socket));
        }
        *call = Some((number, server, io.request(server, Http::Call(request))));
    }

    fn follow(&mut self, mut flight: Flight, next: Next, io: &mut Io) {
        if next != Next::Attempt {
            return self.results.push((flight.ticket, None));
        }

        if let Http::Blocking { wait_ms, .. } = &mut flight.request {
            *wait_ms = flight.plan.wait_ms();
        }
        flight.plan.sent(io.now);
        let socket = io.request(self.servers[flight.plan.server()], flight.request.clone());
        self.flights.insert(socket, flight);
    }
}
