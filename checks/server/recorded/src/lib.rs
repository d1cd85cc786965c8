//! Maps the events of `quorated --trace-events` to the actions of the models `paxos::log` and `lock::tree`.
//!
//! The models decide what is allowed, and their claims are evaluated at each step. They are written for small states, so a
//! step sees only the part of the state that it concerns: one slot of the log, or the nodes around a write.
//!
//! | file | contents |
//! |---|---|
//! | `event.rs` | the events |
//! | `instance.rs` | the model of the log, for one configuration |
//! | `log.rs` | the servers' disks and messages, across restarts and configurations |
//! | `tree.rs`, `versions.rs` | the model of the tree, and its past states |
//! | `clients.rs` | requests and replies |
//!
//! To test this crate, run `cargo test --workspace --test server chaos::` in the repository. It validates runs with
//! kills, pauses, partitions and membership changes. The deep CI step `shell-defects` shows that validation detects three
//! planted defects: a vote that is sent before its sync, a recovery that ignores the end of the log, and a stale cached
//! list of a znode's children.
//!
//! # Events
//!
//! | event | recorded when | what must hold |
//! |---|---|---|
//! | `Start` | the server has read its data directory | the server has every synced promise, and every synced vote that it still needs |
//! | `Sync` | records have become durable | the model allows these promises and votes |
//! | `Send` | a message is queued for a peer | the model allows the proposal, or the promise or vote is already synced |
//! | `Receive` | a peer's message arrives | that peer has sent exactly this message |
//! | `Execute` | an entry has been executed | the entry is chosen, and the model and all servers compute the same result |
//! | `Install` | a peer's snapshot replaces the state | the snapshot covers only chosen slots |
//! | `Connect`, `Request`, `Reply` | a ZooKeeper client connects, sends a request, or gets a reply | replies are in order, and match the model at their zxid |
//! | `Notify` | any other message goes to a client | nothing |

mod clients;
mod event;
mod instance;
mod log;
mod tree;
mod versions;

use clients::Clients;
use event::Event;
use log::{ReplicatedLog, Server};
use quorate::spec::Kind;
use quorate::validate::{EventMapping, Objection, Taken, Validator};
use std::collections::BTreeMap;
use std::fmt::Debug;
use tree::LockService;

/// Validates the files of all servers of a cluster, which were recorded from its first start.
pub fn validator() -> Validator {
    Validator::mapped::<Quorated>()
}

#[derive(Default)]
struct Quorated {
    log: ReplicatedLog,
    tree: LockService,
    /// The running server of each file, and its clients.
    servers: BTreeMap<usize, Server>,
    clients: BTreeMap<usize, Clients>,
}

impl EventMapping for Quorated {
    type Event = Event;

    fn kinds(&self) -> Vec<Kind> {
        let of_log = ["Submit", "Prepare", "Promise", "Propose", "Accept", "Learn"];
        let of_tree = ["Open", "Close", "Write", "Reap", "Lead", "Expire"];
        of_log.into_iter().chain(of_tree).map(Kind).collect()
    }

    fn observe(&mut self, process: usize, event: Event, taken: &mut Taken) -> Result<(), Objection> {
        if let Event::Start(start) = &event {
            self.tree.begin(&start.initial_paths)?;
            let server = self.log.start(self.servers.get(&process), start, taken)?;
            self.servers.insert(process, server);
            self.clients.remove(&process);
        }

        let Some(server) = self.servers.get_mut(&process) else {
            return Err(Objection::Invalid("expected the file to begin with the event `Start`".to_owned()));
        };
        let clients = self.clients.entry(process).or_default();

        match event {
            Event::Sync { records } => self.log.sync(server, &records, taken)?,
            Event::Send(message) => self.log.send(server, &message, taken)?,
            Event::Install { upto } => self.log.install(server, upto)?,
            Event::Execute { slot, value, voters, tree } => {
                self.log.execute(server, slot, &value, voters, taken)?;
                self.tree.execute(slot, tree, taken)?;
            }
            Event::Connect { connection, session } => clients.connect(connection, session),
            Event::Request(request) => clients.request(request),
            Event::Reply(reply) => clients.reply(&reply, server.executed, &mut self.tree)?,
            Event::Start(_) | Event::Receive | Event::Notify => {}
        }
        Ok(())
    }

    fn variables(&self) -> Vec<(&str, &dyn Debug)> {
        vec![("log", self.log.state()), ("servers", &self.servers), ("tree", self.tree.state())]
    }
}
