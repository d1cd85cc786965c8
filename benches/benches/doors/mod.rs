//! The cost of a server's door: sessions, requests, watches, and clients that all come back at once.

use crate::{each, kept};
use quorate_benches::clock::timed;
use quorate_core::{
    lock::{
        Operation, Operations, Query, Service, SessionId, Zxid,
        frontend::{
            Call, ClientRequest, Config, ConnectRequest, ConnectResponse, Disk, Frontend, FrontendMessage,
        },
        watches::Interest,
    },
    paxos::{TimerKind, forwarder},
};
use quorate_machine::{Connection, Driver, Machine, NodeId, Output};

type Log = forwarder::Forwarder<Service>;
type Server = Frontend<Log>;
type Message = <Server as Machine>::Message;

/// One server that leads alone, and its clients.
struct House {
    server: Driver<Server>,
    out: Vec<Output<Server>>,
    sessions: Vec<SessionId>,
    /// The number of each client's connection.
    number: u32,
}

impl House {
    fn with(clients: u16) -> House {
        let log = quorate_core::paxos::server::Config::new(1);
        let config = Config { log, queue: 100, greetings: 100_000, timeouts_ms: (1, 1) };
        let mut out = Vec::new();
        let server = Driver::start(&config, NodeId(0), &Disk::default(), &mut out);
        let mut house = House { server, out, sessions: Vec::new(), number: 0 };
        house.sync();
        house.server.timer(forwarder::Timer::Log(TimerKind::Election), &mut house.out);
        house.sync();
        for client in 0..clients {
            let session = house.greet(client, None).expect("there is room");
            house.sessions.push(session);
        }
        house
    }

    /// Everything is on disk at once. Returns how many messages the clients get, and the last of them.
    fn sync(&mut self) -> (usize, Option<Message>) {
        let (mut count, mut last) = (0, None);
        loop {
            for output in self.out.drain(..) {
                if let Output::Send { message, .. } = output {
                    (count, last) = (count + 1, Some(message));
                }
            }
            let unsynced = self.server.unsynced();
            if unsynced == 0 {
                return (count, last);
            }
            self.server.persisted(unsynced, &mut self.out);
        }
    }

    fn on(&self, client: u16) -> Connection {
        Connection { client: NodeId(client + 1), number: self.number }
    }

    fn say(&mut self, client: u16, line: Message) -> (usize, Option<Message>) {
        self.server.message(NodeId(client + 1), line, &mut self.out);
        self.sync()
    }

    fn greet(&mut self, client: u16, session: Option<SessionId>) -> Option<SessionId> {
        let hello = ConnectRequest { session, password: [0; 16], timeout_ms: 1 };
        match self.say(client, FrontendMessage::Hello(self.on(client), hello)).1 {
            Some(FrontendMessage::Welcome(_, ConnectResponse::Open { session, .. })) => Some(session),
            _ => None,
        }
    }

    fn call(&mut self, client: u16, wish: ClientRequest) -> usize {
        self.say(client, FrontendMessage::Call(self.on(client), Call { xid: 0, wish })).0
    }
}

fn read(watch: bool) -> ClientRequest {
    ClientRequest::Read { query: Query::Data("/".to_owned()), watch }
}

fn write() -> ClientRequest {
    let set = Operation::Set { path: "/".to_owned(), data: vec![7; 16].into(), expected: None };
    ClientRequest::Write(Operations::One(set))
}

/// Prints the table for this number of clients.
pub(crate) fn summary(clients: u16) {
    let (mut house, bytes) = kept(|| House::with(clients));
    println!("\n| {clients} clients at one server | |\n|--|--:|");
    println!("| memory for a session and its connection | {} B |", bytes / i64::from(clients));
    let reads = each(200_000, |at| {
        house.call((at % u64::from(clients)) as u16, read(false));
    });
    println!("| a read | {reads:.0} ns |");
    let writes = each(200_000, |at| {
        house.call((at % u64::from(clients)) as u16, write());
    });
    println!("| a write, with the log of one server | {writes:.0} ns |");
    let ((), bytes) = kept(|| house.watch());
    println!("| memory for a watch | {} B |", bytes / i64::from(clients));
    let (told, time) = timed(|| house.call(0, write()));
    assert_eq!(told, usize::from(clients) + 1, "everybody is told, and one client is answered");
    println!("| a write that all of them watch | {:.1} ms |", time.as_secs_f64() * 1e3);
    let ((), time) = timed(|| house.come_again());
    println!("| all of them come back, each with a watch | {:.0} ms |", time.as_secs_f64() * 1e3);
}

impl House {
    /// Every client reads, and watches what it has read.
    fn watch(&mut self) {
        for client in 0..self.sessions.len() as u16 {
            self.call(client, read(true));
        }
    }

    /// Every connection breaks, and every client comes back to its session and its watch.
    fn come_again(&mut self) {
        let clients = self.sessions.len() as u16;
        for client in 0..clients {
            self.say(client, FrontendMessage::Closed(self.on(client)));
        }
        self.number += 1;
        for client in 0..clients {
            let session = self.sessions[usize::from(client)];
            assert_eq!(self.greet(client, Some(session)), Some(session));
            let watches = vec![("/".to_owned(), Interest::Data)];
            self.call(client, ClientRequest::Rearm { seen: Zxid(u64::MAX), watches });
        }
    }
}

/// A few of everything, for a smoke run.
pub(crate) fn once() {
    let mut house = House::with(10);
    house.watch();
    assert_eq!(house.call(0, write()), 11);
    house.come_again();
}
