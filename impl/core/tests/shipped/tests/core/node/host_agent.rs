//! A host's agent with its default settings, before a catalog that stands for the servers. Times are in milliseconds.

use quorate_core::catalog::{
    Catalog, Check, Definition, Node, Operation, Query, Record, Refusal, Service, Status, Target,
};
use quorate_core::node::timed::{Forwarding, Next, RequestKind};
use quorate_core::node::{
    CatalogReply, CatalogRequest, Consistency, HostAgent, HostConfig, HostEffect, Probe, Registrations,
    SyncStatus,
};
use quorate_machine::{Connection, NodeId, Replicated};

const TICK_MS: u64 = 100;

#[derive(Clone, Copy, PartialEq)]
enum Server {
    Sound,
    Hung,
    WithoutQuorum,
    RefusesToken,
    RefusesInventories,
    Full,
}

struct Site {
    agent: HostAgent,
    disk: Registrations,
    catalog: Catalog,
    servers: [Server; 3],
    commit_ms: u64,
    /// The time at which each call is answered, its number, its server and its request.
    calls: Vec<(u64, u64, usize, CatalogRequest)>,
    inventories: u64,
    probe: Option<Probe>,
    now: u64,
}

/// An agent whose file declares the instance `web`, with a TTL of 25 s.
fn start(disk: Registrations) -> HostAgent {
    let mut node = Node::new("host", "");
    node.id = "id".into();

    let mut agent = HostAgent::new(&HostConfig::new(node, 3), disk).unwrap();
    load_file(&mut agent);
    agent
}

fn load_file(agent: &mut HostAgent) {
    let mut definition = Definition::default();
    definition.ttl_ms = 25_000;
    let mut check = Check::new("host", "TTL", "web", Status::Passing);
    check.definition = definition.into();

    agent
        .declare(vec![Operation::put(Service::new("host", "web", "web")), Operation::Define(check.into())])
        .unwrap();
}

impl Site {
    /// The catalog has the first inventory.
    fn new() -> Site {
        let mut site = Site {
            agent: start(Registrations::default()),
            disk: Registrations::default(),
            catalog: Catalog::default(),
            servers: [Server::Sound; 3],
            commit_ms: 0,
            calls: Vec::new(),
            inventories: 0,
            probe: None,
            now: 0,
        };
        site.run(TICK_MS);
        site.inventories = 0;
        site
    }

    fn report(&mut self, status: Status, output: &str) {
        let report = CatalogRequest::Report { check: "ttl".into(), status, output: output.into() };
        self.agent.call(Connection { client: NodeId(9), number: 0 }, report);
    }

    fn execute(&mut self, operation: Operation) {
        let request = CatalogRequest::Execute(vec![operation].into(), Consistency::Default);
        self.agent.call(Connection { client: NodeId(9), number: 0 }, request);
        self.take_effects();
    }

    /// Gives the next probe this result, and returns the status that the check `probed` then has in the catalog.
    fn answer_probe(&mut self, result: Status) -> Status {
        self.run(2_000);
        let probe = self.probe.take().expect("a probe is due");
        self.agent.call(
            Connection { client: NodeId(9), number: 0 },
            CatalogRequest::Probed(probe, result, "".into()),
        );
        self.run(TICK_MS);
        self.catalog.check("host", "probed").unwrap().status
    }

    fn check(&self) -> &Check {
        self.catalog.check("host", "ttl").unwrap()
    }

    fn run(&mut self, ms: u64) {
        for _ in 0..ms / TICK_MS {
            self.now += TICK_MS;
            self.agent.tick(TICK_MS);
            self.take_effects();

            while let Some(due) = self.calls.iter().position(|(at, ..)| *at <= self.now) {
                let (_, number, server, request) = self.calls.remove(due);
                self.answer(number, self.servers[server], request);
                self.take_effects();
                assert!(self.inventories < 100, "the agent never rests");
            }
        }
    }

    fn take_effects(&mut self) {
        for effect in self.agent.effects() {
            match effect {
                HostEffect::Store(registrations) => self.disk = registrations,
                HostEffect::Call { number, server, request } => {
                    let mut due = self.now;
                    if let CatalogRequest::Execute(..) = request {
                        self.inventories += 1;
                        due += self.commit_ms;
                    }
                    self.calls.push((due, number, server, request));
                }
                HostEffect::Probe(probe) => self.probe = Some(probe),
                _ => {}
            }
        }
        assert_eq!(self.disk, self.agent.registrations(), "a change was not stored");
    }

    fn answer(&mut self, number: u64, server: Server, request: CatalogRequest) {
        let reply = match (server, request) {
            (Server::Hung, _) => return,
            (Server::WithoutQuorum, _) => CatalogReply::Interrupted,
            (Server::Full, CatalogRequest::Execute(..)) => {
                CatalogReply::Executed(Err(vec![(0, Refusal::Quota(1))]))
            }
            (Server::RefusesToken, _) | (Server::RefusesInventories, CatalogRequest::Execute(..)) => {
                return self.agent.receive_rejection(number);
            }
            (_, CatalogRequest::Execute(inventory, _)) => {
                CatalogReply::Executed(self.catalog.apply(self.now + number, &inventory))
            }
            _ => CatalogReply::Host(self.catalog.host_status("host", "id")),
        };
        self.agent.receive(number, Some(reply));
    }
}

/// The time after which the agent gives up on a request that gets no answer.
fn time_to_fail(servers: [Server; 3], kind: RequestKind, wait_ms: u64) -> u64 {
    let mut site = Site::new();
    site.servers = servers;
    let mut request = Forwarding::new(kind, wait_ms, &site.agent.route(), 0);
    request.sent(0);

    let mut times = (TICK_MS..1_000_000).step_by(TICK_MS as usize);
    let failed = times.find(|now| {
        site.run(TICK_MS);
        request.poll(&site.agent.route(), *now) == Next::Fail
    });
    failed.expect("the request ends")
}

#[test]
fn an_inventory_waits_for_a_slow_commit_but_not_for_a_hung_server() {
    let mut site = Site::new();
    site.commit_ms = 12_000;
    site.report(Status::Warning, "");
    site.run(20_000);
    assert_eq!((site.inventories, site.agent.server()), (1, 0));
    assert_eq!(site.agent.sync_status(), SyncStatus::Current);

    site.commit_ms = 0;
    site.servers[0] = Server::Hung;
    site.report(Status::Critical, "");
    site.run(2_100);
    assert_eq!(site.check().status, Status::Critical);
}

#[test]
fn a_write_fails_within_3_s_only_if_its_server_hangs() {
    let at = |first| time_to_fail([first, Server::Sound, Server::Sound], RequestKind::Write, 0);
    assert_eq!(at(Server::Hung), 3_000);
    assert_eq!([Server::Sound, Server::WithoutQuorum, Server::RefusesToken].map(at), [10_000; 3]);
}

#[test]
fn a_blocking_query_fails_before_a_cut_off_host_loses_its_sessions() {
    let of = |servers, kind| time_to_fail(servers, kind, 60_000);
    assert_eq!(of([Server::Hung; 3], RequestKind::Read), 6_000);
    assert_eq!(of([Server::WithoutQuorum; 3], RequestKind::Read), 6_000);

    assert!(of([Server::WithoutQuorum; 3], RequestKind::Repeatable) > 60_000);
    assert!(of([Server::RefusesToken; 3], RequestKind::Read) > 60_000);
    assert!(of([Server::Hung, Server::Hung, Server::Sound], RequestKind::Read) > 60_000);
}

#[test]
fn a_refused_inventory_is_offered_again_after_a_pause_and_a_changed_one_sooner() {
    for (server, offers) in [(Server::Full, 3), (Server::RefusesInventories, 11)] {
        let mut site = Site::new();
        site.servers = [server; 3];
        site.report(Status::Warning, "");
        site.run(11_000);
        assert_eq!(site.inventories, offers);

        site.servers = [Server::Sound; 3];
        site.report(Status::Critical, "");
        site.run(1_000);
        assert_eq!(site.agent.sync_status(), SyncStatus::Current);
    }
}

#[test]
fn a_ttl_goes_on_while_the_agent_is_down() {
    for (down_ms, is_damaged, left_ms) in [(2_000, false, 18_000), (30_000, false, 0), (2_000, true, 0)] {
        let mut site = Site::new();
        site.agent.take_expiries(site.now);
        site.run(20_000);
        site.report(Status::Passing, "");
        let stored = site.agent.take_expiries(site.now).unwrap();
        site.run(5_000);
        assert_eq!(site.agent.take_expiries(site.now), None);

        site.now += down_ms;
        site.agent = start(site.disk.clone());
        site.agent.restore_expiries((!is_damaged).then_some(&stored), site.now);
        site.run(left_ms);
        assert_eq!(site.check().status, Status::Passing);
        site.run(TICK_MS);
        assert_eq!(site.check().status, Status::Critical);
    }
}

#[test]
fn a_ttl_goes_on_while_the_files_are_reloaded() {
    let mut site = Site::new();
    site.report(Status::Passing, "");
    for _ in 0..5 {
        load_file(&mut site.agent);
        site.run(5_000);
    }

    assert_eq!(site.check().status, Status::Passing);
    site.run(TICK_MS);
    assert_eq!(site.check().status, Status::Critical);
}

#[test]
fn a_ttl_goes_on_during_a_pause_but_leaves_time_for_a_queued_report() {
    for (paused_ms, left_ms) in [(4_000, 21_000), (24_900, 400), (60_000, 400)] {
        let mut site = Site::new();
        site.report(Status::Passing, "");
        site.agent.count_missed_ticks(paused_ms + TICK_MS);

        site.run(left_ms);
        assert_eq!(site.check().status, Status::Passing);
        site.run(TICK_MS);
        assert_eq!(site.check().status, Status::Critical);
    }
}

#[test]
fn new_notes_share_one_inventory_in_five_minutes_but_a_new_status_does_not_wait() {
    let mut site = Site::new();
    for note in 0..20 {
        assert_eq!((site.inventories, site.agent.sync_status()), (0, SyncStatus::Current));
        site.report(Status::Passing, &note.to_string());
        site.run(15_000);
    }
    assert_eq!((site.inventories, site.check().output.as_str()), (1, "19"));

    site.report(Status::Passing, "deferred");
    site.report(Status::Critical, "down");
    site.report(Status::Critical, "still down");
    site.run(TICK_MS);
    assert_eq!((site.inventories, site.check().output.as_str()), (2, "still down"));
}

#[test]
fn neither_a_reload_nor_a_restart_changes_the_catalog() {
    let mut site = Site::new();
    site.report(Status::Warning, "");

    let added = Operation::put(Service::new("host", "db", "db"));
    let removed = Operation::Delete(Target::Service("host".into(), "db".into()), None);
    for operation in [added, removed] {
        site.execute(operation);
        site.run(TICK_MS);
        let listed = |site: &Site| {
            (site.check().clone(), site.catalog.query(&Query::Health("db".into())).instances.len())
        };
        let before = listed(&site);

        site.agent = start(site.disk.clone());
        site.run(TICK_MS);
        load_file(&mut site.agent);
        site.run(TICK_MS);
        assert_eq!(listed(&site), before);
    }
}

#[test]
fn a_result_at_any_moment_of_a_commit_reaches_the_catalog() {
    for delay_ms in (0..3_000).step_by(300) {
        let mut site = Site::new();
        site.commit_ms = 2_500;
        site.report(Status::Warning, "");
        site.run(delay_ms);
        site.report(Status::Critical, "");
        site.run(6_000);
        assert_eq!(site.check().status, Status::Critical, "after {delay_ms} ms");
    }
}

#[test]
fn each_attempt_of_a_query_has_the_rest_of_its_wait_and_outlasts_the_servers_jitter() {
    let mut query = Forwarding::new(RequestKind::Read, 600_000, &Site::new().agent.route(), 0);
    for now in [1_000, 200_000] {
        assert_eq!(query.failed(false, now), Next::Attempt);
        assert_eq!(query.wait_ms(), 600_000 - now);
        assert!(query.deadline() > 600_000 + query.wait_ms() / 16);
    }
    assert_eq!(query.failed(false, 200_000), Next::Fail);
}

#[test]
fn a_failing_query_tries_each_server_once() {
    for (hung, expected) in [(0, [0, 1, 2]), (1, [1, 2, 0]), (2, [2, 0, 1])] {
        let mut site = Site::new();
        site.servers[..hung].fill(Server::Hung);
        site.run(10_000);

        let mut query = Forwarding::new(RequestKind::Read, 0, &site.agent.route(), 0);
        let mut tried = vec![query.server()];
        while query.failed(false, 0) == Next::Attempt {
            tried.push(query.server());
        }
        assert_eq!(tried, expected);
    }
}

#[test]
fn an_instance_goes_with_its_file_unless_a_client_has_registered_it_since() {
    for is_registered in [false, true] {
        let mut site = Site::new();
        if is_registered {
            site.execute(Operation::put(Service::new("host", "web", "web")));
        }

        site.agent.declare(Vec::new()).unwrap();
        site.run(TICK_MS);
        assert_eq!(
            site.catalog.query(&Query::Health("web".into())).instances.len(),
            usize::from(is_registered)
        );
        assert_eq!(site.catalog.check("host", "ttl"), None);
    }
}

/// The first copy overwrites the tags. A needless one would undo a change of the tags in the cluster, and
/// count against the quota.
#[test]
fn an_inventory_lists_an_instance_twice_only_to_send_new_overridable_tags() {
    let copies_in_flight = |site: &Site| {
        let [(.., CatalogRequest::Execute(transaction, _))] = &site.calls[..] else {
            panic!("{:?}", site.calls)
        };
        let [Operation::SyncHost(inventory, _)] = &transaction.operations[..] else {
            panic!("{transaction:?}")
        };
        inventory.records.iter().filter(|record| matches!(record, Record::Service(_))).count()
    };

    for (tag_override, copies) in [(false, 1), (true, 2)] {
        let mut site = Site::new();
        let mut service = Service::new("host", "web", "web");
        service.tags = vec!["new".into()];
        service.tag_override = tag_override;
        site.execute(Operation::put(service));
        assert_eq!(copies_in_flight(&site), copies);

        site.run(TICK_MS);
        site.report(Status::Warning, "");
        site.take_effects();
        assert_eq!(copies_in_flight(&site), 1);
    }
}

#[test]
fn a_voided_result_does_not_return_with_a_failure_below_the_threshold() {
    let mut definition = Definition::default();
    definition.http = "http://localhost/health".into();
    definition.interval_ms = 1_000;
    definition.failures = 3;
    let mut check = Check::new("host", "probed", "web", Status::Critical);
    check.definition = definition.into();

    let mut site = Site::new();
    site.execute(Operation::Define(check.into()));
    assert_eq!(site.answer_probe(Status::Passing), Status::Passing);
    assert_eq!(site.answer_probe(Status::Critical), Status::Passing);

    site.agent.tick(60_000);
    site.agent.void_old_results();
    assert_eq!(site.answer_probe(Status::Critical), Status::Critical);
    assert_eq!(site.answer_probe(Status::Passing), Status::Passing);
}
