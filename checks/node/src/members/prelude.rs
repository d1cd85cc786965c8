//! Prepares a scope in a scripted cluster.

use crate::client::{Action, Client};
use crate::operator::Change;
use crate::refine::members::history;
use crate::scopes::{LEADER, with_quiet_audit, with_roles};
use crate::server::{Server, connected};
use crate::start::{self, Bounds};
use quorate_core::node::{Config, Timer, inspect};
use quorate_core::paxos::{self, TimerKind};
use quorate_machine::NodeId;
use quorate_machine::cluster::{Cluster, Envelope};

/// The servers and clients before a scope begins.
pub(crate) struct Prelude {
    cluster: Cluster<Server>,
    clients: Vec<Client>,
    /// The server that gets no messages meanwhile.
    deaf: Option<NodeId>,
}

impl Prelude {
    pub(crate) fn new(mut nodes: Vec<Config>, deaf: Option<NodeId>) -> Prelude {
        for config in &mut nodes {
            config.log.heartbeats = true;
        }

        Prelude { cluster: start::elected(nodes), clients: Vec::new(), deaf }
    }

    /// Adds a client with the actions that it completes now, and those within the scope.
    pub(crate) fn client(self, before: &[Action], within: &[Action]) -> Prelude {
        self.session(0, before, within)
    }

    /// Like [`Prelude::client`], for a client that asks for this timeout.
    pub(crate) fn session(mut self, timeout_ms: u32, before: &[Action], within: &[Action]) -> Prelude {
        let id = NodeId(self.cluster.nodes().end + self.clients.len() as u16);
        let mut client = Client::new(id, timeout_ms);
        for (server, message) in before.iter().filter_map(|action| client.act(*action)) {
            self.cluster.deliver((id, server, message));
            self.cluster.deliver_where(|(_, to, _)| Some(*to) != self.deaf);
            self.cluster.lose_all();
        }
        if let Some(deaf) = self.deaf {
            self.reconnect(deaf);
            self.cluster.lose_all();
        }

        client.script = within.to_vec();
        self.clients.push(client);
        self
    }

    /// Adds a client that has the newest session, and no connection.
    pub(crate) fn resuming(self, timeout_ms: u32, within: &[Action]) -> Prelude {
        let tree = self.cluster.machine(LEADER.0).node().state().tree();
        let session = tree.sessions().map(|(id, _)| id).max();

        let mut prelude = self.session(timeout_ms, &[], within);
        prelude.clients.last_mut().expect("it was just added").session = session;
        prelude
    }

    /// The message for one more action of the newest client.
    pub(crate) fn message_for(&mut self, action: Action) -> Envelope<Server> {
        let client = self.clients.last_mut().expect("there is a client");
        let (server, message) = client.act(action).expect("the client is connected");
        (message.connection().expect("it is a client's message").client, server, message)
    }

    /// The newest client completes one more action.
    pub(crate) fn perform(&mut self, action: Action) {
        let message = self.message_for(action);
        self.cluster.deliver(message);
        self.cluster.deliver_all();
    }

    /// The newest client writes. `voter` votes for the entry, but does not learn that it is chosen.
    pub(crate) fn write_unannounced(&mut self, voter: NodeId) {
        let write = self.message_for(Action::Write);
        self.cluster.deliver(write);
        self.cluster.deliver_where(|(_, to, message)| {
            *to != voter || matches!(message.paxos(), Some((_, paxos::Message::Accept { .. })))
        });
        self.cluster.lose_all();
    }

    /// The newest client writes. The leader proposes the entry, but no other voter learns of it.
    pub(crate) fn write_unaccepted(&mut self) {
        let write = self.message_for(Action::Write);
        self.cluster.deliver(write);
        self.cluster.deliver_where(|(_, _, message)| message.paxos().is_none());
        self.cluster.lose_all();
    }

    pub(crate) fn ticking(mut self, server: NodeId, times: u32) -> Prelude {
        for _ in 0..times {
            self.cluster.timer(server.0, Timer::Tick);
            self.cluster.deliver_all();
        }
        self
    }

    /// These servers tick in turn, so that their clocks do not drift.
    pub(crate) fn ticking_together(mut self, servers: &[NodeId], times: u32) -> Prelude {
        for _ in 0..times {
            for server in servers {
                self = self.ticking(*server, 1);
            }
        }
        self
    }

    /// A follower restarts, and catches up.
    pub(crate) fn restarting(mut self, server: NodeId) -> Prelude {
        self.cluster.crash(server.0, 0);
        self.cluster.restart(server.0);
        self.reconnect(server);
        self.cluster.deliver_where(|(_, _, message)| inspect::nonce_of(message).is_some());

        self.cluster.timer(LEADER.0, Timer::Log(TimerKind::Heartbeat));
        self.cluster.deliver_all();
        self
    }

    /// The other servers connect to this one again, after it has restarted or missed messages.
    fn reconnect(&mut self, server: NodeId) {
        for peer in self.cluster.nodes().filter(|peer| *peer != server.0) {
            if self.cluster.config.nodes[usize::from(peer)].audit_nonce.is_some() {
                self.cluster.ask(peer, connected(server));
            }
        }
    }

    /// Delivers the messages that `cause` leads to, except those to `receiver`, which it returns.
    pub(crate) fn delay(
        &mut self,
        receiver: NodeId,
        cause: impl FnOnce(&mut Cluster<Server>),
    ) -> Vec<Envelope<Server>> {
        cause(&mut self.cluster);
        self.cluster.deliver_where(|(_, to, _)| *to != receiver);
        self.cluster.network.drain(..).collect()
    }

    pub(crate) fn in_flight(mut self, messages: Vec<Envelope<Server>>) -> Prelude {
        self.cluster.network.extend(messages);
        self
    }

    pub(crate) fn requesting(self, server: NodeId, change: Change) -> Prelude {
        self.client(&[], &[Action::Change(server, change)])
    }

    /// The leader has polled the members, and its stop entry is in flight.
    pub(crate) fn stopping(self, change: Change) -> Prelude {
        self.stopping_at(LEADER, change)
    }

    /// Like [`Prelude::stopping`], but this server has polled the members and forwarded the stop entry.
    pub(crate) fn stopping_at(mut self, server: NodeId, change: Change) -> Prelude {
        let id = NodeId(100);
        let (_, message) =
            Client::new(id, 0).act(Action::Change(server, change)).expect("it needs no session");
        self.cluster.deliver((id, server, message));
        self.cluster.deliver_where(|(_, _, message)| message.paxos().is_none());
        self
    }

    /// Every message arrives at most once, in any order.
    pub(crate) fn scope(self, name: &'static str) -> Bounds {
        let mut scope = with_roles(start::scope_from(name, &self.cluster, self.clients)).lossy(0, 0);
        scope.past = history;
        scope.config.server.wiring.has_heartbeats = false;
        with_quiet_audit(scope)
    }
}
