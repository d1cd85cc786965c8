//! The promises of a server to the clients that wait for services and keys, with a test for each.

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

/// One server that leads alone.
struct House {
    server: Driver<Server>,
    out: Vec<Output<Server>>,
    /// The outputs of commands.
    told: Vec<Option<Stored>>,
}

impl House {
    fn new() -> House {
        let mut out = Vec::new();
        let server = Driver::start(&server::Config::new(1), NodeId(0), &Default::default(), &mut out);
        let mut house = House { server, out, told: Vec::new() };
        house.server.timer(Timer::Log(TimerKind::Election), &mut house.out);
        house.answers();
        house
    }

    /// Everything is on disk at once. Returns the answers to clients.
    fn answers(&mut self) -> Vec<(Connection, Reply)> {
        let mut answers = Vec::new();
        while !self.out.is_empty() {
            for output in std::mem::take(&mut self.out) {
                match output {
                    Output::Send { message: QueryMessage::Reply(on, reply), .. } => answers.push((on, reply)),
                    Output::Reply { response, .. } => self.told.push(response),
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

    /// The clients that are answered when this key is written.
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

/// The instances of a service that pass.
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
fn ten_thousand_clients_are_woken_once_by_their_change_and_by_no_other() {
    let mut house = House::new();
    for client in 1..=10_000 {
        assert_eq!(house.ask(client, if client % 2 == 0 { "web" } else { "db" }, 1, None), []);
    }
    assert_eq!(house.apply(register("other")), [], "a change of another list wakes nobody");
    let woken = house.apply(register("web"));
    let clients: Vec<u16> = woken.iter().map(|(on, _)| on.client.0).collect();
    assert_eq!(clients, (1..=5_000).map(|half| 2 * half).collect::<Vec<_>>());
    assert_eq!((house.apply(register("web")), house.waiting()), (Vec::new(), 5_000), "it was so already");
}

/// As in Consul, the whole list has to change, and not the part that the filter lets through.
#[test]
fn a_client_with_a_filter_is_woken_by_a_change_of_its_list() {
    let mut house = House::new();
    let filtered = |service, id: &str| {
        let operator = Operator::Equals(id.to_owned());
        let test = Part::Test(Comparison { selector: Selector::Id, operator, is_negated: false });
        registry::Query::Filtered(passing(service), Filter::new([test]).expect("it is right")).into()
    };
    let questions = [
        filtered("web", "1"),
        filtered("db", "1"),
        filtered("web", "2"),
        registry::Query::Filtered(passing("web"), Filter::default()).into(),
        filtered("xy", "1"),
    ];
    for (client, question) in (1..).zip(questions) {
        assert_eq!(house.ask_for(client, question, 1, None), []);
    }
    let woken = house.apply(register("web"));
    let found = woken.iter().map(|(on, reply)| match reply {
        Reply::Changed { answer, .. } => match &**answer {
            Answer::Registry(registry::Answer { found: Found::Instances(found), .. }) => {
                (on.client.0, found.len())
            }
            other => panic!("instances were asked for, not {other:?}"),
        },
        Reply::Unchanged | Reply::Behind => panic!("it is changed"),
    });
    assert_eq!(found.collect::<Vec<_>>(), [(4, 1), (1, 1), (3, 0)]);
    assert_eq!(house.waiting(), 2);
}

#[test]
fn clients_that_wait_for_keys_are_woken_by_their_own_and_by_no_other() {
    let mut house = House::new();
    let questions = [key("jobs/1"), below("jobs/"), below("jo"), below("jobs/2"), below(""), list("jobs/1")];
    for (client, question) in (1..).zip(questions) {
        assert_eq!(house.ask_for(client, question, 1, None), []);
    }
    assert_eq!(house.woken_by("other"), [5]);
    assert_eq!(house.woken_by("jobs/1"), [1, 3, 2]);
    assert_eq!(house.woken_by("jobs/1"), [0; 0], "it was so already");
    assert_eq!(house.woken_by("jobs/20"), [4]);
}

#[test]
fn a_client_that_waits_for_the_leader_hears_when_its_session_ends() {
    let mut house = House::new();
    house.apply(keys::Command::Open { delay_ms: 0, deletes: false });
    let Some(Some(Stored::Keys(keys::Output::Opened(session)))) = house.told.pop() else {
        panic!("it is open")
    };
    let name = "leader".to_owned();
    house.apply(keys::Command::Acquire { key: name, value: Arc::default(), session, at_ms: 0 });
    let answers = house.ask_for(1, key("leader"), 0, None);
    let [(_, Reply::Changed { answer, .. })] = &answers[..] else { panic!("{answers:?}") };
    assert_eq!(house.ask_for(1, key("leader"), answer.index(), None), []);
    assert_eq!(house.apply(keys::Command::End { session, at_ms: 0 }).len(), 1);
}

#[test]
fn who_has_an_earlier_list_is_answered_at_once() {
    let mut house = House::new();
    house.apply(register("web"));
    let answers = house.ask(1, "web", 0, None);
    let [(_, Reply::Changed { answer, .. })] = &answers[..] else { panic!("{answers:?}") };
    assert_eq!(house.ask(1, "web", answer.index(), None), [], "this is the last one");
    assert_eq!(house.ask(1, "web", answer.index() - 1, None).len(), 1);
}

#[test]
fn a_wait_ends_with_its_time_or_its_connection() {
    let mut house = House::new();
    house.time(1_000);
    for client in [1, 2, 3] {
        assert_eq!(house.ask(client, "web", 1, Some(u32::from(client) * 10)), []);
    }
    assert_eq!(house.ask(4, "web", 1, Some(0)), [(on(4), Reply::Unchanged)], "it does not wait");
    assert_eq!(house.time(1_009), []);
    house.server.message(NodeId(2), QueryMessage::Closed(on(2)), &mut house.out);
    assert_eq!(house.time(1_020), [(on(1), Reply::Unchanged)]);
    assert_eq!(house.time(2_000), [(on(3), Reply::Unchanged)]);
    assert_eq!(house.waiting(), 0);
}

#[test]
fn a_clock_that_was_ahead_for_a_moment_delays_nobody() {
    let mut house = House::new();
    house.time(1_000);
    house.time(86_400_000);
    house.time(1_010);
    assert_eq!(house.ask(1, "web", 1, Some(10)), []);
    assert_eq!(house.time(1_020), [(on(1), Reply::Unchanged)]);
    // Not even a broken clock stops the server.
    for ms in [u64::MAX, 0, u64::MAX] {
        assert_eq!(house.time(ms), []);
    }
}

/// A question about a service that accepts a state of this age, and waits for ten milliseconds.
fn bounded(max_age_ms: u32) -> BlockingQuery {
    BlockingQuery { question: list("web"), after: 0, wait_ms: Some(10), max_age_ms: Some(max_age_ms) }
}

fn ages(replies: &[(Connection, Reply)]) -> Vec<Option<u64>> {
    let age = |(_, reply): &(Connection, Reply)| match reply {
        Reply::Changed { age_ms, .. } => *age_ms,
        other => panic!("{other:?}"),
    };
    replies.iter().map(age).collect()
}

#[test]
fn one_entry_of_the_log_answers_all_who_accept_no_old_state() {
    let mut house = House::new();
    house.apply(register("web"));
    let before = house.server.machine().log().applied();
    for client in 1..=100 {
        house.send(client, bounded(0));
    }
    assert_eq!(house.answers().len(), 100);
    // The first client is alone with its entry, for the others came after it.
    assert_eq!(house.server.machine().log().applied(), before + 2);
}

#[test]
fn an_answer_says_how_old_it_may_be() {
    let mut house = House::new();
    house.time(1_000);
    assert_eq!(
        ages(&house.ask(1, "web", 0, None)),
        [Some(0)],
        "a server that has nothing asks the log first"
    );
    house.apply(register("web"));
    house.time(1_300);
    assert_eq!(ages(&house.ask(1, "web", 0, None)), [Some(300)]);
    house.send(1, bounded(300));
    assert_eq!(ages(&house.answers()), [Some(300)], "that is new enough");
    house.send(1, bounded(299));
    assert_eq!(ages(&house.answers()), [Some(0)], "it asks the log first");
}

#[test]
fn a_server_without_the_others_does_not_pretend_to_be_up_to_date() {
    let mut out = Vec::new();
    let server = Driver::start(&server::Config::new(3), NodeId(0), &Default::default(), &mut out);
    let mut house = House { server, out, told: Vec::new() };
    house.time(1);
    house.send(1, bounded(0));
    house.send(2, bounded(100));
    house.send(3, bounded(0));
    house.server.message(NodeId(3), QueryMessage::Closed(on(3)), &mut house.out);
    assert_eq!(house.answers(), []);
    let any = BlockingQuery { max_age_ms: None, ..bounded(0) };
    house.send(4, any);
    assert_eq!(house.answers(), [], "it has nothing, and does not say that there is nothing");
    assert_eq!(house.time(11), [1, 2, 4].map(|client| (on(client), Reply::Behind)));
}

/// The log stops its timer once nothing is under way, and those who asked later need it again.
#[test]
fn a_server_asks_the_leader_again_for_those_who_came_later() {
    let servers = [0, 1, 2];
    let mut town = Cluster::<Server>::new(server::Config::new(3), 3);
    // Nobody has heard of a leader when the last timer fires.
    for server in [1, 2, 0] {
        town.lose_all();
        town.timer(server, Timer::Log(TimerKind::Election));
    }
    town.deliver_among(&servers);
    // Delivers one message after the other until a client is answered.
    let answers = |town: &mut Cluster<Server>, client| {
        (0..1_000).any(|_| match town.network.pop_front() {
            Some((_, to, _)) if to.0 >= 3 => to == NodeId(client),
            Some(letter) => {
                town.deliver(letter);
                false
            }
            // The others hear then that the entry is chosen.
            None => {
                town.timer(0, Timer::Log(TimerKind::Heartbeat));
                false
            }
        })
    };
    for client in [7, 8] {
        let ask = BlockingQuery { wait_ms: None, ..bounded(0) };
        town.deliver((NodeId(client), NodeId(1), QueryMessage::Ask(on(client), ask)));
    }
    assert!(answers(&mut town, 7));
    assert!(town.network.iter().any(|(from, ..)| *from == NodeId(1)), "it has begun for the other one");
    town.lose_all();
    town.timer(1, Timer::Retry);
    assert!(answers(&mut town, 8));
}

#[test]
fn a_change_of_a_key_wakes_those_who_wait_for_a_beginning_of_it() {
    let mut house = House::new();
    for (client, start) in (1..).zip(["", "jobs/", "jobs/é", "jobs/éa", "jobs/b", "jobs/éb", "job", "a", "z"])
    {
        assert_eq!(house.ask_for(client, below(start), 1, None), []);
    }
    let mut woken = house.woken_by("jobs/éa/1");
    woken.sort_unstable();
    assert_eq!(woken, [1, 2, 3, 4, 7]);
    assert_eq!(house.woken_by("k"), [] as [u16; 0]);
}

/// Its server may be cut off from the others.
#[test]
fn a_client_that_hears_of_no_change_asks_the_next_server() {
    let servers = vec![NodeId(0), NodeId(1)];
    let config = watch::Config { servers, question: list("web"), wait_ms: 10, max_age_ms: None, burst: None };
    let mut out = Vec::new();
    let mut client = Driver::<Watch<()>>::start(&config, NodeId(7), &(), &mut out);
    let asked = |client: &mut Driver<Watch<()>>, out: &mut Vec<Output<Watch<()>>>| {
        let mut asked = out.drain(..).filter_map(|output| match output {
            Output::Send { to, message: QueryMessage::Ask(on, _) } => Some((to, on)),
            _ => None,
        });
        let asked = asked.next_back();
        assert_eq!(asked.map(|(_, on)| on), Some(client.machine().connection()));
        asked.expect("it asks")
    };
    let (first, on) = asked(&mut client, &mut out);
    client.message(first, QueryMessage::Reply(on, Reply::Unchanged), &mut out);
    client.timer(watch::Timer::Connect, &mut out);
    let (second, _) = asked(&mut client, &mut out);
    assert_eq!((first, second), (NodeId(0), NodeId(1)));
}

#[test]
fn a_balancer_that_follows_the_registry_knows_who_is_down_and_when_there_is_a_panic() {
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
    let (mut publisher, mut picker) = open(Config::default()).expect("it makes sense");
    let mut follow = |down: u64| {
        let status = |id| if id < down { Status::Critical } else { Status::Warning };
        let instances: Vec<Record> = (0..4).map(|id| record(id, status(id))).collect();
        publisher.publish(&watch::changes(publisher.members(), &instances));
        let snapshot = picker.snapshot();
        (snapshot.hosts.len(), snapshot.is_panic)
    };
    assert_eq!([0, 1, 3, 1, 0].map(&mut follow), [(4, false), (3, false), (4, true), (3, false), (4, false)]);
}

/// In a rolling deployment the next change comes before those who were told of the last one have asked again.
#[test]
fn those_who_ask_between_two_changes_share_the_answer() {
    let mut house = House::new();
    house.apply(register("web"));
    let answers: Vec<Arc<Answer>> = (1..=2)
        .flat_map(|client| house.ask(client, "web", 1, None))
        .filter_map(|(_, reply)| if let Reply::Changed { answer, .. } = reply { Some(answer) } else { None })
        .collect();
    assert_eq!(answers.len(), 2);
    assert!(Arc::ptr_eq(&answers[0], &answers[1]));
}

#[test]
fn the_first_note_of_the_time_ends_no_wait() {
    let mut house = House::new();
    assert_eq!(house.ask(1, "web", 1, Some(60_000)), []);
    assert_eq!(house.time(1_700_000_000_000), []);
    assert_eq!(house.time(1_700_000_059_000), []);
    assert_eq!(house.time(1_700_000_064_000), [(on(1), Reply::Unchanged)]);
}

#[test]
fn clients_that_were_told_at_once_do_not_all_leave_at_once() {
    let mut house = House::new();
    house.time(1_000);
    (1..=64).for_each(|client| drop(house.ask(client, "web", 1, Some(64_000))));
    let first = house.time(1_000 + 66_000).len();
    assert!((16..48).contains(&first), "{first} of 64 in the first half");
    assert_eq!(house.time(1_000 + 68_000).len(), 64 - first);
}

/// A server without a leader keeps what it was asked to do until there is one.
#[test]
fn commands_under_way_are_limited_by_weight() {
    let mut cluster: Cluster<Server, ()> = Cluster::new(server::Config::new(3), 3);
    let value: Arc<[u8]> = vec![0; 512 << 10].into();
    let set = || keys::Command::Set { key: "k".to_owned(), value: Arc::clone(&value), seen: None };
    let refused = (0..200).filter(|_| {
        let id = cluster.ask(0, ServerRequest::Execute(set().into()));
        cluster.replies.get(&id) == Some(&None)
    });
    assert_eq!(refused.count(), 200 - 128);
}

/// The state finds the index of a prefix by looking at every key below it. Whoever is woken by an entry must not need that.
#[test]
fn an_entry_gives_its_index_to_all_that_it_changes() {
    let mut house = House::new();
    house.apply(register("web"));
    let known = 3 + house.server.machine().log().applied();
    assert_eq!(house.ask_for(1, below("a"), known - 2, None), []);
    assert_eq!(house.ask_for(2, below("a"), known, None), []);
    assert_eq!(house.woken_by("a/1"), [1], "the other one has an answer that is as new");
}
