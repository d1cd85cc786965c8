//! What a program must do when its lock client loses its connection: `cargo run --example suspended`.
//!
//! A disconnected client may still hold the lock, or may have just lost it. It cannot know until it
//! reconnects. So the program stops work that needs the lock, or continues only where every write is checked
//! against the fencing token.
//!
//! **The server in this example is deprecated code**: the superseded `frontend`, which `quorated` does not run.
//! A new program takes its locks from `quorated` with `quorate-runtime`, as `docs/libraries/locks.md` shows.

#![allow(deprecated, reason = "this example runs on superseded modules")]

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

/// One server and one client, connected in memory.
struct Demo {
    server: Driver<Server>,
    client: Driver<User>,
    from_server: Vec<Output<Server>>,
    from_client: Vec<Output<User>>,
}

impl Demo {
    /// Starts a cluster of one server, and a client for the lock `printer`.
    fn new() -> Demo {
        let mut from_server = Vec::new();
        let mut from_client = Vec::new();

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

        Demo { server, client, from_server, from_client }
    }

    /// Delivers all messages, and prints what the application should do for each notice.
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
                    Output::Publish(notice) => println!("{}", advice(notice)),
                    _ => {}
                }
            }

            // There is no disk, so every write is durable at once.
            self.server.persisted(self.server.unsynced(), &mut self.from_server);
        }
    }
}

/// What the application should do after this notice.
fn advice(notice: Notice) -> String {
    match notice {
        Notice::Connected => "connected: the session is alive".to_owned(),
        Notice::Holds(token) => format!("holds the lock: work, and send token {} with every write", token.0),
        Notice::Suspended => "suspended: stop, or continue only where the token is checked".to_owned(),
        Notice::Lost => {
            "lost: another client may hold the lock, so undo or hand over unfinished work".to_owned()
        }
        Notice::Free => "released the lock".to_owned(),
        Notice::Failed => "the lock cannot be acquired".to_owned(),
    }
}

fn main() {
    let mut demo = Demo::new();
    // Fire the election timer, so that the only server becomes leader.
    demo.server.timer(Timer::Log(TimerKind::Election), &mut demo.from_server);
    demo.client.request(RequestId(0), Request::Acquire, &mut demo.from_client);
    demo.run();

    println!("\nThe connection breaks.");
    let first = Connection { client: CLIENT, number: 0 };
    demo.server.message(
        CLIENT,
        FrontendMessage::<ForwarderMessage<_, _>>::Closed(first),
        &mut demo.from_server,
    );
    demo.client.message(SERVER, FrontendMessage::Closed(first), &mut demo.from_client);
    demo.run();

    println!("\nThe client is silent for so long that the leader ends its session.");
    let tree = &demo.server.machine().log().state().tree;
    let (session, open) = tree.sessions().next().expect("expected the client to have a session");
    // An expiry names the leader's term (`reign`), and the number of entries that the session has sent (`touches`).
    let expire = Command::Expire { session, reign: tree.reign(), touches: open.touches, at_ms: 0 };
    let request = FrontendRequest::Propose(Entry::Tree(expire));
    demo.server.request(RequestId(1), request, &mut demo.from_server);
    demo.run();
}
