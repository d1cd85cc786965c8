//! The lock client and its lease, at a follower.

use super::cluster::{Client, Cluster, TIMEOUT_TICKS, create};
use quorate_core::lock::client::{Body, Config, Lock, Notice, Request, Response};
use quorate_core::lock::{self, Answer, Error, Lifetime, Operation, Operations, Query, ServiceOutput};
use quorate_core::node::timed::LockSession;
use quorate_core::node::{ClientRequest, LeaseState, LockClient, LockLease, Message};
use quorate_machine::{Driver, NodeId, Output, RequestId};

const TICK_MS: u32 = 100;
const CLIENT: NodeId = NodeId(200);
const FOLLOWER: NodeId = NodeId(1);

struct Holder {
    cluster: Cluster,
    driver: Driver<LockClient>,
    notices: Vec<Notice>,
}

impl Holder {
    fn of(lock: Lock) -> Holder {
        let mut cluster = Cluster::new();
        let (operator, _) = cluster.connect(0);
        cluster.call(operator, create("/lock", Lifetime::Persistent));

        let config =
            Config { servers: vec![FOLLOWER], timeout_ms: TIMEOUT_TICKS * TICK_MS, password: [1; 16], lock };
        let driver = Driver::start(&config, CLIENT, &(), &mut Vec::new());
        let mut holder = Holder { cluster, driver, notices: Vec::new() };
        holder.ask(Request::Acquire);
        holder
    }

    fn new() -> Holder {
        Holder::of(Lock::Queue { folder: "/lock".to_owned(), data: Vec::new().into() })
    }

    /// Exchanges messages until none is left.
    fn ask(&mut self, request: Request) -> Response {
        let mut outputs = Vec::new();
        let mut answer = None;
        self.driver.request(RequestId(0), request, &mut outputs);

        while !outputs.is_empty() {
            match outputs.remove(0) {
                Output::Send { to, message } => {
                    let client = Client { node: to.0, on: message.connection().unwrap() };
                    self.cluster.transmit(client, message);
                    self.cluster.settle();
                    for reply in self.cluster.take(client) {
                        self.driver.message(to, reply, &mut outputs);
                    }
                }
                Output::Reply { response, .. } => answer = Some(response),
                Output::Publish(notice) => self.notices.push(notice),
                _ => {}
            }
        }
        answer.unwrap()
    }
}

#[test]
fn a_lease_counts_from_its_sync_and_is_over_before_a_fast_leader_expires_the_session() {
    let mut holder = Holder::new();
    let mut lease = LockLease::default();
    assert_eq!(lease.state(holder.driver.machine().client(), 0), LeaseState::Over);

    // The second renewal must extend the session. Each read follows its sync late.
    for began_ms in [0, 2_000] {
        holder.cluster.tick(20);
        for now_ms in [began_ms, began_ms + 300] {
            let request = lease.next_request(holder.driver.machine().client(), now_ms).unwrap();
            lease.on_response(&holder.ask(request));
        }
    }

    let client = holder.driver.machine().client();
    assert_eq!(lease.next_request(client, 2_399), None);
    for _ in 0..2 {
        assert_eq!(lease.next_request(client, 2_400), Some(Request::Sync));
        lease.on_response(&Response::Unknown);
    }

    let states = [4_399, 4_400, 4_799, 4_800].map(|now_ms| lease.state(client, now_ms));
    assert_eq!(states, [LeaseState::Valid, LeaseState::Ending, LeaseState::Ending, LeaseState::Over]);

    holder.cluster.tick((2_800 / TICK_MS * 4).div_ceil(3));
    assert!(holder.cluster.node(0).state().session(client.session().unwrap()).is_some());
}

#[test]
fn refused_reads_and_writes_keep_their_forms() {
    let mut holder = Holder::new();
    let delete = || Operations::One(Operation::Delete { path: "/missing".to_owned(), expected: None });
    let written = |output| Response::Answer(Body::Said(ServiceOutput::Tree(output)));

    let read = holder.ask(Request::Read(Query::Data("/missing".to_owned())));
    assert_eq!(read, Response::Answer(Body::Answer(Answer::Refused(Error::NoNode))));
    assert_eq!(holder.ask(Request::Write(delete())), written(lock::Output::Refused(Error::NoNode)));
    assert_eq!(
        holder.ask(Request::Guarded(delete())),
        written(lock::Output::RefusedAt { at: 1, error: Error::NoNode })
    );
}

#[test]
fn a_native_lock_fails_at_once() {
    assert_eq!(Holder::of(Lock::exclusive("printer")).notices, [Notice::Failed]);
}

#[test]
fn a_holder_leaves_a_server_that_renews_nothing_unless_it_has_no_other() {
    for servers in [vec![FOLLOWER], vec![FOLLOWER, NodeId(2)]] {
        let mut cluster = Cluster::new();
        let lock = Lock::Queue { folder: "/lock".to_owned(), data: Vec::new().into() };
        let config = Config { servers, timeout_ms: 4_000, password: [1; 16], lock };
        let mut session = LockSession::open(&config, CLIENT, 0);
        let mut closed_at = Vec::new();
        let mut stalled_at = None;

        for now in (0..4_000).step_by(10) {
            session.keep_trying(now).unwrap();
            session.poll(now);

            for (to, message) in session.take_messages() {
                match message {
                    Message::Call { request: ClientRequest::Sync, .. } if to == FOLLOWER && now > 1_000 => {
                        stalled_at = Some(now);
                        continue;
                    }
                    Message::Closed(_) => closed_at.push(now),
                    _ => {}
                }

                let client = Client { node: to.0, on: message.connection().unwrap() };
                cluster.transmit(client, message);
                cluster.settle();
                for reply in cluster.take(client) {
                    session.receive(to, reply, now);
                }
            }
        }

        let has_another = config.servers.len() > 1;
        assert_eq!(closed_at, Vec::from_iter(has_another.then_some(stalled_at.unwrap() + 800)));
        assert_eq!(session.lease(4_000) == LeaseState::Valid, has_another);
    }
}

#[test]
fn a_holder_reaches_a_working_server_within_its_lease_after_three_silent_ones() {
    let mut cluster = Cluster::new();
    let lock = Lock::Queue { folder: "/lock".to_owned(), data: Vec::new().into() };
    let working = NodeId(2);
    let servers = vec![FOLLOWER, NodeId(3), NodeId(4), working];
    let config = Config { servers, timeout_ms: 4_000, password: [1; 16], lock };
    let mut session = LockSession::open(&config, CLIENT, 0);

    for now in (0..8_000).step_by(10) {
        session.keep_trying(now).unwrap();
        session.poll(now);

        let answering = if now < 1_000 { FOLLOWER } else { working };
        for (to, message) in session.take_messages().into_iter().filter(|(to, _)| *to == answering) {
            let client = Client { node: to.0, on: message.connection().unwrap() };
            cluster.transmit(client, message);
            cluster.settle();
            for reply in cluster.take(client) {
                session.receive(to, reply, now);
            }
        }
        assert!(now < 1_000 || session.lease(now) == LeaseState::Valid, "at {now} ms");
    }
}

#[test]
fn the_handshake_timeout_grows_up_to_three_fifths_of_the_session_timeout() {
    let lock = Lock::Queue { folder: "/lock".to_owned(), data: Vec::new().into() };
    let config = Config { servers: vec![FOLLOWER], timeout_ms: 15_000, password: [1; 16], lock };
    let mut session = LockSession::open(&config, CLIENT, 0);
    let mut sent_at = 0;
    let mut waits = Vec::new();

    for now in (0..40_000).step_by(100) {
        session.poll(now);
        for (_, message) in session.take_messages() {
            match message {
                Message::Connect(..) => sent_at = now,
                _ => waits.push(now - sent_at),
            }
        }
    }
    assert_eq!(waits, [3_000, 4_500, 6_000, 7_500, 9_000, 9_000]);
}
