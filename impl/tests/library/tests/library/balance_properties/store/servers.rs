//! The store on three Paxos servers, with blocking queries, elections, restarts, snapshots and a partition.

use super::{
    drafts::{self, Draft, Key, Near},
    filters,
    model::{Model, brief},
};
use proptest::{collection::vec, option, prelude::*};
use quorate_core::{
    balance::{
        keys,
        queries::{BlockingQuery, Queries, QueryMessage, Reply, ServerRequest},
        registry,
        store::{Answer, Command, Output, Query, Store},
    },
    paxos::{
        self, ReplicaRole, TimerKind, Value,
        forwarder::{Forwarder, Timer},
        server::{self, clients::CommandId},
    },
};
use quorate_core_tests::kinds;
use quorate_core_tests::strategies::{Kinds, check, one_of, reach, reach_if};
use quorate_machine::{
    Agreed, Connection, Driver, NodeId, RequestId,
    cluster::{Cluster, Envelope},
};
use std::collections::{BTreeMap, BTreeSet};

type Server = Queries<Forwarder<Store>>;

const SERVERS: u16 = 3;
/// The number of rounds of timers within which connected servers must finish their work.
const MAX_ROUNDS: usize = 40;
const SITUATIONS: &[&str] = &[
    "a change wakes a query",
    "a snapshot is installed",
    "a reply is stale",
    "a consistent read is overtaken",
    "the leader changes while a command is in flight",
];

kinds!(Reply: Reply::Changed { .. }, Reply::Unchanged, Reply::Behind);
kinds!(ServerRequest: ServerRequest::Execute(_), ServerRequest::Time(_));

#[derive(Clone, Debug)]
enum Step {
    /// With `failover`, another server is elected after that many messages.
    Execute {
        server: u16,
        draft: Draft,
        failover: Option<usize>,
    },
    /// `after` is relative to the current index of the answer.
    Ask {
        server: u16,
        client: u16,
        query: Query,
        after: Near,
        wait_ms: Option<u32>,
        max_age_ms: Option<u32>,
    },
    Close {
        server: u16,
        client: u16,
    },
    Wait {
        ms: u64,
    },
    SetClockBack {
        server: u16,
        ms: u64,
    },
    Elect {
        server: u16,
    },
    Restart {
        server: u16,
    },
    /// Cuts one server off from the others, or none. If it only `lags`, it can still send, and the messages to it
    /// arrive at the next such step.
    Cut {
        server: Option<u16>,
        lags: bool,
    },
}

fn step() -> impl Strategy<Value = Step> {
    // The last server is chosen most often, so that queries reach it while it is cut off.
    let (server, client) = (|| one_of(&[2, 2, 2, 0, 1]), || one_of(&[3, 4, 35, 63, 64]));
    let draft = prop_oneof![drafts::of_registry(), drafts::of_keys()];
    let filtered = (one_of(&drafts::lists()[..8]), filters::filter())
        .prop_map(|(list, filter)| Query::from(registry::Query::Filtered(list, filter)));
    let whole_service = registry::Query::Instances(drafts::lists().swap_remove(0));
    let busy =
        [keys::Query::Below(String::new()).into(), registry::Query::Services.into(), whole_service.into()];
    let query = prop_oneof![4 => one_of(&busy), 3 => one_of(&drafts::queries()), 1 => filtered];
    let after = prop_oneof![2 => drafts::near(), 1 => Just(Near::Fixed(0))];
    let wait_ms = option::of(one_of(&[0, 1, 160, 5_003, u32::MAX]));
    let max_age_ms = option::weighted(0.75, one_of(&[0, 0, 0, 1, 159, 160, 5_000, u32::MAX]));
    prop_oneof![
        10 => (server(), draft, option::weighted(0.15, 0..6_usize))
            .prop_map(|(server, draft, failover)| Step::Execute { server, draft, failover }),
        14 => (server(), client(), query, after, wait_ms, max_age_ms).prop_map(
            |(server, client, query, after, wait_ms, max_age_ms)| Step::Ask { server, client, query, after, wait_ms, max_age_ms }
        ),
        1 => (server(), client()).prop_map(|(server, client)| Step::Close { server, client }),
        5 => one_of(&[1, 10, 159, 160, 5_002, 61_000, 1 << 33]).prop_map(|ms| Step::Wait { ms }),
        1 => (server(), one_of(&[1, 7_000])).prop_map(|(server, ms)| Step::SetClockBack { server, ms }),
        1 => server().prop_map(|server| Step::Elect { server }),
        1 => server().prop_map(|server| Step::Restart { server }),
        3 => (option::weighted(0.8, server()), any::<bool>()).prop_map(|(server, lags)| Step::Cut { server, lags }),
    ]
}

/// The model after a command.
struct Version {
    model: Model,
    /// A server has this version once it has applied this many entries.
    applied: u64,
    acknowledged_ms: u64,
}

/// A query that has no reply yet.
struct Asked {
    query: BlockingQuery,
    at_ms: u64,
    /// The number of versions when the query was sent.
    versions: usize,
}

struct Run {
    cluster: Cluster<Server>,
    cut: Option<u16>,
    /// The messages to the server that is cut off, if it only lags.
    delayed: Option<Vec<Envelope<Server>>>,
    /// The true time, and what each server's clock adds to it.
    now_ms: u64,
    offsets_ms: [u64; SERVERS as usize],
    versions: Vec<Version>,
    /// The commands that the log has chosen at least once.
    chosen: BTreeSet<CommandId>,
    /// The open queries, by server and client.
    asked: BTreeMap<(u16, u16), Asked>,
    /// Each reply with its server, and the number of entries that the server had applied when it replied.
    replies: Vec<(u16, u64, Connection, Reply)>,
}

fn connection(client: u16) -> Connection {
    Connection { client: NodeId(client), number: 0 }
}

// Driving the servers.
impl Run {
    fn new(compact_every: u32) -> Run {
        let mut config = server::Config { compact_every, ..server::Config::new(SERVERS) };
        config.log.retain = 0;
        let mut run = Run {
            cluster: Cluster::new(config, SERVERS),
            cut: None,
            delayed: None,
            now_ms: 0,
            offsets_ms: [1_790_000_000_123, 1_790_000_003_456, 1_789_999_911_789],
            versions: vec![Version { model: Model::new(&drafts::queries()), applied: 0, acknowledged_ms: 0 }],
            chosen: BTreeSet::new(),
            asked: BTreeMap::new(),
            replies: Vec::new(),
        };
        run.perform(Step::Wait { ms: 0 });
        run
    }

    fn perform(&mut self, step: Step) {
        let is_timed = matches!(step, Step::Wait { .. });
        match step {
            Step::Execute { server, draft, failover } => self.execute(server, &draft, failover),
            Step::Ask { server, client, query, after, wait_ms, max_age_ms } => {
                let after = after.to(self.model().answer(&query).index());
                self.ask(server, client, BlockingQuery { question: query, after, wait_ms, max_age_ms });
            }
            Step::Close { server, client } => {
                self.asked.remove(&(server, client));
                self.cluster.deliver((
                    NodeId(client),
                    NodeId(server),
                    QueryMessage::Closed(connection(client)),
                ));
            }
            Step::Wait { ms } => {
                self.now_ms += ms;
                (0..SERVERS).for_each(|server| self.tell_time(server));
            }
            Step::SetClockBack { server, ms } => {
                self.offsets_ms[usize::from(server)] -= ms;
                self.tell_time(server);
            }
            Step::Elect { server } => self.elect(server),
            Step::Restart { server } => {
                self.asked.retain(|(at, _), _| *at != server);
                self.cluster.crash(server, 0);
                self.cluster.restart(server);
                self.tell_time(server);
            }
            Step::Cut { server, lags } => {
                for message in self.delayed.take().into_iter().flatten() {
                    self.cluster.deliver(message);
                    self.collect_replies();
                }
                (self.cut, self.delayed) = (server, lags.then(Vec::new));
            }
        }
        self.settle();
        for (server, applied, on, reply) in std::mem::take(&mut self.replies) {
            self.judge(server, applied, on, &reply);
        }
        self.judge_waiting(is_timed);
    }

    fn model(&self) -> &Model {
        &self.versions[self.versions.len() - 1].model
    }

    fn log(&self, server: u16) -> &Forwarder<Store> {
        self.cluster.machine(server).log()
    }

    fn connected(&self) -> Vec<u16> {
        (0..SERVERS).filter(|server| Some(*server) != self.cut).collect()
    }

    fn clock_ms(&self, server: u16) -> u64 {
        self.offsets_ms[usize::from(server)] + self.now_ms
    }

    fn tell_time(&mut self, server: u16) {
        let request = ServerRequest::Time(self.clock_ms(server));
        reach(&request);
        self.cluster.ask(server, request);
    }

    fn ask(&mut self, server: u16, client: u16, query: BlockingQuery) {
        let message = QueryMessage::Ask(connection(client), query.clone());
        self.asked
            .insert((server, client), Asked { query, at_ms: self.now_ms, versions: self.versions.len() });
        self.cluster.deliver((NodeId(client), NodeId(server), message));
    }

    fn collect_replies(&mut self) {
        for envelope in std::mem::take(&mut self.cluster.network) {
            match envelope {
                (NodeId(server), _, QueryMessage::Reply(on, reply)) => {
                    self.replies.push((server, self.log(server).applied(), on, reply))
                }
                other => self.cluster.network.push_back(other),
            }
        }
    }

    /// Delivers `count` messages between connected servers, and loses the rest. Replies to clients are kept.
    fn deliver(&mut self, mut count: usize) {
        self.collect_replies();
        while let Some((from, to, message)) = self.cluster.network.pop_front() {
            if self.cut == Some(to.0) {
                self.delayed.iter_mut().for_each(|delayed| delayed.push((from, to, message.clone())));
            } else if count > 0 && (self.cut != Some(from.0) || self.delayed.is_some()) {
                count -= 1;
                self.cluster.deliver((from, to, message));
                self.collect_replies();
            }
        }
    }

    fn elect(&mut self, server: u16) {
        // The others must time out first, or they refuse the pre-vote. A leader steps down at its second timeout.
        for other in self.connected().repeat(2) {
            self.cluster.timer(other, Timer::Log(TimerKind::Election));
        }
        self.deliver(0);
        self.cluster.timer(server, Timer::Log(TimerKind::Election));
        self.deliver(usize::MAX);
    }

    /// Runs until the connected servers have a leader, the same log, and nothing in flight.
    fn settle(&mut self) {
        let connected = self.connected();
        for round in 0..MAX_ROUNDS {
            self.deliver(usize::MAX);
            let replica = |server: u16| self.log(server).server().replica();
            let leader = connected.iter().copied().find(|it| replica(*it).standing() == ReplicaRole::Leader);
            let Some(leader) = leader else {
                self.elect(connected[round % connected.len()]);
                continue;
            };
            let is_done = |server: &u16| {
                let log = self.log(*server);
                (log.waiting(), log.server().capturing(), log.applied())
                    == (0, None, self.log(leader).applied())
                    && replica(*server).follows() == replica(leader).follows()
            };
            if connected.iter().all(is_done) {
                return;
            }
            let timers = [TimerKind::Heartbeat, TimerKind::Resend, TimerKind::Capture].map(Timer::Log);
            for timer in timers.into_iter().chain([Timer::Retry]) {
                connected.iter().for_each(|server| self.cluster.timer(*server, timer));
            }
        }
        panic!("RB-L3: connected servers converge; they had not after {MAX_ROUNDS} rounds");
    }

    fn execute(&mut self, server: u16, draft: &Draft, failover: Option<usize>) {
        let server = if self.cut == Some(server) { (server + 1) % SERVERS } else { server };
        let command = draft.resolve(self.model(), self.clock_ms(server));
        let request = ServerRequest::Execute(command.clone());
        reach(&request);
        self.newly_chosen();
        let id = self.cluster.ask(server, request);
        if let Some(count) = failover {
            self.deliver(count);
            reach_if(self.cluster.reply(id).is_none(), "the leader changes while a command is in flight");
            self.elect((server + 1) % SERVERS);
        }
        self.settle();
        let output =
            self.cluster.reply(id).copied().flatten().expect("a server with a quorum answers a command");
        let mut entries = self.newly_chosen().into_iter().filter(|(_, chosen)| *chosen == command);
        let (entry, _) = entries.next().expect("an acknowledged command is in the log");
        assert!(command == Command::Sync || entries.next().is_none(), "a command takes effect once");
        let mut model = self.model().clone();
        model.apply(entry, &command, output, self.log(server).state());
        self.versions.push(Version { model, applied: entry + 1, acknowledged_ms: self.now_ms });
    }

    /// The commands that were first chosen since the last call, each with its position in the log.
    fn newly_chosen(&mut self) -> BTreeMap<u64, Command> {
        let mut entries = BTreeMap::new();
        for (_, notice) in self.cluster.notices.drain(..) {
            let server::Notice::Log(notice) = notice else { continue };
            reach_if(matches!(notice, paxos::Notice::Installed { .. }), "a snapshot is installed");
            let paxos::Notice::Chosen { first, values } = notice else { continue };
            for (entry, value) in (first.0..).zip(values.iter()) {
                if let Value::Command(server::Command::Execute { stamp, command }) = value
                    && self.chosen.insert(*stamp)
                {
                    entries.insert(entry, command.clone());
                }
            }
        }
        entries
    }
}

// Judging the servers.
impl Run {
    /// The model of the entries that a server has applied.
    fn model_at(&self, server: u16) -> &Model {
        self.model_after(self.log(server).applied())
    }

    fn model_after(&self, applied: u64) -> &Model {
        &self.versions.iter().rfind(|version| version.applied <= applied).expect("the first is empty").model
    }

    fn judge(&mut self, server: u16, applied: u64, on: Connection, reply: &Reply) {
        reach(reply);
        let asked =
            self.asked.remove(&(server, on.client.0)).expect("only an open query gets a reply, and only one");
        if let Reply::Changed { answer, age_ms } = reply {
            return self.judge_answer(&asked, answer, *age_ms);
        }
        let (query, waited_ms) = (&asked.query, self.now_ms - asked.at_ms);
        let is_due = query.wait_ms.is_some_and(|wait_ms| waited_ms >= wait_ms.into());
        assert!(is_due, "a query waits for its whole timeout; {query:?} got {reply:?} after {waited_ms} ms");
        if *reply == Reply::Behind {
            assert_eq!(self.cut, Some(server), "RB-fresh: a server with a quorum confirms its freshness");
        } else {
            let index = self.model_after(applied).last_change(&query.question);
            assert!(
                index <= query.after,
                "RB-L5-wait: {query:?} timed out, although its server has index {index}"
            );
        }
    }

    fn judge_answer(&self, asked: &Asked, answer: &Answer, age_ms: Option<u64>) {
        let BlockingQuery { question, after, max_age_ms, .. } = &asked.query;
        let index = answer.index();
        assert!(index > *after, "RB-S17-watch: an answer is newer than the client's {after}, got {index}");
        let version = self.versions.iter().rposition(|version| version.model.answer(question) == *answer);
        let Some(version) = version else {
            panic!("RB-S18-watch: an answer matches the log; for {question:?}, got {}", brief(answer))
        };
        reach_if(version >= asked.versions && index > 1, "a change wakes a query");
        let Some(missed) = self.versions.get(version + 1) else { return };
        reach_if(true, "a reply is stale");
        let is_fresh = match *max_age_ms {
            None => true,
            Some(0) => version + 1 >= asked.versions,
            Some(max_age_ms) => missed.acknowledged_ms + u64::from(max_age_ms) >= asked.at_ms,
        };
        assert!(
            is_fresh,
            "RB-fresh: a reply has every change older than the maximum age of {:?}",
            asked.query
        );
        let missed_ms = self.now_ms - missed.acknowledged_ms;
        reach_if(*max_age_ms == Some(0) && missed_ms > 0, "a consistent read is overtaken");
        assert!(
            age_ms.is_none_or(|age_ms| age_ms >= missed_ms),
            "RB-age: an answer has every change older than its age of {age_ms:?} ms, but lacks one of {missed_ms} ms"
        );
    }

    fn judge_waiting(&self, is_timed: bool) {
        for ((server, _), Asked { query, at_ms, .. }) in &self.asked {
            let (wait_ms, waited_ms) = (query.wait_ms.map(u64::from), self.now_ms - at_ms);
            let is_overdue = is_timed && wait_ms.is_some_and(|wait_ms| waited_ms >= wait_ms + wait_ms / 16);
            assert!(
                !is_overdue,
                "a query times out at most a sixteenth late; {query:?} waited {waited_ms} ms"
            );
            // A server that is cut off may be unable to confirm that its state is fresh enough.
            let may_answer = query.max_age_ms.is_none() && self.log(*server).applied() > 0;
            let is_confirmed =
                self.cluster.machine(*server).waiting().any(|(_, it, _)| *it == query.question);
            if self.cut != Some(*server) || (may_answer && is_confirmed) {
                let index = self.model_at(*server).last_change(&query.question);
                assert!(
                    index <= query.after,
                    "RB-L5-wait: {query:?} waits at a server that has index {index}"
                );
            }
        }
    }
}

/// Queries to a lagging server, which catches up only after another command and some time. One client leaves.
fn overtaking() -> impl Strategy<Value = Vec<Step>> {
    let inputs = (0..SERVERS, 0..9_usize, one_of(&[0, 0, 1, 160]), one_of(&[1, 2, 161]), 3..6_u16);
    inputs.prop_map(|(server, bytes, max_age_ms, ms, leaving)| {
        let draft = Draft::Set { key: Key::Named("ab"), bytes, seen: None };
        let (query, after) = (Query::from(keys::Query::Below(String::new())), Near::Fixed(0));
        let max_age_ms = Some(max_age_ms);
        let ask =
            |client| Step::Ask { server, client, query: query.clone(), after, wait_ms: None, max_age_ms };
        vec![
            Step::Execute { server, draft: Draft::Sync, failover: None },
            Step::Cut { server: Some(server), lags: true },
            ask(3),
            ask(4),
            Step::Close { server, client: leaving },
            Step::Execute { server, draft, failover: None },
            Step::Wait { ms },
            ask(5),
            Step::Cut { server: None, lags: false },
        ]
    })
}

/// Many clients that wait at one server, and then a command.
fn crowd() -> impl Strategy<Value = Vec<Step>> {
    let queries: Vec<_> = drafts::queries().into_iter().filter(|it| matches!(it, Query::Keys(_))).collect();
    (0..SERVERS, vec(one_of(&queries), 0..12), drafts::of_keys()).prop_map(|(server, queries, draft)| {
        let after = Near::By(0);
        let ask =
            |(client, query)| Step::Ask { server, client, query, after, wait_ms: None, max_age_ms: None };
        (SERVERS..)
            .zip(queries)
            .map(ask)
            .chain([Step::Execute { server: 0, draft, failover: None }])
            .collect()
    })
}

#[test]
fn blocking_queries_follow_the_log_through_failovers() {
    let required = [Reply::ALL, ServerRequest::ALL, Command::ALL, Output::ALL, SITUATIONS];
    let queries = drafts::queries();
    let steps = vec(prop_oneof![20 => vec(step(), 1), 1 => overtaking(), 1 => crowd()], 0..50);
    check(150, &required, (one_of(&[0, 3, 11]), steps), |(compact_every, steps)| {
        let mut run = Run::new(compact_every);
        steps.into_iter().flatten().for_each(|step| run.perform(step));
        for server in 0..SERVERS {
            let (model, store) = (run.model_at(server), run.log(server).state());
            queries.iter().for_each(|query| model.compare_answer(store, query));
            model.compare_instances(store);
            model.compare_sessions(store);
        }
    });
}

#[test]
fn a_server_without_a_leader_holds_ten_thousand_commands() {
    let (config, mut out) = (server::Config::new(SERVERS), Vec::new());
    let mut server = Driver::<Server>::start(&config, NodeId(0), &Default::default(), &mut out);
    out.clear();
    (0..=10_000)
        .for_each(|id| server.request(RequestId(id), ServerRequest::Execute(Command::Sync), &mut out));
    assert_eq!(out, [quorate_machine::Output::Reply { id: RequestId(10_000), response: None }]);
}
