//! Differential test of watches: given the same watches, changes and reconnections, our front end and a real
//! ZooKeeper send the same events in the same order.

#![allow(deprecated, reason = "tests superseded code")]

use super::{
    client::{Client, LONG_MS},
    draw::Draw,
    server::Server,
};
use quorate::world::sequencer::{self, Sequencer};
use quorate_core::lock::{
    Answer, Change, Create, Grant, Lifetime, Operation, Operations, Output as TreeOutput, Query, Service,
    ServiceOutput, SessionId, Zxid,
    frontend::{
        Body, Call, ClientRequest, Config, ConnectRequest, ConnectResponse, Disk, Event as FrontendEvent,
        Frontend, FrontendMessage,
    },
    watches::Interest,
};
use quorate_machine::{Connection, Driver, NodeId, Output};
use quorate_wire::zookeeper::{Creation, Event, Request, Watches};

type Ours = Frontend<Sequencer<Service>>;

/// Our front end with two clients: client 0 watches, and client 1 writes.
struct Fixture {
    server: Driver<Ours>,
    connections: [Connection; 2],
    sessions: [SessionId; 2],
    /// The last zxid that each client has seen.
    seen: [Zxid; 2],
    /// The watch events that each client has received and `ask` has not yet returned.
    events: [Vec<Event>; 2],
}

impl Fixture {
    fn new() -> Fixture {
        let config =
            Config { log: sequencer::Config::new(1), queue: 10, greetings: 1_000, timeouts_ms: (1, 1) };
        let server = Driver::start(&config, NodeId(0), &Disk::default(), &mut Vec::new());
        let connections = [1, 2].map(|client| Connection { client: NodeId(client), number: 0 });
        let sessions = [SessionId(0); 2];
        let mut fixture =
            Fixture { server, connections, sessions, seen: [Zxid(0); 2], events: Default::default() };
        fixture.settle(0, &mut Vec::new());
        (0..2).for_each(|client| fixture.handshake(client, None));
        fixture
    }

    /// Syncs all writes and routes the outputs. Returns the last message to `client` that is not a watch
    /// event.
    fn settle(
        &mut self,
        client: usize,
        out: &mut Vec<Output<Ours>>,
    ) -> Option<FrontendMessage<sequencer::MessageOf<Service>>> {
        let mut last = None;
        loop {
            for output in out.drain(..) {
                match output {
                    Output::Send {
                        to,
                        message: FrontendMessage::Event(_, FrontendEvent::Changed(change)),
                    } => {
                        self.events[usize::from(to.0) - 1].push(shown(&change));
                    }
                    Output::Send { to, message } if to == self.connections[client].client => {
                        last = Some(message)
                    }
                    _ => {}
                }
            }
            match self.server.unsynced() {
                0 => return last,
                unsynced => self.server.persisted(unsynced, out),
            }
        }
    }

    fn handshake(&mut self, client: usize, session: Option<SessionId>) {
        let (on, mut out) = (self.connections[client], Vec::new());
        let hello = ConnectRequest { session, password: [0; 16], timeout_ms: 1 };
        self.server.message(on.client, FrontendMessage::Hello(on, hello), &mut out);
        match self.settle(client, &mut out) {
            Some(FrontendMessage::Welcome(_, ConnectResponse::Open { session, .. })) => {
                self.sessions[client] = session
            }
            other => panic!("{other:?}"),
        }
    }

    /// Sends a request. Returns the watch events that precede its reply, and the reply's error code.
    fn ask(&mut self, client: usize, request: ClientRequest) -> (Vec<Event>, i32) {
        let (on, mut out) = (self.connections[client], Vec::new());
        self.server.message(on.client, FrontendMessage::Call(on, Call { xid: 0, wish: request }), &mut out);
        let Some(FrontendMessage::Reply(_, reply)) = self.settle(client, &mut out) else {
            panic!("expected a reply")
        };
        self.seen[client] = reply.zxid;
        let error = match reply.body {
            Body::Answer(Answer::Refused(error))
            | Body::Said(ServiceOutput::Tree(TreeOutput::Refused(error))) => error.code(),
            _ => 0,
        };
        (std::mem::take(&mut self.events[client]), error)
    }

    /// Whether client 0 has a watch on `path`: any watch if `in_any_way` is set, otherwise a persistent one.
    fn watches(&self, path: &str, in_any_way: bool) -> bool {
        let mut own = self.server.machine().watches().of(self.connections[0]);
        own.any(|(watched, interest)| watched == path && (in_any_way || interest.is_lasting()))
    }

    fn reconnect(&mut self, client: usize) -> Vec<(String, Interest)> {
        let on = self.connections[client];
        let own = self.server.machine().watches().of(on);
        let own = own.map(|(path, interest)| (path.to_owned(), interest)).collect();
        self.server.message(on.client, FrontendMessage::Closed(on), &mut Vec::new());
        self.connections[client] = on.next();
        own
    }
}

fn shown(change: &Change) -> Event {
    let kind = match change {
        Change::Created(_) => 1,
        Change::Deleted(_) => 2,
        Change::Data(_) => 3,
        Change::Children(_) => 4,
    };
    Event { kind, state: 3, path: change.path().to_owned() }
}

const PATHS: [&str; 5] = ["/w", "/w/a", "/w/b", "/w/a/c", "/w/a/d"];

/// A random write to `path`, as a request to our front end and as one to ZooKeeper.
fn write(draw: &mut Draw, path: &str) -> (ClientRequest, Request) {
    let path = path.to_owned();
    let (operation, request) = match draw.below(4) {
        0 | 1 => {
            let create = Create {
                path: path.clone(),
                data: Vec::new().into(),
                acl: Grant::open(),
                lifetime: Lifetime::Persistent,
                sequential: false,
            };
            let acl = super::compare::access(&Grant::open());
            (Operation::Create(create), Request::Create(Creation { path, acl, ..Creation::default() }))
        }
        2 => {
            (Operation::Delete { path: path.clone(), expected: None }, Request::Delete { path, version: -1 })
        }
        _ => {
            let set = Operation::Set { path: path.clone(), data: Vec::new().into(), expected: None };
            (set, Request::SetData { path, data: Vec::new(), version: -1 })
        }
    };
    (ClientRequest::Write(Operations::One(operation)), request)
}

/// A random read that sets a one-shot watch, or a request that adds a persistent watch.
fn watch(draw: &mut Draw, path: &str) -> (ClientRequest, Request) {
    let path = path.to_owned();
    let read = |query| ClientRequest::Read { query, watch: true };
    match draw.below(10) {
        0..=3 => (read(Query::Exists(path.clone())), Request::Exists { path, watch: true }),
        4 | 5 => (read(Query::Data(path.clone())), Request::GetData { path, watch: true }),
        6..=8 => (
            read(Query::Children(path.clone())),
            Request::GetChildren { path, watch: true, with_stat: false },
        ),
        _ => {
            let below = draw.below(2) == 1;
            let interest = if below { Interest::Below } else { Interest::Lasting };
            (ClientRequest::Arm { path: path.clone(), interest }, Request::AddWatch { path, below })
        }
    }
}

/// The number of steps. About one in 300 is followed by a reconnection.
const STEPS: usize = 20_000;

#[test]
fn watch_events_match_zookeepers() {
    let Some(server) = Server::start() else { return };
    let seed = std::env::var("QUORATE_SEED").ok().and_then(|text| text.parse().ok()).unwrap_or(1);
    println!("seed {seed} (QUORATE_SEED)");
    let (mut draw, mut fixture) = (Draw::new(seed), Fixture::new());
    let mut theirs = [0, 1].map(|_| Client::connect(&server, None, LONG_MS));
    let mut events = 0;
    for step in 0..STEPS {
        let path = PATHS[draw.below(PATHS.len())];
        let (client, (our_request, request)) =
            if draw.below(3) == 0 { (0, watch(&mut draw, path)) } else { (1, write(&mut draw, path)) };
        // In ZooKeeper 3.8 a persistent watch and any other watch on the same node replace each other
        // (ZOOKEEPER-4466).
        let lasts = matches!(request, Request::AddWatch { .. });
        if client == 0 && fixture.watches(path, lasts) {
            continue;
        }
        assert_eq!(
            fixture.ask(client, our_request),
            theirs[client].ask_noting(&request),
            "step {step}: {request:?}"
        );
        // Send one more request. All pending watch events arrive before its reply.
        let marker = || Query::Exists("/".to_owned());
        let ours = fixture.ask(0, ClientRequest::Read { query: marker(), watch: false });
        let real = theirs[0].ask_noting(&Request::Exists { path: "/".to_owned(), watch: false });
        assert_eq!(ours, real, "after step {step}: {request:?}");
        events += ours.0.len();
        if draw.below(300) == 0 {
            events += reconnect(&server, &mut draw, &mut fixture, &mut theirs);
        }
    }
    println!("{STEPS} steps, {events} events");
    assert!(events > STEPS / 20, "only {events} events");
}

/// Client 0 disconnects, misses some changes, and reconnects with its watches. Returns the number of events
/// that it gets.
fn reconnect(server: &Server, draw: &mut Draw, fixture: &mut Fixture, theirs: &mut [Client; 2]) -> usize {
    let mut own = fixture.reconnect(0);
    if draw.below(2) == 0 {
        own.retain(|(_, interest)| !interest.is_lasting());
    }
    let of = |wanted: Interest| -> Vec<String> {
        own.iter().filter(|(_, interest)| *interest == wanted).map(|(path, _)| path.clone()).collect()
    };
    let (session, password, seen) = (theirs[0].session, theirs[0].password.clone(), theirs[0].seen);
    let ours_seen = fixture.seen[0];
    theirs[0] = Client::connect(server, Some((session, password)), LONG_MS);
    let (one, two) = (fixture.sessions[0], theirs[0].session);
    assert_eq!(two, session, "ZooKeeper should resume the session that corresponds to {one:?}");
    for _ in 0..draw.below(6) {
        let path = PATHS[draw.below(PATHS.len())];
        let (our_request, request) = write(draw, path);
        assert_eq!(fixture.ask(1, our_request), theirs[1].ask_noting(&request), "{request:?}");
    }
    fixture.handshake(0, Some(one));
    // ZooKeeper restores a persistent watch without sending events for missed changes.
    let (lasting, once): (Vec<_>, Vec<_>) =
        own.iter().cloned().partition(|(_, interest)| interest.is_lasting());
    for (path, interest) in lasting {
        fixture.ask(0, ClientRequest::Arm { path, interest });
    }
    let (mut ours, _) = fixture.ask(0, ClientRequest::Rearm { seen: ours_seen, watches: once });
    let watches = Watches {
        seen,
        data: of(Interest::Data),
        exist: of(Interest::Birth),
        children: of(Interest::Children),
        lasting: of(Interest::Lasting),
        below: of(Interest::Below),
    };
    let (mut real, error) = theirs[0].ask_noting(&Request::SetWatches(watches));
    // ZooKeeper orders these events by watch list, and our front end by path.
    ours.sort();
    real.sort();
    assert_eq!((&ours, 0), (&real, error), "{own:?}");
    ours.len()
}
