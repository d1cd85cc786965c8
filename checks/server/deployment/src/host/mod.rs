//! An application host: its agent, its instances with their definition files, and a job under `consul lock`.

mod agent;
mod consul_lock;

use crate::io::{HostFiles, Io, Note, Order, Packet, Program, Record};
use crate::setup::{INSTANCES, Setup};
use agent::Agent;
use consul_lock::ConsulLock;
use quorate_core::node::SyncStatus;
use quorate_machine::NodeId;

/// How often a live instance reports to its TTL check.
const REPORT_MS: u64 = 3_000;

#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Host {
    setup: Setup,
    pub(crate) files: HostFiles,
    agent: Option<Agent>,
    is_killed: bool,
    lock: ConsulLock,
    reports_at: u64,
    unsynced: usize,
    /// The packets that wait for the disk.
    held: Vec<(NodeId, Packet)>,
}

impl Host {
    pub(crate) fn new(setup: Setup, files: HostFiles) -> Host {
        let lock = ConsulLock::default();
        Host {
            setup,
            files,
            agent: None,
            is_killed: false,
            lock,
            reports_at: 0,
            unsynced: 0,
            held: Vec::new(),
        }
    }

    /// The status of a running agent, and its server.
    pub(crate) fn status(&self) -> Option<(SyncStatus, NodeId)> {
        self.agent.as_ref().map(|agent| (agent.core.sync_status(), agent.servers[agent.core.server()]))
    }

    fn run_agent(&mut self, io: &mut Io) -> u64 {
        let agent = self.agent.get_or_insert_with(|| Agent::start(self.setup, &self.files, io));
        let due = agent.tick(io.now);

        // Instances need a moment after a boot.
        if io.now >= self.reports_at && std::mem::replace(&mut self.reports_at, io.now + REPORT_MS) > 0 {
            for instance in (1..INSTANCES).step_by(2).filter(|instance| !self.files.dead.contains(instance)) {
                agent.report_passing(instance);
            }
        }

        agent.flush(&mut self.files, io);
        self.lock.advance(agent, io);
        due
    }
}

impl Program for Host {
    fn receive(&mut self, _: NodeId, packet: Packet, io: &mut Io) {
        if let Packet::Synced(count) = packet {
            self.unsynced -= count;
        } else if let Some(agent) = &mut self.agent {
            agent.tick(io.now);
            agent.receive(packet, io);
        }
    }

    fn obey(&mut self, order: Order, io: &mut Io) {
        match order {
            Order::Kill => {
                // `consul lock` does not retry after a refused connection.
                io.notes.push(Note::JobEnded);
                self.lock = ConsulLock::default();
                self.agent = None;
                self.is_killed = true;
            }
            Order::Start => self.is_killed = false,
            Order::KillInstance(instance) => _ = self.files.dead.insert(instance),
            Order::StartInstance(instance) => _ = self.files.dead.remove(&instance),
            Order::ToggleFile(instance) => {
                if !self.files.toggled.remove(&instance) {
                    self.files.toggled.insert(instance);
                }
                if let Some(agent) = &mut self.agent {
                    agent.reload(self.setup, &self.files, io);
                }
            }
            other => unreachable!("a host cannot {other:?}"),
        }
        io.records.push(Record::Host(self.files.clone()));
    }

    fn advance(&mut self, io: &mut Io) -> u64 {
        let due = if self.is_killed { u64::MAX } else { self.run_agent(io) };

        self.unsynced += io.records.len();
        self.held.append(&mut io.packets);
        if self.unsynced == 0 {
            io.packets.append(&mut self.held);
        }
        due
    }
}
