//! The duties of a program whose lock client is suspended: `cargo run --example suspended`.
//!
//! A client that has lost its connection may still hold the lock, or may have lost it a moment ago. Nobody can tell it before it
//! is connected again. So it stops what needs the lock, or goes on only where every write is checked against the fencing token.

use quorate_core::{
    lock::{
        Command, Entry, Service,
        client::{Client, Config, Lock, Notice, Request},
        frontend::{self, Disk, Frontend, FrontendMessage, FrontendRequest},
    },
    paxos::{
        TimerKind,
        forwarder::{Forwarder, ForwarderMessage, Timer},
        server,
    },
};
use quorate_machine::{Agreed, Connection, Driver, NodeId, Output, RequestId};

type Log = Forwarder<Service>;
type Server = Frontend<Log>;
type User = Client<<Log as quorate_machine::Machine>::Message>;

const SERVER: NodeId = NodeId(0);
const CLIENT: NodeId = NodeId(1);

/// One server and one client, with nothing but memory between them.
struct Town {
    server: Driver<Server>,
    client: Driver<User>,
    from_server: Vec<Output<Server>>,
    from_client: Vec<Output<User>>,
}

impl Town {
    fn new() -> Town {
        let (mut from_server, mut from_client) = (Vec::new(), Vec::new());
        let config = frontend::Config {
            log: server::Config::new(1),
            queue: 100,
            greetings: 1_000,
            timeouts_ms: (4_000, 40_000),
        };
        let server = Driver::start(&config, SERVER, &Disk::default(), &mut from_server);
        let lock = Lock::exclusive("printer");
        let config = Config { servers: vec![SERVER], timeout_ms: 10_000, password: [7; 16], lock };
        let client = Driver::start(&config, CLIENT, &(), &mut from_client);
        Town { server, client, from_server, from_client }
    }

    /// Delivers everything, and does what the client's user would do.
    fn run(&mut self) {
        while !(self.from_server.is_empty() && self.from_client.is_empty()) {
            for output in std::mem::take(&mut self.from_server) {
                if let Output::Send { message, .. } = output {
                    self.client.message(SERVER, message, &mut self.from_client);
                }
            }
            for output in std::mem::take(&mut self.from_client) {
                match output {
                    Output::Send { message, .. } => {
                        self.server.message(CLIENT, message, &mut self.from_server);
                    }
                    Output::Publish(told) => println!("{}", advice(told)),
                    _ => {}
                }
            }
            // The disk of this server is its memory.
            self.server.persisted(self.server.unsynced(), &mut self.from_server);
        }
    }
}

fn advice(told: Notice) -> String {
    match told {
        Notice::Connected => "connected: what it had, it has".to_owned(),
        Notice::Holds(token) => format!("holds the lock: work, and send token {} with every write", token.0),
        Notice::Suspended => "suspended: stop, or go on only where the token is checked".to_owned(),
        Notice::Lost => {
            "lost: the lock is somebody else's, so undo or hand over what is half done".to_owned()
        }
        Notice::Free => "gave the lock back".to_owned(),
        Notice::Failed => "the lock cannot be had".to_owned(),
    }
}

fn main() {
    let mut town = Town::new();
    town.server.timer(Timer::Log(TimerKind::Election), &mut town.from_server);
    town.client.request(RequestId(0), Request::Acquire, &mut town.from_client);
    town.run();

    println!("\nThe connection breaks.");
    let first = Connection { client: CLIENT, number: 0 };
    town.server.message(
        CLIENT,
        FrontendMessage::<ForwarderMessage<_, _>>::Closed(first),
        &mut town.from_server,
    );
    town.client.message(SERVER, FrontendMessage::Closed(first), &mut town.from_client);
    town.run();

    println!("\nThe client is silent for so long that the leader ends its session.");
    let tree = &town.server.machine().log().state().tree;
    let (session, open) = tree.sessions().next().expect("the client has a session");
    let expire = Command::Expire { session, reign: tree.reign(), touches: open.touches, at_ms: 0 };
    let order = FrontendRequest::Propose(Entry::Tree(expire));
    town.server.request(RequestId(1), order, &mut town.from_server);
    town.run();
}

#[test]
fn the_example_runs() {
    main();
}
