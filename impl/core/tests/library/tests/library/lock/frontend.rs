//! Scenarios for the session front end and its clients, on a single-server log.

#![allow(deprecated, reason = "tests superseded code")]

use quorate_core::{
    lock::{
        Demand, LockReply, LockRequest, Service, ServiceOutput,
        frontend::{
            Body, Call, ClientRequest, Config, ConnectRequest, ConnectResponse, Disk, Frontend,
            FrontendMessage, FrontendRequest, Reply,
        },
    },
    paxos::{TimerKind, forwarder, server},
};
use quorate_machine::{Connection, Driver, Machine, NodeId, Output, RequestId};

type Server = Frontend<forwarder::Forwarder<Service>>;
type Message = <Server as Machine>::Message;

/// A single server, which is its own leader, with clients that have open sessions.
struct Fixture {
    server: Driver<Server>,
    out: Vec<Output<Server>>,
}

impl Fixture {
    fn with(clients: u16) -> Fixture {
        let config =
            Config { log: server::Config::new(1), queue: 3, greetings: 1_000, timeouts_ms: (100, 1_000) };
        let mut out = Vec::new();
        let server = Driver::start(&config, NodeId(0), &Disk::default(), &mut out);
        let mut fixture = Fixture { server, out };
        fixture.settle();
        fixture.server.timer(forwarder::Timer::Log(TimerKind::Election), &mut fixture.out);
        fixture.settle();
        for client in 1..=clients {
            let hello = ConnectRequest { session: None, password: [1; 16], timeout_ms: 7 };
            let sent = fixture.send(client, FrontendMessage::Hello(on(client), hello));
            let is_welcome = matches!(
                sent[..],
                [FrontendMessage::Welcome(_, ConnectResponse::Open { timeout_ms: 100, .. })]
            );
            assert!(is_welcome, "expected a session with the minimum timeout, got {sent:?}");
        }
        fixture
    }

    /// Completes all disk writes at once, and returns the messages to clients in order.
    fn settle(&mut self) -> Vec<Message> {
        let mut sent = Vec::new();
        loop {
            for output in self.out.drain(..) {
                if let Output::Send { message, .. } = output {
                    sent.push(message);
                }
            }
            match self.server.unsynced() {
                0 => return sent,
                unsynced => self.server.persisted(unsynced, &mut self.out),
            }
        }
    }

    fn send(&mut self, client: u16, message: Message) -> Vec<Message> {
        self.server.message(NodeId(client), message, &mut self.out);
        self.settle()
    }

    fn call(&mut self, client: u16, wish: ClientRequest) -> Vec<Message> {
        self.send(client, FrontendMessage::Call(on(client), Call { xid: 1, wish }))
    }
}

fn on(client: u16) -> Connection {
    Connection { client: NodeId(client), number: 0 }
}

fn acquire() -> ClientRequest {
    let demand = Demand { share: 1, capacity: 1, until_ms: None, delay_ms: 0, asked_ms: 0 };
    ClientRequest::Lock { name: "printer".to_owned(), ask: LockRequest::Acquire(demand) }
}

fn lock_reply(sent: &[Message]) -> Option<LockReply> {
    sent.iter().find_map(|message| match message {
        FrontendMessage::Reply(_, Reply { body: Body::Said(ServiceOutput::Lock(reply)), .. }) => Some(*reply),
        _ => None,
    })
}

#[test]
fn the_lock_listing_shows_holders_and_waiters_with_their_request_times() {
    let mut fixture = Fixture::with(2);
    fixture.server.request(RequestId(0), FrontendRequest::Time(50), &mut fixture.out);
    let Some(LockReply::Holds(token)) = lock_reply(&fixture.call(1, acquire())) else {
        panic!("expected to get the free lock")
    };
    fixture.server.request(RequestId(1), FrontendRequest::Time(70), &mut fixture.out);
    assert_eq!(lock_reply(&fixture.call(2, acquire())), Some(LockReply::Waits));
    fixture.send(2, FrontendMessage::Closed(on(2)));
    let users = fixture.server.machine().users();
    let seen: Vec<_> = users.map(|user| (user.name, user.token, user.asked_ms, user.is_connected)).collect();
    assert_eq!(seen, [("printer", Some(token), 50, true), ("printer", None, 70, false)]);
}

/// A ping must not wait behind a pending write. An unsynced disk write stands in for a slow leader.
#[test]
fn a_ping_is_answered_while_a_write_is_pending() {
    let mut fixture = Fixture::with(1);
    for wish in [ClientRequest::Sync, ClientRequest::Ping] {
        let xid = if wish == ClientRequest::Ping { -2 } else { 1 };
        let call = FrontendMessage::Call(on(1), Call { xid, wish });
        fixture.server.message(NodeId(1), call, &mut fixture.out);
    }
    let replies = fixture.out.iter().filter_map(|output| match output {
        Output::Send { message: FrontendMessage::Reply(_, reply), .. } => Some(reply.xid),
        _ => None,
    });
    assert_eq!(replies.collect::<Vec<_>>(), [-2]);
    assert_eq!(fixture.settle().len(), 2);
}
