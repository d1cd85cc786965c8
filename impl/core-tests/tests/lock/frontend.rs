//! Situations of a server with its clients, on a log of one.

use quorate_core::{
    lock::{
        Answer, Create, Demand, Error, Grant, Holder, Lifetime, LockReply, LockRequest, Operation,
        Operations, Permissions, Query, Service, ServiceOutput, SessionId, Zxid,
        frontend::{
            Body, Call, ClientRequest, Config, ConnectRequest, ConnectResponse, Disk, Event, Frontend,
            FrontendMessage, FrontendRequest, Reply,
        },
        watches::Interest,
    },
    paxos::{TimerKind, forwarder, server},
};
use quorate_machine::{Connection, Driver, Machine, NodeId, Output, RequestId};

type Server = Frontend<forwarder::Forwarder<Service>>;
type Message = <Server as Machine>::Message;

/// A server that leads alone, with some clients that have a session.
struct House {
    server: Driver<Server>,
    out: Vec<Output<Server>>,
}

impl House {
    fn with(clients: u16) -> House {
        let config =
            Config { log: server::Config::new(1), queue: 3, greetings: 1_000, timeouts_ms: (100, 1_000) };
        let mut out = Vec::new();
        let server = Driver::start(&config, NodeId(0), &Disk::default(), &mut out);
        let mut house = House { server, out };
        house.settle();
        house.server.timer(forwarder::Timer::Log(TimerKind::Election), &mut house.out);
        house.settle();
        for client in 1..=clients {
            let hello = ConnectRequest { session: None, password: [1; 16], timeout_ms: 7 };
            let told = house.say(client, FrontendMessage::Hello(on(client), hello));
            let is_welcome = matches!(
                told[..],
                [FrontendMessage::Welcome(_, ConnectResponse::Open { timeout_ms: 100, .. })]
            );
            assert!(is_welcome, "the shortest timeout: {told:?}");
        }
        house
    }

    /// Everything is on disk at once. Returns what clients are told, in order.
    fn settle(&mut self) -> Vec<Message> {
        let mut told = Vec::new();
        loop {
            for output in self.out.drain(..) {
                if let Output::Send { message, .. } = output {
                    told.push(message);
                }
            }
            match self.server.unsynced() {
                0 => return told,
                unsynced => self.server.persisted(unsynced, &mut self.out),
            }
        }
    }

    fn say(&mut self, client: u16, line: Message) -> Vec<Message> {
        self.server.message(NodeId(client), line, &mut self.out);
        self.settle()
    }

    fn call(&mut self, client: u16, wish: ClientRequest) -> Vec<Message> {
        self.say(client, FrontendMessage::Call(on(client), Call { xid: 1, wish }))
    }
}

fn on(client: u16) -> Connection {
    Connection { client: NodeId(client), number: 0 }
}

fn acquire() -> ClientRequest {
    let demand = Demand { share: 1, capacity: 1, until_ms: None, delay_ms: 0, asked_ms: 0 };
    ClientRequest::Lock { name: "printer".to_owned(), ask: LockRequest::Acquire(demand) }
}

fn said(told: &[Message]) -> Option<LockReply> {
    told.iter().find_map(|line| match line {
        FrontendMessage::Reply(_, Reply { body: Body::Said(ServiceOutput::Lock(told)), .. }) => Some(*told),
        _ => None,
    })
}

#[test]
fn an_operator_sees_who_holds_a_lock_and_who_waits_and_since_when() {
    let mut house = House::with(2);
    house.server.request(RequestId(0), FrontendRequest::Time(50), &mut house.out);
    let Some(LockReply::Holds(token)) = said(&house.call(1, acquire())) else { panic!("it is free") };
    house.server.request(RequestId(1), FrontendRequest::Time(70), &mut house.out);
    assert_eq!(said(&house.call(2, acquire())), Some(LockReply::Waits));
    house.say(2, FrontendMessage::Closed(on(2)));
    let users = house.server.machine().users();
    let seen: Vec<_> = users.map(|user| (user.name, user.token, user.asked_ms, user.is_connected)).collect();
    assert_eq!(seen, [("printer", Some(token), 50, true), ("printer", None, 70, false)]);
}

#[test]
fn a_client_that_waits_is_told_when_the_lock_is_its_own() {
    let mut house = House::with(2);
    let Some(LockReply::Holds(token)) = said(&house.call(1, acquire())) else { panic!("it is free") };
    house.call(2, acquire());
    let told =
        house.call(1, ClientRequest::Lock { name: "printer".to_owned(), ask: LockRequest::Release(token) });
    let granted = told.iter().find_map(|line| match line {
        FrontendMessage::Event(on, Event::Settled(settled)) => Some((on.client, settled.token > Some(token))),
        _ => None,
    });
    assert_eq!(granted, Some((NodeId(2), true)));
}

/// The second request of the client is refused, because the client waits with another share. All the same, it must hear that it
/// has the lock now.
#[test]
fn a_client_that_is_granted_its_lock_while_it_asks_again_is_told() {
    let mut house = House::with(2);
    let acquire_share = |share| match acquire() {
        ClientRequest::Lock { name, ask: LockRequest::Acquire(demand) } => {
            ClientRequest::Lock { name, ask: LockRequest::Acquire(Demand { share, capacity: 2, ..demand }) }
        }
        other => other,
    };
    let Some(LockReply::Holds(token)) = said(&house.call(1, acquire_share(2))) else { panic!("it is free") };
    assert_eq!(said(&house.call(2, acquire_share(1))), Some(LockReply::Waits));
    // Both are on their way before anything is on disk.
    let release = ClientRequest::Lock { name: "printer".to_owned(), ask: LockRequest::Release(token) };
    for (client, wish) in [(1, release), (2, acquire_share(2))] {
        house.server.message(
            NodeId(client),
            FrontendMessage::Call(on(client), Call { xid: 2, wish }),
            &mut house.out,
        );
    }
    let told = house.settle();
    let own: Vec<_> = told.iter().filter(|line| line.connection() == Some(on(2))).collect();
    let [FrontendMessage::Reply(_, reply), FrontendMessage::Event(_, Event::Settled(settled))] = own[..]
    else {
        panic!("{own:?}")
    };
    assert_eq!(reply.body, Body::Said(ServiceOutput::Lock(LockReply::Unfit)));
    assert!(settled.token > Some(token), "{settled:?}");
}

#[test]
fn answers_come_in_the_order_of_the_calls_and_an_event_before_what_it_announces() {
    let mut house = House::with(2);
    let read = |watch| ClientRequest::Read { query: Query::Data("/".to_owned()), watch };
    house.call(1, read(true));
    let set = Operation::Set { path: "/".to_owned(), data: vec![1].into(), expected: None };
    house.server.message(
        NodeId(2),
        FrontendMessage::Call(on(2), Call { xid: 1, wish: ClientRequest::Write(Operations::One(set)) }),
        &mut house.out,
    );
    // Both ask before anything is on disk.
    for (client, xid) in [(2, 2), (1, 2)] {
        let call = Call { xid, wish: read(false) };
        house.server.message(NodeId(client), FrontendMessage::Call(on(client), call), &mut house.out);
    }
    let told = house.settle();
    let of = |client: u16| {
        let own = told.iter().filter(move |line| line.connection() == Some(on(client)));
        own.map(|line| match line {
            FrontendMessage::Reply(_, reply) => reply.xid,
            FrontendMessage::Event(..) => 0,
            other => panic!("{other:?}"),
        })
    };
    assert_eq!(of(2).collect::<Vec<_>>(), [1, 2]);
    // The first client's read was answered before the write took effect, and the event is on its way before any later answer.
    assert_eq!(of(1).collect::<Vec<_>>(), [2, 0]);
    let zxid = |told: &[Message], client: u16, xid: i32| {
        let of = |line: &Message| match line {
            FrontendMessage::Reply(at, reply) if *at == on(client) && reply.xid == xid => Some(reply.zxid),
            _ => None,
        };
        told.iter().find_map(of).expect("it is answered")
    };
    let written = zxid(&told, 2, 1);
    assert!(zxid(&told, 1, 2) < written);
    assert!(zxid(&house.call(1, read(false)), 1, 1) >= written);
}

#[test]
fn a_client_that_asks_for_too_much_at_once_loses_its_connection_and_no_other_does() {
    let mut house = House::with(2);
    for xid in 0..9 {
        let call = Call { xid, wish: ClientRequest::Sync };
        house.server.message(NodeId(1), FrontendMessage::Call(on(1), call), &mut house.out);
    }
    let told = house.settle();
    assert!(told.contains(&FrontendMessage::Closed(on(1))), "{told:?}");
    assert_eq!(house.server.machine().sessions().map(|(on, _)| on).collect::<Vec<_>>(), [on(2)]);
}

#[test]
fn a_wrong_password_and_an_unknown_session_are_turned_away() {
    let mut house = House::with(1);
    let (_, session) = house.server.machine().sessions().next().expect("there is one");
    for (session, password) in [(session, [2; 16]), (SessionId(99), [1; 16])] {
        let hello = ConnectRequest { session: Some(session), password, timeout_ms: 7 };
        let told = house.say(2, FrontendMessage::Hello(on(2), hello));
        assert_eq!(told.last(), Some(&FrontendMessage::Closed(on(2))), "{told:?}");
    }
}

/// The disk stands for a leader that does not answer yet.
#[test]
fn a_client_hears_that_its_server_lives_while_its_write_waits() {
    let mut house = House::with(1);
    for wish in [ClientRequest::Sync, ClientRequest::Ping] {
        let xid = if wish == ClientRequest::Ping { -2 } else { 1 };
        let call = FrontendMessage::Call(on(1), Call { xid, wish });
        house.server.message(NodeId(1), call, &mut house.out);
    }
    let replies = house.out.iter().filter_map(|output| match output {
        Output::Send { message: FrontendMessage::Reply(_, reply), .. } => Some(reply.xid),
        _ => None,
    });
    assert_eq!(replies.collect::<Vec<_>>(), [-2]);
    assert_eq!(house.settle().len(), 2);
}

/// While there is no leader, each client gives up and comes again.
#[test]
fn clients_that_gave_up_while_nobody_leads_do_not_pile_up() {
    let config = Config { log: server::Config::new(3), queue: 3, greetings: 2, timeouts_ms: (100, 1_000) };
    let mut out = Vec::new();
    let server = Driver::start(&config, NodeId(0), &Disk::default(), &mut out);
    let mut house = House { server, out };
    house.settle();
    let hello = ConnectRequest { session: None, password: [1; 16], timeout_ms: 100 };
    for number in 0..10 {
        let on = Connection { client: NodeId(7), number };
        let told = house.say(7, FrontendMessage::Hello(on, hello));
        let is_refused = told.contains(&FrontendMessage::Closed(on));
        assert_eq!(is_refused, number >= 2, "{number}: {told:?}");
        house.say(7, FrontendMessage::Closed(on));
    }
}

/// CVE-2024-23944 of ZooKeeper: a watch for everything below a node told the names of nodes that its client may not read.
#[test]
fn a_watch_tells_nothing_of_nodes_that_its_client_may_not_read() {
    let mut house = House::with(3);
    let below = || ClientRequest::Arm { path: "/".to_owned(), interest: Interest::Below };
    let admin = "admin:digest".to_owned();
    for client in [2, 3] {
        house.call(client, ClientRequest::Identify(admin.clone()));
    }
    (1..=2).for_each(|client| drop(house.call(client, below())));
    let create = |path: &str, acl: Vec<Grant>| {
        let create = Create {
            path: path.to_owned(),
            data: Vec::new().into(),
            acl: acl.into(),
            lifetime: Lifetime::Persistent,
            sequential: false,
        };
        ClientRequest::Write(Operations::One(Operation::Create(create)))
    };
    let only_admin = || vec![Grant { to: Holder::Digest(admin.clone()), permissions: Permissions::ALL }];
    let told = |lines: &[Message]| {
        let events = lines.iter().filter(|line| matches!(line, FrontendMessage::Event(..)));
        events.filter_map(|line| line.connection()).map(|on| on.client.0).collect::<Vec<u16>>()
    };
    assert_eq!(told(&house.call(3, create("/open", Grant::open().to_vec()))), [1, 2]);
    assert_eq!(told(&house.call(3, create("/secret", only_admin()))), [2]);
    // Nor when a client comes back, and asks what it has missed.
    let rearm =
        || ClientRequest::Rearm { seen: Zxid(0), watches: vec![("/secret".to_owned(), Interest::Birth)] };
    assert_eq!(told(&house.call(1, rearm())), [0_u16; 0]);
    assert_eq!(told(&house.call(2, rearm())), [2]);
    let delete = Operation::Delete { path: "/secret".to_owned(), expected: None };
    assert_eq!(told(&house.call(3, ClientRequest::Write(Operations::One(delete)))), [2]);
}

#[test]
fn a_connection_has_a_limited_number_of_watches() {
    let mut house = House::with(1);
    let arm = |number: u32| ClientRequest::Arm { path: format!("/{number}"), interest: Interest::Birth };
    let body = |lines: &[Message]| match lines {
        [FrontendMessage::Reply(_, Reply { body, .. })] => body.clone(),
        other => panic!("{other:?}"),
    };
    for number in 0..100_000 {
        assert_eq!(body(&house.call(1, arm(number))), Body::Done);
    }
    let full = Body::Answer(Answer::Refused(Error::QuotaExceeded));
    assert_eq!(body(&house.call(1, arm(100_000))), full);
    house.call(1, ClientRequest::Disarm { path: "/0".to_owned(), interest: Interest::Birth });
    assert_eq!(body(&house.call(1, arm(100_000))), Body::Done);
}
