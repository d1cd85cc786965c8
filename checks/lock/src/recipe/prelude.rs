//! Prepares the servers and clients with which a scope begins.

use super::mapping::Locks;
use quorate_checks_node::client::locker::{LockAction, Locker, Plan};
use quorate_checks_node::client::planted::Defect;
use quorate_checks_node::client::tree_action::{Target, TreeAction};
use quorate_checks_node::client::{Action, Client};
use quorate_checks_node::history::History;
use quorate_checks_node::scopes::{LEADER, with_roles};
use quorate_checks_node::server::Server;
use quorate_checks_node::start::{self, Bounds};
use quorate_core::lock::{Lifetime, Zxid};
use quorate_core::node::{Config, Message, Request, Timer};
use quorate_machine::{NodeId, cluster::Cluster};

/// The timeout of a session that expires, in ticks.
const SHORT: u32 = 4;

/// The timeout of all other sessions.
const LONG: u32 = 100;

/// The actions with which a client creates the lock's folder.
pub const SET_UP: &[Action] =
    &[Action::Connect(LEADER), Action::Tree(TreeAction::Create(Target::Lock, Lifetime::Persistent))];

/// The request of a lock client that is in flight when the scope begins. Its number counts the requests before it.
#[derive(Clone, Copy)]
pub(super) enum InFlight {
    Handshake = 0,
    Create = 1,
    List = 2,
}

pub(super) struct Prelude {
    cluster: Cluster<Server>,
    clients: Vec<Client>,
    /// The session timeout of the next client.
    timeout_ms: u32,
    /// The server that gets no messages.
    deaf: Option<NodeId>,
    /// The defect of every further lock client.
    defect: Option<Defect>,
}

impl Prelude {
    pub(super) fn new(mut nodes: Vec<Config>) -> Prelude {
        for config in &mut nodes {
            config.max_session_ms = LONG;
            config.log.heartbeats = true;
        }
        Prelude {
            cluster: start::elected(nodes),
            clients: Vec::new(),
            timeout_ms: LONG,
            deaf: None,
            defect: None,
        }
    }

    /// Like [`Prelude::new`], with the lock's folder. The client that creates it is no part of the scope.
    pub(super) fn with_folder(nodes: Vec<Config>) -> Prelude {
        let mut prelude = Prelude::new(nodes);
        let outsider = NodeId(100);
        prelude.complete(outsider, &mut Client::new(outsider, LONG), SET_UP);
        prelude
    }

    /// The zxid of the last entry.
    pub(super) fn zxid(&self) -> Zxid {
        self.cluster.machine(LEADER.0).node().zxid()
    }

    /// Gives the next client the short timeout.
    pub(super) fn short_lived(self) -> Prelude {
        Prelude { timeout_ms: SHORT, ..self }
    }

    /// Makes the server miss the rest of the preparation.
    pub(super) fn without(self, server: NodeId) -> Prelude {
        Prelude { deaf: Some(server), ..self }
    }

    /// Plants the defect in the lock clients that are added from now on.
    pub(super) fn planted(self, defect: Defect) -> Prelude {
        Prelude { defect: Some(defect), ..self }
    }

    /// Lets time pass, so that the leader's next tick expires the short-lived session.
    pub(super) fn before_expiry(mut self) -> Prelude {
        for _ in 0..SHORT {
            self.cluster.timer(LEADER.0, Timer::Tick);
            self.cluster.deliver_all();
        }
        self
    }

    /// Sets the time of day on every server.
    pub(super) fn at_time(mut self, now_ms: u64) -> Prelude {
        for server in self.cluster.nodes() {
            self.cluster.ask(server, Request::Clock(now_ms));
        }
        self
    }

    /// Adds a client with the actions that it completes now, and those within the scope.
    pub(super) fn client(mut self, before: &[Action], within: &[Action]) -> Prelude {
        let id = self.next_id();
        let mut client = Client::new(id, std::mem::replace(&mut self.timeout_ms, LONG));
        self.complete(id, &mut client, before);

        client.script = within.to_vec();
        self.clients.push(client);
        self
    }

    /// Adds an application that has asked for the lock, and tries these servers in turn.
    pub(super) fn locker(mut self, servers: &[NodeId], plan: Plan, in_flight: InFlight) -> Prelude {
        let id = self.next_id();
        let mut locker =
            Locker::new(id, servers.to_vec(), std::mem::replace(&mut self.timeout_ms, LONG), plan);
        if let Some(defect) = self.defect {
            locker.plant(defect);
        }
        locker.act(LockAction::Acquire);

        for _ in 0..in_flight as u8 {
            for (server, message) in std::mem::take(&mut locker.outbox) {
                for reply in self.exchange(id, server, message) {
                    locker.receive(server, reply);
                }
            }
        }

        // The client has drawn no conclusion yet, so the history needs none of these.
        locker.events.clear();
        self.clients.push(Client::locking(id, locker));
        self
    }

    /// A scope in which every message arrives, in the order of its link.
    pub(super) fn scope(self, name: &'static str) -> Bounds {
        self.unordered_scope(name).fifo(0)
    }

    /// A scope in which every message between servers arrives, in any order.
    pub(super) fn unordered_scope(self, name: &'static str) -> Bounds {
        let has_lockers = self.clients.iter().any(|client| client.locker.is_some());
        let mut scope = with_roles(start::scope_from(name, &self.cluster, self.clients)).lossy(0, 0);

        scope.config.server.wiring.reaches_clients = has_lockers;
        scope.past = || History::default().observing(Locks::default());
        scope
    }

    fn next_id(&self) -> NodeId {
        NodeId(self.cluster.nodes().end + self.clients.len() as u16)
    }

    fn complete(&mut self, id: NodeId, client: &mut Client, actions: &[Action]) {
        for action in actions {
            let Some((server, message)) = client.act(*action) else { continue };
            for reply in self.exchange(id, server, message) {
                client.receive(&reply);
            }
        }
    }

    /// Delivers a client's message and all that it causes. Returns the messages for that client.
    fn exchange(&mut self, client: NodeId, server: NodeId, message: Message) -> Vec<Message> {
        let earlier = self.cluster.sent.len();
        self.cluster.deliver((client, server, message));
        self.cluster.deliver_where(|(_, to, _)| Some(*to) != self.deaf);
        self.cluster.lose_all();

        let replies = self.cluster.sent[earlier..].iter().filter(|(_, to, _)| *to == client);
        replies.map(|(_, _, reply)| reply.clone()).collect()
    }
}
