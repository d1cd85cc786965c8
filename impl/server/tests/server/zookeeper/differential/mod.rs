//! The same random requests go to three `quorated` processes and to a real ZooKeeper 3.8, and get the same replies and events.
//!
//! In each step one session sends a pipelined batch, reconnects or ends. Then every other session syncs, which collects its events. The
//! differences that the manual lists are excused in `excuses.rs`, and nowhere else.

mod compare;
mod draw;
mod excuses;

use super::installed::{SUPER, ZooKeeper};
use crate::environment::{is_full_tier, seed};
use compare::Comparison;
use draw::{Draw, Request, WatchClass};
use quorate_server_fixtures::client::{
    Answer, Client, EVENT_XID, PING_XID, exists, expect_end, get, new_session, set,
};
use quorate_server_fixtures::cluster::{Cluster, wait_until};
use quorate_wire::zookeeper::{Connect, Operation, opcode};
use std::collections::BTreeMap;

/// The credentials with which each session begins every connection.
const LOGINS: [&[&str]; 5] = [&[], &[draw::ALICE.0], &[draw::ALICE.0, draw::BOB.0], &[SUPER.0], &[]];

/// Ours, and ZooKeeper's.
type Both<T> = [T; 2];

enum Session {
    New,
    Connected(Box<Both<Client>>),
    Disconnected(Both<Connect>),
}

struct Run {
    cluster: Cluster,
    zookeeper: ZooKeeper,
    sessions: Vec<Session>,
    draw: Draw,
    comparison: Comparison,
    /// The drawn requests, without the syncs between the steps.
    requests: usize,
    /// How often each opcode got each error, and how often other things happened.
    outcomes: BTreeMap<(i32, i32), usize>,
    counts: BTreeMap<&'static str, usize>,
}

#[test]
fn random_requests_get_zookeepers_replies_and_events() {
    let Some(zookeeper) = ZooKeeper::start() else { return };
    let is_full = is_full_tier();
    let settings =
        format!("max_session_timeout_ms = 3600000\ncontainer_ms = 3600000\nsuper_digest = {:?}", SUPER.1);
    let mut run = Run {
        cluster: Cluster::start_with(3, &settings),
        zookeeper,
        sessions: LOGINS.iter().map(|_| Session::New).collect(),
        draw: Draw::new(seed()),
        comparison: Comparison::new(),
        requests: 0,
        outcomes: BTreeMap::new(),
        counts: BTreeMap::new(),
    };
    run.copy_members();
    while run.requests < if is_full { 100_000 } else { 3000 } {
        run.step();
    }
    println!("{} requests; {:?}\n(opcode, error): {:?}", run.requests, run.counts, run.outcomes);
    run.assert_coverage(is_full);
}

impl Run {
    /// The standalone ZooKeeper lists no members, so it gets our list.
    fn copy_members(&mut self) {
        const CONFIG: &str = "/zookeeper/config";
        let mut ours = Client::connect(self.cluster[0].zk_addr());
        wait_until("the list of members", || ours.ok(get(CONFIG)).data() != Some(&[]));

        let mut theirs = Client::connect(self.zookeeper.addr());
        theirs.ok(Operation::Auth { scheme: "digest", credentials: Some(SUPER.0.as_bytes()) });
        let list = ours.ok(get(CONFIG));
        let copy = theirs.ok(set(CONFIG, list.data().unwrap()));
        self.comparison.write([ours.ok(exists(CONFIG)).stat().mzxid, copy.stat().mzxid]).unwrap();

        ours.ok(Operation::CloseSession);
        theirs.ok(Operation::CloseSession);
    }

    fn step(&mut self) {
        let at = self.draw.below(LOGINS.len());
        if !matches!(self.sessions[at], Session::Connected(_)) {
            return self.connect(at);
        }
        let length = 1 + self.draw.below(30);
        let mut batch: Vec<Request> = (0..length).map(|_| self.draw.request(at)).collect();
        let last = match self.draw.below(40) {
            0 => Some(Request::of(Operation::CloseSession)),
            1 => Some(self.draw.fatal()),
            _ => None,
        };
        batch.extend(last.clone());
        self.requests += batch.len();
        self.exchange(at, &batch);
        let has_ended = last.as_ref().is_some_and(|last| last.code == opcode::CLOSE_SESSION);
        if last.is_some() {
            self.clients(at).iter_mut().for_each(|client| expect_end(&mut client.stream));
        }
        if last.is_some() || self.draw.below(8) == 0 {
            self.sessions[at] = Session::Disconnected(self.clients(at).each_ref().map(Client::resumption));
        }
        self.collect_events(has_ended);
        if let (true, Session::Disconnected(handshakes)) = (has_ended, &self.sessions[at]) {
            self.expect_expired(&handshakes.clone());
            self.sessions[at] = Session::New;
            self.count("ended sessions");
        }
    }

    fn clients(&mut self, at: usize) -> &mut Both<Client> {
        let Session::Connected(clients) = &mut self.sessions[at] else {
            panic!("session {at} is not connected")
        };
        clients
    }

    fn count(&mut self, what: &'static str) {
        *self.counts.entry(what).or_default() += 1;
    }

    fn dial(&mut self, [ours, theirs]: &Both<Connect>) -> Both<Client> {
        let server = &self.cluster[self.draw.below(3)];
        [Client::connect_with(server.zk_addr(), ours), Client::connect_with(self.zookeeper.addr(), theirs)]
    }

    fn expect_expired(&mut self, handshakes: &Both<Connect>) {
        let [mut ours, theirs] = self.dial(handshakes);
        assert_eq!((&ours.session, ours.session.timeout_ms), (&theirs.session, 0));
        expect_end(&mut ours.stream);
    }

    fn connect(&mut self, at: usize) {
        let resumed = match &self.sessions[at] {
            Session::Disconnected(handshakes) => Some(handshakes.clone()),
            _ => None,
        };
        if let Some(mut wrong) = resumed.clone().filter(|_| self.draw.below(4) == 0) {
            let length = [16, 16, 15, 0][self.draw.below(4)];
            for handshake in &mut wrong {
                handshake.password[0] ^= 1;
                handshake.password.truncate(length);
            }
            self.expect_expired(&wrong);
        }
        let timeout_ms = 3_000_000 + self.draw.below(1_000_000) as i32;
        let handshakes = resumed.clone().unwrap_or_else(|| [new_session(), new_session()]);
        let clients = self.dial(&handshakes.map(|handshake| Connect { timeout_ms, ..handshake }));
        self.comparison.handshakes(clients.each_ref().map(|client| &client.session));
        self.sessions[at] = Session::Connected(Box::new(clients));
        let login = |login: &&str| {
            Request::of(Operation::Auth { scheme: "digest", credentials: Some(login.as_bytes()) })
        };
        self.exchange(at, &LOGINS[at].iter().map(login).collect::<Vec<_>>());
        if let Some(handshakes) = resumed {
            self.set_watches(at, handshakes.map(|handshake| handshake.last_zxid));
            self.count("reconnections");
        }
    }

    /// Each server gets the zxid that the client last saw there.
    fn set_watches(&mut self, at: usize, seen: Both<i64>) {
        use WatchClass::{OneTime, Persistent, Recursive};
        let lists = [OneTime, OneTime, OneTime, Persistent, Recursive]
            .map(|class| self.draw.watched_paths(at, class));
        let probes: Vec<Request> = lists[..3].iter().flatten().map(|path| Request::of(get(path))).collect();
        let errors = self.exchange(at, &probes);
        let unreadable: Vec<&String> = lists[..3]
            .iter()
            .flatten()
            .zip(errors)
            .filter_map(|(path, error)| (error == -102).then_some(path))
            .collect();
        let has_persistent = self.draw.below(2) == 0;
        let requests = seen.map(|seen| {
            let [data, exist, children, lasting, below] =
                lists.each_ref().map(|paths| paths.iter().map(String::as_str).collect());
            let persistent = has_persistent.then_some([lasting, below]);
            [Request::of(Operation::SetWatches { seen, data, exist, children, persistent })]
        });
        let [ours, theirs] = self.clients(at);
        let (ours, mut theirs) = (pipeline(ours, &requests[0]), pipeline(theirs, &requests[1]));
        excuses::drop_unreadable_events(&mut theirs, &unreadable);
        self.compare(&requests[0], [ours, theirs]);
        self.requests += 1;
    }

    /// Sends a batch to both servers, and compares all that they send back. Returns the error of each request other than a ping.
    fn exchange(&mut self, at: usize, batch: &[Request]) -> Vec<i32> {
        let [ours, theirs] = self.clients(at);
        let ours = pipeline(ours, batch);
        let errors: Vec<i32> =
            ours.iter().filter(|it| it.header.xid != EVENT_XID).map(Answer::error).collect();
        let translated = excuses::for_zookeeper(batch, &errors);
        let theirs =
            translated.chunk_by(excuses::may_pipeline).flat_map(|part| pipeline(theirs, part)).collect();
        let mut answers = [ours, theirs];
        if batch.last().is_some_and(|last| last.code == opcode::CLOSE_SESSION) {
            answers.iter_mut().for_each(|answers| excuses::sort_last_events(answers));
        }
        self.compare(batch, answers);
        errors
    }

    fn collect_events(&mut self, has_session_ended: bool) {
        let sync = [Request::of(Operation::Sync("/"))];
        for at in 0..LOGINS.len() {
            let Session::Connected(clients) = &mut self.sessions[at] else { continue };
            let mut answers = clients.each_mut().map(|client| pipeline(client, &sync));
            if has_session_ended {
                answers.iter_mut().for_each(|answers| excuses::sort_last_events(answers));
            }
            self.compare(&sync, answers);
        }
    }

    fn compare(&mut self, batch: &[Request], [ours, theirs]: Both<Vec<Answer>>) {
        let mut requests = batch.iter().filter(|request| request.code != opcode::PING);
        for (ours, theirs) in ours.iter().zip(&theirs) {
            let request = (ours.header.xid != EVENT_XID).then(|| requests.next().unwrap());
            if let Err(difference) = self.comparison.answers(request, [ours, theirs]) {
                panic!(
                    "after {} requests: {difference}\nrequest: {request:?}\nbatch: {batch:#?}",
                    self.requests
                );
            }
            match request {
                Some(request) => {
                    *self.outcomes.entry((request.code, ours.error())).or_default() += 1;
                    self.draw.learn(request, ours);
                }
                None => self.count("events"),
            }
        }
        assert_eq!(ours.len(), theirs.len(), "the replies and events for {batch:#?}");
    }

    /// A run in which nearly everything fails would compare little.
    fn assert_coverage(&self, is_full: bool) {
        let count = |code, error| self.outcomes.get(&(code, error)).copied().unwrap_or(0);
        let writes: usize = [1, 2, 5, 7, 15, 19, 21].into_iter().map(|code| count(code, 0)).sum();
        assert!(writes > self.requests / 20, "only {writes} writes succeeded");
        assert!(self.counts["events"] > self.requests / 100, "too few events");
        if is_full {
            for code in [
                1, 2, 3, 4, 5, 6, 7, 8, 9, 12, 14, 15, 17, 18, 19, 21, 22, 100, 101, 103, 104, 105, 106, 107,
                -11,
            ] {
                assert!(count(code, 0) > 0, "the opcode {code} never succeeded");
            }
            for error in [-5, -6, -8, -101, -102, -103, -108, -110, -111, -114, -115, -121, -123] {
                assert!(
                    self.outcomes.keys().any(|(_, met)| *met == error),
                    "the error {error} never occurred"
                );
            }
        }
    }
}

/// Sends the requests at once. Returns the replies and events up to the last reply, without the replies to pings.
fn pipeline(client: &mut Client, batch: &[Request]) -> Vec<Answer> {
    batch.iter().for_each(|request| client.send_raw(request.code, &request.body));
    let (mut answers, mut unanswered) = (Vec::new(), batch.len());
    while unanswered > 0 {
        let answer = client.receive_any().unwrap_or_else(|error| {
            panic!("{:?}: {error}, with {unanswered} unanswered of {batch:#?}", client.stream.get_ref())
        });
        unanswered -= usize::from(answer.header.xid != EVENT_XID);
        match answer.header.xid {
            PING_XID => assert_eq!((answer.error(), answer.body.len()), (0, 0), "the reply to a ping"),
            _ => answers.push(answer),
        }
    }
    answers
}
