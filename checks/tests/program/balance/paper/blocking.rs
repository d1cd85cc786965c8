//! Statements of Consul's documentation of blocking queries and consistency modes, tested on the production server and client.
//! `impl/tests/library/tests/library/balance/queries.rs` has further tests, on Paxos.

#![allow(deprecated, reason = "tests superseded code")]

use quorate::world::sequencer;
use quorate_checks::balance::queries::planted::Core;
use quorate_core::balance::{
    keys,
    queries::{BlockingQuery, QueryMessage, Reply, ServerRequest},
    store::Query,
    watch::{self, Watch},
};
use quorate_machine::{Connection, Driver, NodeId, Output, cluster::Cluster};

/// Each row has a source, a statement from it, and the name of the test for that statement.
pub(crate) const OBLIGATIONS: &[(&str, &str, &str)] = &[
    (
        "Consul, Blocking queries",
        "An answer has an index, which identifies the current state of the resource.",
        "all_servers_return_the_same_index_for_the_same_state",
    ),
    (
        "Consul, Blocking queries",
        "A request with an index waits for a change after that index.",
        "a_query_waits_for_a_change_after_its_index",
    ),
    (
        "Consul, Blocking queries",
        "A return is no guarantee of a change: a write may have been idempotent. Here such a write wakes no query.",
        "a_write_that_changes_nothing_wakes_no_query",
    ),
    (
        "Consul, Blocking queries",
        "The parameter wait bounds the duration of the request.",
        "a_query_times_out_after_its_wait",
    ),
    (
        "Consul, Blocking queries",
        "Up to a sixteenth is added to the wait, to spread the ends of concurrent requests.",
        "timeouts_are_jittered_by_up_to_a_sixteenth",
    ),
    (
        "Consul, Blocking queries",
        "The index is greater than zero, and it is safe to wait with 1 for data that does not exist yet.",
        "data_that_never_existed_has_index_one",
    ),
    (
        "Consul, Blocking queries",
        "The index of a list of keys may go back when its newest key is removed. Here it increases.",
        "the_removal_of_the_newest_key_raises_the_index",
    ),
    (
        "Consul, Blocking queries",
        "A client sends the index of its last answer, and should not sleep before it asks again.",
        "a_client_queries_again_at_once_with_its_index",
    ),
    (
        "Consul, Consistency modes",
        "Any server answers a stale read, even without a leader.",
        "a_stale_read_needs_no_other_server",
    ),
    (
        "Consul, Consistency modes",
        "A consistent read returns no stale value, at the cost of a round trip.",
        "a_consistent_read_waits_for_earlier_writes",
    ),
    (
        "Consul, Consistency modes",
        "An answer says how long ago its server had contact with the leader.",
        "a_stale_answer_reports_its_age",
    ),
    (
        "Consul, Blocking queries",
        "A client should limit its rate while the result changes quickly.",
        "a_rate_limited_client_sends_one_query_per_token_refill_after_its_initial_burst",
    ),
];

/// The statements that have no test here, each with the reason why.
pub(crate) const ELSEWHERE: &[(&str, &str, &str)] = &[
    (
        "Consul, Blocking queries",
        "The wait is 5 minutes by default, and 10 at most.",
        "Defaults and limits belong to the HTTP interface around the server.",
    ),
    (
        "Consul, Blocking queries",
        "A client resets its index if the index goes back.",
        "No server sends a lower index (RB-S17). After a restore from a backup, make a new client.",
    ),
    (
        "Consul, Blocking queries",
        "Some endpoints stream changes, or block on a hash of their content.",
        "Every answer here derives from the log, and is sent whole.",
    ),
    (
        "Consul, Consistency modes",
        "By default the leader answers under a lease.",
        "There are no leases; use a consistent read instead.",
    ),
];

/// Two servers, of which server 0 assigns the log positions.
struct Servers {
    cluster: Cluster<Core>,
    /// Whether messages between the two servers are held back.
    is_cut: bool,
}

impl Servers {
    /// Two servers that have applied one entry. The clock of server 1 is started.
    fn new() -> Servers {
        let mut servers = Servers { cluster: Cluster::new(sequencer::Config::new(2), 2), is_cut: false };
        servers.set("other", 1);
        servers.time(0);
        servers
    }

    /// Delivers the messages between the servers, and returns the replies to clients.
    fn replies(&mut self) -> Vec<Reply> {
        let (mut replies, mut held) = (Vec::new(), Vec::new());
        while let Some(letter) = self.cluster.network.pop_front() {
            match letter {
                (.., QueryMessage::Reply(_, reply)) => replies.push(reply),
                letter if self.is_cut => held.push(letter),
                letter => self.cluster.deliver(letter),
            }
        }
        self.cluster.network.extend(held);
        replies
    }

    fn execute(&mut self, command: keys::Command) -> Vec<Reply> {
        self.cluster.ask(0, ServerRequest::Execute(command.into()));
        self.replies()
    }

    fn set(&mut self, key: &str, value: u8) -> Vec<Reply> {
        self.execute(keys::Command::Set { key: key.to_owned(), value: [value].into(), seen: None })
    }

    /// Advances the clock of server 1 to `ms` after the start.
    fn time(&mut self, ms: u64) -> Vec<Reply> {
        self.cluster.ask(1, ServerRequest::Time(1_000 + ms));
        self.replies()
    }

    fn ask_as(&mut self, client: u16, server: u16, ask: BlockingQuery) -> Vec<Reply> {
        let on = Connection { client: NodeId(client), number: 0 };
        self.cluster.deliver((on.client, NodeId(server), QueryMessage::Ask(on, ask)));
        self.replies()
    }

    fn ask(&mut self, server: u16, ask: BlockingQuery) -> Vec<Reply> {
        self.ask_as(7, server, ask)
    }

    fn index(&mut self, server: u16) -> u64 {
        index(&self.ask(server, after(0)))
    }
}

fn jobs() -> Query {
    keys::Query::Below("jobs/".to_owned()).into()
}

fn after(index: u64) -> BlockingQuery {
    BlockingQuery { question: jobs(), after: index, wait_ms: None, max_age_ms: None }
}

/// Asserts that there is exactly one reply, and returns its blocking-query index.
fn index(replies: &[Reply]) -> u64 {
    let [Reply::Changed { answer, .. }] = replies else {
        panic!("expected exactly one answer, got {replies:?}")
    };
    answer.index()
}

#[test]
fn all_servers_return_the_same_index_for_the_same_state() {
    let mut servers = Servers::new();
    let indices = [1, 2, 1].map(|value| {
        servers.set("jobs/1", value);
        assert_eq!(servers.index(0), servers.index(1));
        servers.index(0)
    });
    assert!(indices[0] < indices[1] && indices[1] < indices[2], "{indices:?}");
}

#[test]
fn a_query_waits_for_a_change_after_its_index() {
    let mut servers = Servers::new();
    let known = servers.index(1);
    assert_eq!(servers.ask(1, after(known)), []);
    let woken = index(&servers.set("jobs/1", 1));
    assert!(woken > known);
    assert_eq!(index(&servers.ask(1, after(known))), woken, "a change before the query counts too");
}

#[test]
fn a_write_that_changes_nothing_wakes_no_query() {
    let mut servers = Servers::new();
    servers.set("jobs/1", 1);
    let known = servers.index(1);
    servers.ask(1, after(known));
    assert_eq!(servers.set("jobs/1", 1), []);
    assert_eq!(servers.set("other", 2), []);
}

#[test]
fn a_query_times_out_after_its_wait() {
    let mut servers = Servers::new();
    servers.ask(1, BlockingQuery { wait_ms: Some(10), ..after(1) });
    assert_eq!(servers.time(9), []);
    assert_eq!(servers.time(10), [Reply::Unchanged]);
}

#[test]
fn timeouts_are_jittered_by_up_to_a_sixteenth() {
    let mut servers = Servers::new();
    for client in 100..164 {
        servers.ask_as(client, 1, BlockingQuery { wait_ms: Some(16_000), ..after(1) });
    }
    assert_eq!([15_999, 16_499, 17_000].map(|ms| servers.time(ms).len()), [0, 32, 32]);
}

#[test]
fn data_that_never_existed_has_index_one() {
    let mut servers = Servers::new();
    assert_eq!(servers.index(1), 1);
    assert_eq!(servers.ask(1, after(1)), []);
    assert!(index(&servers.set("jobs/1", 1)) > 1);
}

#[test]
fn the_removal_of_the_newest_key_raises_the_index() {
    let mut servers = Servers::new();
    servers.set("jobs/1", 1);
    servers.set("jobs/2", 1);
    let known = servers.index(1);
    servers.execute(keys::Command::Delete { key: "jobs/2".to_owned(), seen: None });
    assert!(servers.index(1) > known);
}

#[test]
fn a_client_queries_again_at_once_with_its_index() {
    let config = watch::Config {
        servers: vec![NodeId(0)],
        question: jobs(),
        wait_ms: 10,
        max_age_ms: None,
        burst: None,
    };
    let mut client = Driver::<Watch<()>>::start(&config, NodeId(7), &(), &mut Vec::new());
    let (on, mut out) = (client.machine().connection(), Vec::new());
    client.message(NodeId(0), QueryMessage::Reply(on, Servers::new().ask(0, after(0)).remove(0)), &mut out);
    let again = QueryMessage::Ask(on, BlockingQuery { wait_ms: Some(10), ..after(1) });
    assert!(out.contains(&Output::Send { to: NodeId(0), message: again }), "{out:?}");
}

#[test]
fn a_rate_limited_client_sends_one_query_per_token_refill_after_its_initial_burst() {
    let answer = Servers::new().ask(0, after(0)).remove(0);
    for (burst, hangs_up) in [(0, false), (0, true), (2, false), (2, true)] {
        let servers = vec![NodeId(0)];
        let config =
            watch::Config { servers, question: jobs(), wait_ms: 10, max_age_ms: None, burst: Some(burst) };
        let mut out = Vec::new();
        let mut client = Driver::<Watch<()>>::start(&config, NodeId(7), &(), &mut out);
        // Fires the rate limiter's refill timer `refills` times, and counts the client's queries. The server
        // answers each query at once.
        let mut after_refills = |refills| {
            (0..refills).for_each(|_| client.timer(watch::Timer::Refill, &mut out));
            let answered = (0..100).take_while(|_| {
                let is_asked = out
                    .drain(..)
                    .any(|sent| matches!(sent, Output::Send { message: QueryMessage::Ask(..), .. }));
                let on = client.machine().connection();
                let lines = [QueryMessage::Reply(on, answer.clone())]
                    .into_iter()
                    .chain(hangs_up.then_some(QueryMessage::Closed(on)));
                lines.filter(|_| is_asked).for_each(|line| client.message(NodeId(0), line, &mut out));
                is_asked
            });
            answered.count() as u32
        };
        assert_eq!([0, 0, 1, 1, 9].map(&mut after_refills), [1 + burst, 0, 1, 1, 1 + burst]);
    }
}

#[test]
fn a_stale_read_needs_no_other_server() {
    let mut servers = Servers::new();
    servers.is_cut = true;
    servers.set("jobs/1", 1);
    assert!(servers.index(1) < servers.index(0));
}

#[test]
fn a_consistent_read_waits_for_earlier_writes() {
    let mut servers = Servers::new();
    servers.is_cut = true;
    servers.set("jobs/1", 1);
    assert_eq!(servers.ask(1, BlockingQuery { max_age_ms: Some(0), ..after(0) }), []);
    servers.is_cut = false;
    assert_eq!(index(&servers.replies()), servers.index(0));
}

#[test]
fn a_stale_answer_reports_its_age() {
    let mut servers = Servers::new();
    servers.ask(1, BlockingQuery { max_age_ms: Some(0), ..after(0) });
    servers.time(300);
    let replies = servers.ask(1, after(0));
    assert!(matches!(replies[..], [Reply::Changed { age_ms: Some(300), .. }]), "{replies:?}");
}
