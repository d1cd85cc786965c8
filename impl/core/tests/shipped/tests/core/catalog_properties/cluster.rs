//! Real nodes with agents, and a history that executes their log once more.

use quorate_core::catalog::{self, Catalog, Member, Operation, SERVER_CHECK, Service, Status};
use quorate_core::node::{
    CatalogReply, CatalogRequest, Config, Consistency, Durable, Message, Node, Notice, Request, State, Timer,
    Write,
};
use quorate_core::paxos::{self, TimerKind};
use quorate_core_tests::runner::variant;
use quorate_machine::cluster::{Cluster, History};
use quorate_machine::{Connection, Machine, NodeId};
use std::collections::BTreeSet;

/// The node name of each server.
pub(crate) const NAMES: [&str; 4] = ["A", "b", "c", "d"];
pub(crate) const TICK_MS: u64 = 100;
pub(crate) const READY_TICKS: u64 = 3;

#[derive(Default)]
pub(crate) struct Log {
    /// The ticks so far. All nodes tick together.
    pub(crate) now: u64,
    state: State,
    /// For each slot: the tick at which it was first executed, and the catalog after it.
    pub(crate) versions: Vec<(u64, Catalog)>,
    /// The kinds of timer that have elapsed, and `Installed` after a snapshot.
    pub(crate) reached: BTreeSet<String>,
}

impl History<Node> for Log {
    fn stepped(&mut self, _: u16, _: &Node, notices: &[Notice]) {
        for notice in notices {
            if let Notice::Log(installed @ paxos::Notice::Installed { .. }) = notice {
                self.reached.insert(variant(installed));
            }
            let Notice::Log(paxos::Notice::Chosen { first, values }) = notice else { continue };
            for value in values.iter().skip(self.versions.len() - first.0 as usize) {
                // The contents of an entry are private.
                let text = format!("{value:?}");
                for it in self.state.catalog().countdowns().filter(|_| text.contains("Elapse")) {
                    if text.contains(&format!("{:?}", Operation::Elapse(it.timer.clone(), it.since))) {
                        let ticks = self.now - self.versions[it.since as usize - 1].0;
                        assert!(
                            ticks.saturating_sub(1) * TICK_MS >= it.ms,
                            "{it:?} elapses early, at its tick {ticks}"
                        );
                        self.reached.insert(variant(&it.timer));
                    }
                }
                self.state.apply(value);
                self.versions.push((self.now, self.state.catalog().clone()));
            }
        }
    }
}

pub(crate) struct Servers {
    pub(crate) cluster: Cluster<Node, Log>,
    /// The server that exchanges no messages with the others. Its clients still reach it.
    pub(crate) isolated: Option<u16>,
    timeout_ms: u64,
    connections: u32,
}

/// Settings under which a server that misses a few entries needs a snapshot.
pub(crate) fn settings(voters: u16) -> Config {
    let mut config = Config::new(voters);
    (config.ready_ticks, config.retry_ticks, config.reaps_per_tick) = (READY_TICKS as u32, 1, 2);
    (config.snapshot_bytes, config.snapshot_percent, config.log.retain, config.log.pin_bytes) =
        (700, 0, 1, 0);
    config
}

impl Servers {
    /// Ready servers that know nothing of each other's releases. Server 0 leads.
    pub(crate) fn new(config: Config, timeout_ms: u64) -> Servers {
        let disk = |epoch: u16| {
            let mut disk = Durable::default();
            Node::persist(&mut disk, &Write::Log(paxos::Write::Epoch(epoch.into())));
            disk
        };
        let cluster =
            Cluster::on(config, (1..=config.log.replicas + config.log.observers).map(disk).collect());
        let mut servers = Servers { cluster, isolated: None, timeout_ms, connections: 0 };
        servers.cluster.nodes().for_each(|server| servers.start_agent(server));
        servers.settle();
        servers.elect(0);
        servers
    }

    /// Servers that have all joined the catalog.
    pub(crate) fn joined(voters: u16, timeout_ms: u64) -> Servers {
        let mut servers = Servers::new(settings(voters), timeout_ms);
        (1..voters).for_each(|peer| _ = servers.cluster.ask(0, Request::CatalogSupport(NodeId(peer), true)));
        servers.write(0, Vec::new());
        servers
    }

    /// Servers of format 2 that have joined the catalog. None was told whether its peers support the catalog, because that
    /// format implies it.
    pub(crate) fn audited(mut config: Config) -> Servers {
        config.audit_nonce = Some(1);
        let mut servers = Servers::new(config, 60_000);
        for server in 0..3 {
            for peer in (0..3).map(NodeId) {
                servers.cluster.ask(server, Request::PeerFormat(peer, Some(2)));
            }
        }

        // The servers audit each other before they vote.
        servers.tick(3);
        // An election timeout repeats the introduction of a new disk.
        for server in 0..3 {
            servers.cluster.timer(server, Timer::Log(TimerKind::Election));
        }
        servers.settle();
        servers.elect(0);
        servers.tick(3);
        servers.write(0, Vec::new());
        servers
    }

    pub(crate) fn start_agent(&mut self, server: u16) {
        let node = catalog::Node::new(NAMES[usize::from(server)], "10.0.0.1");
        let member = Member::new(node, Service::new("", "consul", "consul"), self.timeout_ms);
        self.call(server, CatalogRequest::Start(member.into()));
    }

    pub(crate) fn restart(&mut self, server: u16) {
        self.cluster.crash(server, 0);
        self.cluster.restart(server);
        self.start_agent(server);
    }

    pub(crate) fn catalog(&self, server: u16) -> &Catalog {
        self.cluster.machine(server).state().catalog()
    }

    /// The catalog after the whole log.
    pub(crate) fn newest(&self) -> &Catalog {
        self.cluster.history.state.catalog()
    }

    pub(crate) fn is_alive(&self, server: u16) -> bool {
        self.newest()
            .check(NAMES[usize::from(server)], SERVER_CHECK)
            .is_some_and(|it| it.status == Status::Passing)
    }

    /// Sends a request on a new connection, and leaves the resulting messages in flight.
    pub(crate) fn call(&mut self, server: u16, request: CatalogRequest) -> Connection {
        self.connections += 1;
        let on = Connection { client: NodeId(100), number: self.connections };
        self.cluster.deliver((on.client, NodeId(server), Message::CatalogCall(on, request.into())));
        on
    }

    /// Executes a transaction that must succeed without a tick.
    pub(crate) fn write(&mut self, server: u16, operations: Vec<Operation>) {
        self.call(server, CatalogRequest::Execute(operations.into(), Consistency::Default));
        self.settle();
        let replies = self.replies();
        assert!(matches!(replies[..], [(_, CatalogReply::Executed(Ok(_)))]), "{replies:?}");
    }

    /// Takes the replies that were sent since the last call.
    pub(crate) fn replies(&mut self) -> Vec<(Connection, CatalogReply)> {
        let reply = |(_, _, message)| {
            if let Message::CatalogReply(on, reply) = message { Some((on, reply)) } else { None }
        };
        self.cluster.sent.drain(..).filter_map(reply).collect()
    }

    /// Delivers at most this many messages. Those of the isolated server are lost.
    pub(crate) fn deliver(&mut self, count: usize) {
        for _ in 0..count {
            let Some((from, to, message)) = self.cluster.network.pop_front() else { return };
            if self.cluster.is_up(to.0) && ![Some(from.0), Some(to.0)].contains(&self.isolated) {
                self.cluster.deliver((from, to, message));
            }
        }
    }

    pub(crate) fn settle(&mut self) {
        self.deliver(10_000);
        assert_eq!(self.cluster.network.front(), None, "the servers exchange messages for ever");
    }

    /// The connected servers miss their leader, and this one campaigns.
    pub(crate) fn elect(&mut self, leader: u16) {
        let isolated = self.isolated;
        // A leader steps down only at its second timeout without a quorum.
        for server in self.cluster.nodes().chain(self.cluster.nodes()).filter(|it| Some(*it) != isolated) {
            self.cluster.timer(server, Timer::Log(TimerKind::Election));
        }
        self.cluster.lose_all();
        self.cluster.timer(leader, Timer::Log(TimerKind::Election));
        self.settle();
    }

    pub(crate) fn tick(&mut self, times: u64) {
        for _ in 0..times {
            self.cluster.history.now += 1;
            for server in self.cluster.nodes() {
                for timer in [Timer::Log(TimerKind::Heartbeat), Timer::Log(TimerKind::Resend), Timer::Tick] {
                    self.cluster.timer(server, timer);
                }
            }
            self.settle();
        }
    }
}
