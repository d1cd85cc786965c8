//! One test for each guarantee of blocking queries on services and keys.

use quorate_core::{
    balance::{
        filter::{Comparison, Filter, Operator, Part, Selector},
        keys,
        queries::{BlockingQuery, Queries, QueryMessage, Reply, ServerRequest},
        registry::{self, Found, Instance, Name, Set},
        store::{Answer, Command, Output as Stored, Query, Store},
        watch::{self, Watch},
    },
    paxos::{
        TimerKind,
        forwarder::{Forwarder, Timer},
        server,
    },
};
use quorate_machine::{Agreed, Connection, Driver, NodeId, Output, RequestId, cluster::Cluster};
use std::sync::Arc;

type Server = Queries<Forwarder<Store>>;

/// A single server, which is its own leader.
struct Fixture {
    server: Driver<Server>,
    out: Vec<Output<Server>>,
    /// The outputs of the commands executed so far.
    outputs: Vec<Option<Stored>>,
}

impl Fixture {
    fn new() -> Fixture {
        let mut out = Vec::new();
        let server = Driver::start(&server::Config::new(1), NodeId(0), &Default::default(), &mut out);
        let mut fixture = Fixture { server, out, outputs: Vec::new() };
        fixture.server.timer(Timer::Log(TimerKind::Election), &mut fixture.out);
        fixture.answers();
        fixture
    }

    /// Completes all disk writes at once, and returns the replies to clients.
    fn answers(&mut self) -> Vec<(Connection, Reply)> {
        let mut answers = Vec::new();
        while !self.out.is_empty() {
            for output in std::mem::take(&mut self.out) {
                match output {
                    Output::Send { message: QueryMessage::Reply(on, reply), .. } => answers.push((on, reply)),
                    Output::Reply { response, .. } => self.outputs.push(response),
                    _ => {}
                }
            }
            self.server.persisted(self.server.unsynced(), &mut self.out);
        }
        answers
    }

    fn ask(
        &mut self,
        client: u16,
        service: &str,
        after: u64,
        wait_ms: Option<u32>,
    ) -> Vec<(Connection, Reply)> {
        self.ask_for(client, list(service), after, wait_ms)
    }

    fn ask_for(
        &mut self,
        client: u16,
        question: Query,
        after: u64,
        wait_ms: Option<u32>,
    ) -> Vec<(Connection, Reply)> {
        self.send(client, BlockingQuery { question, after, wait_ms, max_age_ms: None });
        self.answers()
    }

    fn send(&mut self, client: u16, ask: BlockingQuery) {
        self.server.message(NodeId(client), QueryMessage::Ask(on(client), ask), &mut self.out);
    }

    fn apply(&mut self, command: impl Into<Command>) -> Vec<(Connection, Reply)> {
        self.server.request(RequestId(0), ServerRequest::Execute(command.into()), &mut self.out);
        self.answers()
    }

    /// Writes this key, and returns the clients whose blocking queries the write wakes.
    fn woken_by(&mut self, key: &str) -> Vec<u16> {
        let set = keys::Command::Set { key: key.to_owned(), value: Arc::default(), seen: None };
        self.apply(set).iter().map(|(on, _)| on.client.0).collect()
    }

    fn time(&mut self, ms: u64) -> Vec<(Connection, Reply)> {
        self.server.request(RequestId(0), ServerRequest::Time(ms), &mut self.out);
        self.answers()
    }

    fn waiting(&self) -> usize {
        self.server.machine().waiting().count()
    }
}

fn on(client: u16) -> Connection {
    Connection { client: NodeId(client), number: 0 }
}

/// A query for the passing instances of a service.
fn list(service: &str) -> Query {
    registry::Query::Instances(passing(service)).into()
}

fn passing(service: &str) -> Set {
    Set { service: service.into(), tag: None, is_passing: true }
}

fn register(service: &str) -> registry::Command {
    let instance = Instance::new(Name::new(service, "1"), "host", 80);
    registry::Command::Register { instance: Arc::new(instance), seen: u64::MAX }
}

fn key(name: &str) -> Query {
    keys::Query::Key(name.to_owned()).into()
}

fn below(start: &str) -> Query {
    keys::Query::Below(start.to_owned()).into()
}

#[test]
fn ten_thousand_waiting_clients_are_woken_once_and_only_by_a_change_to_their_list() {
    let mut fixture = Fixture::new();
    for client in 1..=10_000 {
        assert_eq!(fixture.ask(client, if client % 2 == 0 { "web" } else { "db" }, 1, None), []);
    }
    assert_eq!(fixture.apply(register("other")), [], "a change to another list must wake no client");
    let woken = fixture.apply(register("web"));
    let clients: Vec<u16> = woken.iter().map(|(on, _)| on.client.0).collect();
    assert_eq!(clients, (1..=5_000).map(|half| 2 * half).collect::<Vec<_>>());
    assert_eq!(
        (fixture.apply(register("web")), fixture.waiting()),
        (Vec::new(), 5_000),
        "a repeated registration must wake no client"
    );
}

/// As in Consul, any change to the unfiltered list wakes the client, even if the filtered result stays the same.
#[test]
fn a_filtered_query_is_woken_by_any_change_to_the_unfiltered_list() {
    let mut fixture = Fixture::new();
    let filtered = |service, id: &str| {
        let operator = Operator::Equals(id.to_owned());
        let test = Part::Test(Comparison { selector: Selector::Id, operator, is_negated: false });
        registry::Query::Filtered(passing(service), Filter::new([test]).expect("expected a valid filter"))
            .into()
    };
    let questions = [
        filtered("web", "1"),
        filtered("db", "1"),
        filtered("web", "2"),
        registry::Query::Filtered(passing("web"), Filter::default()).into(),
        filtered("xy", "1"),
    ];
    for (client, question) in (1..).zip(questions) {
        assert_eq!(fixture.ask_for(client, question, 1, None), []);
    }
    let woken = fixture.apply(register("web"));
    let found = woken.iter().map(|(on, reply)| match reply {
        Reply::Changed { answer, .. } => match &**answer {
            Answer::Registry(registry::Answer { found: Found::Instances(found), .. }) => {
                (on.client.0, found.len())
            }
            other => panic!("expected instances, got {other:?}"),
        },
        Reply::Unchanged | Reply::Behind => panic!("expected Changed, got {reply:?}"),
    });
    assert_eq!(found.collect::<Vec<_>>(), [(4, 1), (1, 1), (3, 0)]);
    assert_eq!(fixture.waiting(), 2);
}

#[test]
fn the_end_of_a_session_wakes_queries_on_its_keys() {
    let mut fixture = Fixture::new();
    fixture.apply(keys::Command::Open { delay_ms: 0, deletes: false });
    let Some(Some(Stored::Keys(keys::Output::Opened(session)))) = fixture.outputs.pop() else {
        panic!("expected an open session")
    };
    let name = "leader".to_owned();
    fixture.apply(keys::Command::Acquire { key: name, value: Arc::default(), session, at_ms: 0 });
    let answers = fixture.ask_for(1, key("leader"), 0, None);
    let [(_, Reply::Changed { answer, .. })] = &answers[..] else { panic!("{answers:?}") };
    assert_eq!(fixture.ask_for(1, key("leader"), answer.index(), None), []);
    assert_eq!(fixture.apply(keys::Command::End { session, at_ms: 0 }).len(), 1);
}

#[test]
fn a_clock_that_jumps_ahead_and_back_delays_no_timeout() {
    let mut fixture = Fixture::new();
    fixture.time(1_000);
    fixture.time(86_400_000);
    fixture.time(1_010);
    assert_eq!(fixture.ask(1, "web", 1, Some(10)), []);
    assert_eq!(fixture.time(1_020), [(on(1), Reply::Unchanged)]);
    // The server must also survive a clock that jumps between extreme values.
    for ms in [u64::MAX, 0, u64::MAX] {
        assert_eq!(fixture.time(ms), []);
    }
}

/// A query for a service with this maximum staleness and a timeout of ten milliseconds.
fn bounded(max_age_ms: u32) -> BlockingQuery {
    BlockingQuery { question: list("web"), after: 0, wait_ms: Some(10), max_age_ms: Some(max_age_ms) }
}

#[test]
fn concurrent_consistent_reads_share_one_log_entry() {
    let mut fixture = Fixture::new();
    fixture.apply(register("web"));
    let before = fixture.server.machine().log().applied();
    for client in 1..=100 {
        fixture.send(client, bounded(0));
    }
    assert_eq!(fixture.answers().len(), 100);
    // The first query gets its own no-op log entry. The other queries arrived after that was proposed, and
    // share a second one.
    assert_eq!(fixture.server.machine().log().applied(), before + 2);
}

/// The forwarder cancels its retry timer when no command is in flight. So proposing the next no-op must arm
/// the timer again.
#[test]
fn a_consistent_read_is_answered_after_its_no_op_is_lost_and_retried() {
    let servers = [0, 1, 2];
    let mut cluster = Cluster::<Server>::new(server::Config::new(3), 3);
    // Servers 1 and 2 time out first and lose their messages. They then grant the pre-vote of server 0.
    for server in [1, 2, 0] {
        cluster.lose_all();
        cluster.timer(server, Timer::Log(TimerKind::Election));
    }
    cluster.deliver_among(&servers);
    // Delivers messages one at a time until a client gets a reply, and returns whether it was `client`.
    let answers = |cluster: &mut Cluster<Server>, client| {
        (0..1_000).any(|_| match cluster.network.pop_front() {
            Some((_, to, _)) if to.0 >= 3 => to == NodeId(client),
            Some(message) => {
                cluster.deliver(message);
                false
            }
            // No message is left, so send a heartbeat. It tells the followers which entries are chosen.
            None => {
                cluster.timer(0, Timer::Log(TimerKind::Heartbeat));
                false
            }
        })
    };
    for client in [7, 8] {
        let ask = BlockingQuery { wait_ms: None, ..bounded(0) };
        cluster.deliver((NodeId(client), NodeId(1), QueryMessage::Ask(on(client), ask)));
    }
    assert!(answers(&mut cluster, 7));
    assert!(
        cluster.network.iter().any(|(from, ..)| *from == NodeId(1)),
        "server 1 must have proposed a no-op for client 8"
    );
    cluster.lose_all();
    cluster.timer(1, Timer::Retry);
    assert!(answers(&mut cluster, 8));
}

#[test]
fn a_key_write_wakes_queries_on_every_prefix_of_the_key() {
    let mut fixture = Fixture::new();
    for (client, start) in (1..).zip(["", "jobs/", "jobs/é", "jobs/éa", "jobs/b", "jobs/éb", "job", "a", "z"])
    {
        assert_eq!(fixture.ask_for(client, below(start), 1, None), []);
    }
    let mut woken = fixture.woken_by("jobs/éa/1");
    woken.sort_unstable();
    assert_eq!(woken, [1, 2, 3, 4, 7]);
    assert_eq!(fixture.woken_by("k"), [] as [u16; 0]);
}

#[test]
fn a_balancer_follows_registry_health_into_and_out_of_panic_mode() {
    use quorate_core::balance::{
        Config,
        health::{Incarnation, Status},
        open,
        registry::{Checked, Record},
    };
    let record = |id: u64, status| Record {
        instance: Instance::new(Name::new("web", &id.to_string()), "host", 80).check("http").into(),
        incarnation: Incarnation(id),
        described: id,
        is_maintained: false,
        checks: vec![Checked { status, number: 1 }],
    };
    let (mut publisher, mut picker) = open(Config::default()).expect("expected a valid configuration");
    let mut follow = |down: u64| {
        let status = |id| if id < down { Status::Critical } else { Status::Warning };
        let instances: Vec<Record> = (0..4).map(|id| record(id, status(id))).collect();
        publisher.publish(&watch::changes(publisher.members(), &instances));
        let snapshot = picker.snapshot();
        (snapshot.hosts.len(), snapshot.is_panic)
    };
    assert_eq!([0, 1, 3, 1, 0].map(&mut follow), [(4, false), (3, false), (4, true), (3, false), (4, false)]);
}

/// In a rolling deployment, changes come so fast that woken clients send their next query only after the next
/// change. Those clients should still share one computed answer.
#[test]
fn queries_between_two_changes_share_one_answer() {
    let mut fixture = Fixture::new();
    fixture.apply(register("web"));
    let answers: Vec<Arc<Answer>> = (1..=2)
        .flat_map(|client| fixture.ask(client, "web", 1, None))
        .filter_map(|(_, reply)| if let Reply::Changed { answer, .. } = reply { Some(answer) } else { None })
        .collect();
    assert_eq!(answers.len(), 2);
    assert!(Arc::ptr_eq(&answers[0], &answers[1]));
}

#[test]
fn the_first_clock_update_does_not_time_out_waiting_queries() {
    let mut fixture = Fixture::new();
    assert_eq!(fixture.ask(1, "web", 1, Some(60_000)), []);
    assert_eq!(fixture.time(1_700_000_000_000), []);
    assert_eq!(fixture.time(1_700_000_059_000), []);
    assert_eq!(fixture.time(1_700_000_064_000), [(on(1), Reply::Unchanged)]);
}

#[test]
fn timeouts_of_simultaneous_queries_are_jittered() {
    let mut fixture = Fixture::new();
    fixture.time(1_000);
    (1..=64).for_each(|client| drop(fixture.ask(client, "web", 1, Some(64_000))));
    let first = fixture.time(1_000 + 66_000).len();
    assert!(
        (16..48).contains(&first),
        "{first} of 64 queries timed out in the first half of the jitter window"
    );
    assert_eq!(fixture.time(1_000 + 68_000).len(), 64 - first);
}

/// A server without a leader keeps its commands in memory until a leader is elected, so their size needs a limit.
#[test]
fn in_flight_commands_are_limited_by_total_size() {
    let mut cluster: Cluster<Server, ()> = Cluster::new(server::Config::new(3), 3);
    let value: Arc<[u8]> = vec![0; 512 << 10].into();
    let set = || keys::Command::Set { key: "k".to_owned(), value: Arc::clone(&value), seen: None };
    let refused = (0..200).filter(|_| {
        let id = cluster.ask(0, ServerRequest::Execute(set().into()));
        cluster.replies.get(&id) == Some(&None)
    });
    assert_eq!(refused.count(), 200 - 128);
}

/// Computing the index of a prefix query would scan all keys with that prefix. So the server compares each
/// client's index with the index of the log entry that changed a key.
#[test]
fn prefix_queries_are_woken_by_the_index_of_the_log_entry() {
    let mut fixture = Fixture::new();
    fixture.apply(register("web"));
    let known = 3 + fixture.server.machine().log().applied();
    assert_eq!(fixture.ask_for(1, below("a"), known - 2, None), []);
    assert_eq!(fixture.ask_for(2, below("a"), known, None), []);
    assert_eq!(fixture.woken_by("a/1"), [1], "client 2 already has this index and must keep waiting");
}

#[test]
fn a_restarted_watch_follows_a_server_that_was_restored_from_a_backup() {
    let servers = vec![NodeId(0)];
    let config = watch::Config { servers, question: below(""), wait_ms: 100, max_age_ms: None, burst: None };
    let mut out = Vec::new();
    let mut watch = Driver::<Watch<()>>::start(&config, NodeId(7), &(), &mut out);
    // Returns the index and the staleness of each query, until one blocks.
    let follow = |fixture: &mut Fixture, watch: &mut Driver<Watch<()>>, out: &mut Vec<_>| {
        let mut queries = Vec::new();
        while let Some(output) = out.pop() {
            let Output::Send { message: QueryMessage::Ask(on, ask), .. } = output else { continue };
            queries.push((ask.after, ask.max_age_ms));
            fixture.send(7, ask);
            for (_, reply) in fixture.answers() {
                watch.message(NodeId(0), QueryMessage::Reply(on, reply), out);
            }
        }
        queries
    };
    let (mut original, mut restored) = (Fixture::new(), Fixture::new());
    (0..9).for_each(|key| drop(original.woken_by(&key.to_string())));
    restored.woken_by("0");
    follow(&mut original, &mut watch, &mut out);
    let future = watch.machine().known();
    watch.timer(watch::Timer::Silence, &mut out);
    assert_eq!(follow(&mut restored, &mut watch, &mut out), [(future, None)]);
    assert!(restored.woken_by("missed").is_empty());

    let old = watch.machine().connection();
    watch.request(RequestId(0), (), &mut out);
    assert_ne!(watch.machine().connection(), old, "a stale reply may be in flight on the old connection");
    watch.timer(watch::Timer::Connect, &mut out);
    let (queries, known) = (follow(&mut restored, &mut watch, &mut out), watch.machine().known());
    assert_eq!(queries, [(0, Some(0)), (known, None)]);
    assert!((2..future).contains(&known), "{known}");
    assert_eq!(restored.woken_by("seen"), [7]);
}
