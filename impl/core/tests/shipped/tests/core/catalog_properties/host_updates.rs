//! A host's agent that sends only its changes, on real nodes.

use super::cluster::{Servers, TICK_MS, settings};
use quorate_core::catalog::{
    Check, Definition, Indexes, Node, Operation, Query, Record, SERVER_CHECK, Service, Status, Target,
};
use quorate_core::node::{
    CatalogRequest, Consistency, HostAgent, HostConfig, HostEffect, Registrations, SyncStatus,
};
use quorate_core_tests::runner::{Draw, check, same, variant, words};
use quorate_machine::{Connection, NodeId, Replicated};
use std::collections::BTreeMap;
use std::sync::Arc;

const HOST: &str = "Host";
const HEARTBEAT_TICKS: u64 = 2;
/// The follower that the agent calls first.
const FIRST: u16 = 1;

struct Site {
    servers: Servers,
    agent: HostAgent,
    /// The numbers of the agent's unanswered calls.
    calls: BTreeMap<Connection, u64>,
    /// Its updates and inventories.
    writes: Vec<CatalogRequest>,
}

fn start(stored: Registrations) -> HostAgent {
    let mut node = Node::new(HOST, "");
    node.id = "id".into();
    let mut config = HostConfig::new(node, 3);
    config.timeout_ms = 10 * HEARTBEAT_TICKS * TICK_MS;
    HostAgent::new(&config, stored).unwrap()
}

fn ttl_check(id: &str, service: &str) -> Operation {
    let mut definition = Definition::default();
    definition.ttl_ms = 3_600_000;
    let mut check = Check::new(HOST, id, service, Status::Critical);
    check.definition = definition.into();
    Operation::Define(check.into())
}

fn registration(id: &str) -> Vec<Operation> {
    vec![Operation::put(Service::new(HOST, id, id)), ttl_check(id, id)]
}

/// A record without what only one side knows.
fn shared_part(mut record: Record) -> Record {
    match &mut record {
        Record::Service(service) => Arc::make_mut(service).indexes = Indexes::default(),
        Record::Check(check) => {
            let check = Arc::make_mut(check);
            check.indexes = Indexes::default();
            check.definition = Arc::default();
            check.defined = None;
        }
        _ => {}
    }
    record
}

impl Site {
    /// The catalog has the critical instances with the ids from 0 to `count`.
    fn new(count: usize) -> Site {
        let mut config = settings(3);
        config.snapshot_bytes = 1 << 30;
        config.log.retain = 1_000;

        let mut site = Site {
            servers: Servers::audited(config),
            agent: start(Registrations::default()),
            calls: BTreeMap::new(),
            writes: Vec::new(),
        };
        site.execute((0..count).flat_map(|id| registration(&id.to_string())).collect());
        // The first update also changes what the agent stores.
        for status in [Status::Warning, Status::Critical] {
            site.settle();
            site.report("0", status);
        }
        site.settle();
        site.writes.clear();
        site
    }

    fn request(&mut self, request: CatalogRequest) {
        self.agent.call(Connection { client: NodeId(9), number: 0 }, request);
        self.send_calls();
    }

    fn execute(&mut self, operations: Vec<Operation>) {
        self.request(CatalogRequest::Execute(operations.into(), Consistency::Default));
    }

    fn report(&mut self, check: &str, status: Status) {
        self.request(CatalogRequest::Report { check: check.into(), status, output: "".into() });
    }

    /// The calls reach their servers, whose messages to each other stay in flight.
    fn send_calls(&mut self) {
        for effect in self.agent.effects() {
            let HostEffect::Call { number, server, request } = effect else { continue };
            if matches!(request, CatalogRequest::Execute(..) | CatalogRequest::HostUpdate { .. }) {
                self.writes.push(request.clone());
            }
            self.calls.insert(self.servers.call((FIRST + server as u16) % 3, request), number);
        }
    }

    fn settle(&mut self) {
        loop {
            self.send_calls();
            self.servers.settle();
            let replies = self.servers.replies();
            if replies.is_empty() {
                return;
            }
            for (connection, reply) in replies {
                if let Some(number) = self.calls.remove(&connection) {
                    self.agent.receive(number, Some(reply));
                }
            }
        }
    }

    fn tick(&mut self, times: u64) {
        for _ in 0..times {
            self.servers.tick(1);
            self.agent.tick(TICK_MS);
            self.settle();
        }
    }

    fn lose_calls(&mut self) {
        for number in std::mem::take(&mut self.calls).into_values() {
            self.agent.receive(number, None);
        }
    }

    /// A client of the leader writes, and the messages stay in flight.
    fn tamper(&mut self, operation: Operation) {
        self.servers.call(0, CatalogRequest::Execute(vec![operation].into(), Consistency::Default));
    }

    fn listed(&self) -> Vec<Record> {
        let catalog = self.servers.newest();
        let services = catalog.query(&Query::Node(HOST.into())).instances.into_iter();
        let checks = catalog.query(&Query::NodeChecks(HOST.into())).checks.into_iter();

        let services = services.map(|instance| Record::Service(instance.service));
        let checks =
            checks.filter(|(_, check)| check.id != SERVER_CHECK).map(|(_, check)| Record::Check(check));
        services.chain(checks).map(shared_part).collect()
    }

    fn registered(&self) -> Vec<Record> {
        self.agent.registrations().records().iter().cloned().map(shared_part).collect()
    }

    fn kinds_of_writes(&self) -> Vec<String> {
        self.writes.iter().map(variant).collect()
    }
}

#[test]
fn a_change_costs_the_same_however_many_instances_the_host_has() {
    // The lengths of the requests, and of what the servers have written, as text without numbers.
    let cost = |count| {
        let mut site = Site::new(count);
        site.servers.cluster.written.clear();

        site.report("0", Status::Passing);
        site.settle();
        site.execute(registration("new"));
        site.settle();
        site.execute(vec![Operation::Delete(Target::Service(HOST.into(), "1".into()), None)]);
        site.settle();

        assert_eq!(site.listed(), site.registered());
        let texts = [format!("{:?}", site.writes), format!("{:?}", site.servers.cluster.written)];
        texts.map(|text| text.chars().filter(|letter| !letter.is_ascii_digit()).count())
    };
    assert_eq!(cost(100), cost(2));
}

#[test]
fn updates_keep_the_host_alive_and_a_quiet_host_writes_nothing() {
    let mut site = Site::new(1);
    // Each update postpones the next heartbeat.
    for _ in 0..8 * HEARTBEAT_TICKS {
        for status in [Status::Passing, Status::Critical] {
            site.report("0", status);
            site.tick(1);
        }
    }
    assert!(site.kinds_of_writes().iter().all(|kind| kind == "HostUpdate"), "{:?}", site.kinds_of_writes());

    site.writes.clear();
    site.tick(3 * HEARTBEAT_TICKS);
    site.agent.tick(HEARTBEAT_TICKS * TICK_MS);
    site.agent.tick(HEARTBEAT_TICKS * TICK_MS);
    site.send_calls();
    site.lose_calls();
    site.tick(3 * HEARTBEAT_TICKS);
    assert_eq!((site.agent.server(), site.writes), (1, Vec::new()));
}

#[test]
fn a_delayed_update_never_replaces_a_later_result() {
    for restarts in [false, true] {
        let mut site = Site::new(1);
        site.servers.isolated = Some(FIRST);
        site.report("0", Status::Passing);
        site.settle();
        assert_eq!(site.servers.cluster.machine(FIRST).pending(), 1);

        // The result returns to what the catalog has, so the next inventory changes no record of the host.
        site.report("0", Status::Critical);
        if restarts {
            site.agent.close();
            site.agent = start(site.agent.registrations());
            site.calls.clear();
            site.send_calls();
        }
        site.lose_calls();
        site.settle();
        assert_eq!(site.agent.sync_status(), SyncStatus::Current);

        site.servers.isolated = None;
        site.servers.tick(8);
        assert!(site.servers.replies().iter().any(|(_, reply)| variant(reply) == "HostVersion"));
        assert_eq!(site.servers.newest().check(HOST, "0").unwrap().status, Status::Critical, "{restarts}");
    }
}

#[test]
fn a_restart_after_an_orderly_stop_wakes_no_watcher() {
    let mut site = Site::new(1);
    let index = |site: &Site| site.servers.newest().index(&Query::Checks);
    let before = index(&site);

    site.agent.close();
    site.agent = start(site.agent.registrations());
    site.settle();
    assert_eq!(index(&site), before);

    site.report("0", Status::Passing);
    assert_eq!(site.kinds_of_writes(), ["Execute", "HostUpdate"]);
}

#[test]
fn a_foreign_write_just_before_an_update_is_undone() {
    let mut site = Site::new(2);
    site.tamper(Operation::Delete(Target::Service(HOST.into(), "1".into()), None));
    site.report("0", Status::Passing);
    site.settle();

    assert_eq!(site.kinds_of_writes(), ["HostUpdate", "Execute"]);
    assert_eq!(site.listed(), site.registered());
}

#[test]
fn an_update_cannot_pass_a_check_off_as_another_services() {
    let mut site = Site::new(2);
    site.report("0", Status::Passing);
    site.settle();

    let mut forged = site.writes[0].clone();
    let CatalogRequest::HostUpdate { version, changes, .. } = &mut forged else { panic!("{forged:?}") };
    *version = site.servers.newest().host_version(HOST).unwrap();
    let mut check = Check::new(HOST, "1", "1", Status::Passing);
    check.service_name = "0".into();
    changes.written = vec![check.into()];

    site.servers.call(FIRST, forged);
    site.settle();
    assert_eq!(site.listed(), site.registered());
}

fn draw_operation(draw: &mut Draw<'_>) -> Operation {
    let id = draw.pick(&["0", "1", "a", "A", "ab"]);
    match draw.below(6) {
        0 => Operation::Delete(Target::Service(HOST.into(), id.into()), None),
        1 => Operation::Delete(Target::Check(HOST.into(), id.into()), None),
        2 | 3 => Operation::put(Service::new(HOST, id, draw.pick(&["web", "db"]))),
        _ => ttl_check(id, draw.pick(&["", "0", "1", "a"])),
    }
}

#[test]
fn the_catalog_and_a_stored_copy_follow_any_changes() {
    check(20, 24, &[&words("HostUpdate Execute undisturbed")], |record, first, steps| {
        let is_undisturbed = first.one_in(3);
        record.reach("undisturbed", is_undisturbed);
        let mut site = Site::new(2);
        let mut copy = site.agent.registrations();
        let mut series = Vec::new();

        for mut draw in steps.iter().map(|step| Draw::new(step)) {
            let before = site.agent.registrations();
            match draw.below(if is_undisturbed { 6 } else { 8 }) {
                0..=2 => site.execute((0..=draw.below(3)).map(|_| draw_operation(&mut draw)).collect()),
                3 | 4 => {
                    site.report(draw.pick(&["0", "1", "a"]), draw.pick(&[Status::Passing, Status::Critical]))
                }
                5 => site.settle(),
                6 => site.tamper(draw_operation(&mut draw)),
                _ => site.lose_calls(),
            }
            series.push(site.agent.registrations().changes_since(&before).unwrap());
        }
        site.tick(3 * HEARTBEAT_TICKS);

        same("the catalog has the agent's records", site.listed(), site.registered())?;
        copy.apply(series);
        same("the changes add up to the agent's records", copy, site.agent.registrations())?;

        let kinds = site.kinds_of_writes();
        for kind in &kinds {
            record.reach(kind, true);
        }
        same(
            "only a disturbance needs an inventory",
            is_undisturbed && kinds.contains(&"Execute".into()),
            false,
        )
    });
}
