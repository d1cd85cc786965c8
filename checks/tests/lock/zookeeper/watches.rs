//! The same watches, changes and reconnections, in a door and in the real ZooKeeper: the same events, in the same order.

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
        Body, Call, ClientRequest, Config, ConnectRequest, ConnectResponse, Disk, Event as News, Frontend,
        FrontendMessage,
    },
    watches::Interest,
};
use quorate_machine::{Connection, Driver, NodeId, Output};
use quorate_wire::zookeeper::{Creation, Event, Request, Watches};

type Ours = Frontend<Sequencer<Service>>;

/// A door with two clients: 0 watches, and 1 writes.
struct House {
    server: Driver<Ours>,
    connections: [Connection; 2],
    sessions: [SessionId; 2],
    /// The newest state that each has seen.
    seen: [Zxid; 2],
    /// The events that each has not looked at.
    events: [Vec<Event>; 2],
}

impl House {
    fn new() -> House {
        let config =
            Config { log: sequencer::Config::new(1), queue: 10, greetings: 1_000, timeouts_ms: (1, 1) };
        let server = Driver::start(&config, NodeId(0), &Disk::default(), &mut Vec::new());
        let connections = [1, 2].map(|client| Connection { client: NodeId(client), number: 0 });
        let sessions = [SessionId(0); 2];
        let mut house =
            House { server, connections, sessions, seen: [Zxid(0); 2], events: Default::default() };
        house.settle(0, &mut Vec::new());
        (0..2).for_each(|client| house.greet(client, None));
        house
    }

    /// Everything is on disk at once. Returns the last thing that `client` is told.
    fn settle(
        &mut self,
        client: usize,
        out: &mut Vec<Output<Ours>>,
    ) -> Option<FrontendMessage<sequencer::MessageOf<Service>>> {
        let mut last = None;
        loop {
            for output in out.drain(..) {
                match output {
                    Output::Send { to, message: FrontendMessage::Event(_, News::Changed(change)) } => {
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

    fn greet(&mut self, client: usize, session: Option<SessionId>) {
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

    /// The events that come before the answer, and the error of the answer.
    fn ask(&mut self, client: usize, wish: ClientRequest) -> (Vec<Event>, i32) {
        let (on, mut out) = (self.connections[client], Vec::new());
        self.server.message(on.client, FrontendMessage::Call(on, Call { xid: 0, wish }), &mut out);
        let Some(FrontendMessage::Reply(_, reply)) = self.settle(client, &mut out) else {
            panic!("there is an answer")
        };
        self.seen[client] = reply.zxid;
        let error = match reply.body {
            Body::Answer(Answer::Refused(error))
            | Body::Said(ServiceOutput::Tree(TreeOutput::Refused(error))) => error.code(),
            _ => 0,
        };
        (std::mem::take(&mut self.events[client]), error)
    }

    /// Does the first client watch the path: in any way, or with a watch that lasts?
    fn watches(&self, path: &str, in_any_way: bool) -> bool {
        let mut own = self.server.machine().watches().of(self.connections[0]);
        own.any(|(watched, interest)| watched == path && (in_any_way || interest.is_lasting()))
    }

    fn come_back(&mut self, client: usize) -> Vec<(String, Interest)> {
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

/// A change, for the door and for ZooKeeper.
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

/// A read that arms a watch, or a watch that stays.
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

/// Steps, and in every few hundred of them a reconnection.
const STEPS: usize = 20_000;

#[test]
fn every_watch_tells_the_same() {
    let Some(server) = Server::start() else { return };
    let seed = std::env::var("QUORATE_SEED").ok().and_then(|text| text.parse().ok()).unwrap_or(1);
    println!("seed {seed} (QUORATE_SEED)");
    let (mut draw, mut house) = (Draw::new(seed), House::new());
    let mut theirs = [0, 1].map(|_| Client::connect(&server, None, LONG_MS));
    let mut told = 0;
    for step in 0..STEPS {
        let path = PATHS[draw.below(PATHS.len())];
        let (client, (wish, request)) =
            if draw.below(3) == 0 { (0, watch(&mut draw, path)) } else { (1, write(&mut draw, path)) };
        // In ZooKeeper 3.8 a watch that lasts and any other one replace each other on one node (ZOOKEEPER-4466).
        let lasts = matches!(request, Request::AddWatch { .. });
        if client == 0 && house.watches(path, lasts) {
            continue;
        }
        assert_eq!(house.ask(client, wish), theirs[client].ask_noting(&request), "step {step}: {request:?}");
        // Whatever is asked next shows all that was told before.
        let marker = || Query::Exists("/".to_owned());
        let ours = house.ask(0, ClientRequest::Read { query: marker(), watch: false });
        let real = theirs[0].ask_noting(&Request::Exists { path: "/".to_owned(), watch: false });
        assert_eq!(ours, real, "after step {step}: {request:?}");
        told += ours.0.len();
        if draw.below(300) == 0 {
            told += come_back(&server, &mut draw, &mut house, &mut theirs);
        }
    }
    println!("{STEPS} steps, {told} events");
    assert!(told > STEPS / 20, "only {told} events");
}

/// The first client loses its connection, misses some changes, and comes back with its watches.
fn come_back(server: &Server, draw: &mut Draw, house: &mut House, theirs: &mut [Client; 2]) -> usize {
    let mut own = house.come_back(0);
    if draw.below(2) == 0 {
        own.retain(|(_, interest)| !interest.is_lasting());
    }
    let of = |wanted: Interest| -> Vec<String> {
        own.iter().filter(|(_, interest)| *interest == wanted).map(|(path, _)| path.clone()).collect()
    };
    let (session, password, seen) = (theirs[0].session, theirs[0].password.clone(), theirs[0].seen);
    let ours_seen = house.seen[0];
    theirs[0] = Client::connect(server, Some((session, password)), LONG_MS);
    let (one, two) = (house.sessions[0], theirs[0].session);
    assert_eq!(two, session, "the session of {one:?} lives");
    for _ in 0..draw.below(6) {
        let path = PATHS[draw.below(PATHS.len())];
        let (wish, request) = write(draw, path);
        assert_eq!(house.ask(1, wish), theirs[1].ask_noting(&request), "{request:?}");
    }
    house.greet(0, Some(one));
    // ZooKeeper arms a lasting watch again without a word.
    let (lasting, once): (Vec<_>, Vec<_>) =
        own.iter().cloned().partition(|(_, interest)| interest.is_lasting());
    for (path, interest) in lasting {
        house.ask(0, ClientRequest::Arm { path, interest });
    }
    let (mut ours, _) = house.ask(0, ClientRequest::Rearm { seen: ours_seen, watches: once });
    let watches = Watches {
        seen,
        data: of(Interest::Data),
        exist: of(Interest::Birth),
        children: of(Interest::Children),
        lasting: of(Interest::Lasting),
        below: of(Interest::Below),
    };
    let (mut real, error) = theirs[0].ask_noting(&Request::SetWatches(watches));
    // The order is that of the lists there, and that of the paths here.
    ours.sort();
    real.sort();
    assert_eq!((&ours, 0), (&real, error), "{own:?}");
    ours.len()
}
