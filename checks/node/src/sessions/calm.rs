//! Bounded liveness of sessions: a copy of the world goes on without faults, and its clocks tick together.
//!
//! The messages in flight are lost. The cluster first *settles*: every member is ready, and waits for no command or vote. From then on
//! every session can reach a quorum.

use crate::client::{PING, REGISTER};
use crate::members::recovery::{ELECTION_TICKS, TICKS, copy, has_lost_majority, tick};
use crate::scopes::FOLLOWER;
use crate::server::{Notice, Server};
use crate::start::{Model, State};
use quorate_core::lock::{Password, SessionId, Zxid};
use quorate_core::node::{
    ClientRequest, Config, ConnectRequest, ConnectResponse, Message, Node, Operation, Read, Timer, inspect,
};
use quorate_core::paxos::{Ballot, TimerKind};
use quorate_machine::{Connection, NodeId, cluster::Cluster};

/// The ticks that an expiry may take beyond the timeout: one for the last heartbeat, and the leader's extra tick.
const SLACK_TICKS: u32 = 2;

/// Above the ids of a world's clients.
const CLIENT: NodeId = NodeId(200);

const PASSWORD: Password = [1; 16];

/// Above the xids of a world's clients.
const XID: i32 = 1 << 30;

/// How often a client tries a handshake that snapshots interrupt.
const MAX_HANDSHAKES: usize = 4;

/// A client that repeats one request.
struct User {
    server: NodeId,
    on: Connection,
    session: SessionId,
    request: ClientRequest,
    /// A third of its timeout, as with ZooKeeper's clients.
    period_ticks: u32,
}

struct Calm {
    cluster: Cluster<Server>,
    config: Config,
    now: u16,
    connections: u32,
}

/// No session that is in use ends. Unless its server installs a snapshot, it keeps its connection and gets its replies.
pub(super) fn used_sessions_live(model: &Model, world: &State) -> Result<(), String> {
    once_settled(model, world, Calm::ping_all, Calm::use_sessions)
}

/// Every silent session ends in time, with its ephemeral nodes and its connection.
pub(super) fn silent_sessions_end(model: &Model, world: &State) -> Result<(), String> {
    once_settled(model, world, |_| {}, Calm::await_expiries)
}

/// A silent client of the follower stays connected for nearly the longest timeout.
pub(super) fn silent_clients_stay(model: &Model, world: &State) -> Result<(), String> {
    once_settled(model, world, |_| {}, Calm::stay_silent)
}

/// The follower closes a connection with the longest timeout within the sync limit, once it is cut off.
pub(super) fn isolated_servers_release(model: &Model, world: &State) -> Result<(), String> {
    once_settled(model, world, |_| {}, Calm::isolate_follower)
}

/// The leader stays, although the election timer of each member fires in turn.
pub(super) fn leader_stays(model: &Model, world: &State) -> Result<(), String> {
    once_settled(model, world, |_| {}, Calm::time_out_in_turn)
}

/// Lets `judge` continue a copy of the cluster, once that has settled.
pub fn on_settled_cluster(
    model: &Model,
    world: &State,
    judge: fn(&mut Cluster<Server>) -> Result<(), String>,
) -> Result<(), String> {
    let mut verdict = Ok(());
    let keep_verdict = |calm: &mut Calm| {
        verdict = judge(&mut calm.cluster);
        Ok(())
    };
    once_settled(model, world, |_| {}, keep_verdict)?;
    verdict.map_err(|fault| format!("if faults stop here, {fault}"))
}

/// Calls `meanwhile` before each tick until the cluster has settled, and then `judge`.
fn once_settled(
    model: &Model,
    world: &State,
    meanwhile: fn(&mut Calm),
    mut judge: impl FnMut(&mut Calm) -> Result<(), String>,
) -> Result<(), String> {
    let config = model.config.server.nodes[0];
    let mut calm = Calm { cluster: copy(model, world), config, now: 0, connections: 0 };
    let mut last_fault = None;

    while calm.now < 2 * TICKS {
        let was_settled = calm.is_settled();
        let term = calm.term();
        meanwhile(&mut calm);
        calm.tick();

        if was_settled && calm.is_settled() {
            let verdict = judge(&mut calm);
            // A change of the membership that was in progress has restarted every timeout.
            if verdict.is_ok() || (calm.term() == term && !calm.completes_a_change()) {
                return verdict.map_err(|fault| format!("if faults stop here, {fault}"));
            }
            last_fault = verdict.err();
        }
    }

    if has_lost_majority(world, calm.nodes()) {
        return Ok(());
    }
    let fault = last_fault.as_deref().unwrap_or("a member is not ready, or waits for a command");
    Err(format!("after {} ticks without faults, {fault}", calm.now))
}

impl Calm {
    fn tick(&mut self) {
        tick(&mut self.cluster, self.now % ELECTION_TICKS);
        self.now += 1;
    }

    fn nodes(&self) -> impl Iterator<Item = &Node> {
        self.cluster.nodes().map(|server| self.cluster.machine(server).node())
    }

    /// The node that has executed most.
    fn newest(&self) -> &Node {
        self.nodes().max_by_key(|node| node.zxid()).expect("a world has a server")
    }

    fn members(&self) -> impl Iterator<Item = &Node> {
        let membership = self.newest().state().membership();
        self.nodes().filter(move |node| match membership {
            Some(membership) => membership.by_node(node.id()).is_some(),
            None => node.id().0 < self.config.log.replicas + self.config.log.observers,
        })
    }

    fn term(&self) -> Option<(u64, Ballot)> {
        self.nodes().filter_map(inspect::leadership).map(|leader| leader.term).max()
    }

    /// Whether a stop entry is executed within one resend. The leader drops it if expiries have filled the small queue of a
    /// scope, and its server's later writes then wait behind it.
    fn completes_a_change(&mut self) -> bool {
        let configuration = self.newest().progress().configuration;
        let has_pending = self.members().any(|node| node.pending() > 0);
        for _ in 0..self.config.retry_ticks {
            self.tick();
        }
        has_pending && self.newest().progress().configuration > configuration
    }

    fn is_settled(&self) -> bool {
        let newest = self.newest();
        let is_led = self
            .members()
            .any(|node| newest.state().leader() == Some(node.id()) && inspect::leadership(node).is_some());

        is_led
            && !self.members().any(has_open_proposals)
            && !self.members().any(inspect::is_pacing)
            && self
                .members()
                .all(|node| node.is_ready() && node.pending() == 0 && node.zxid() == newest.zxid())
    }

    fn send(&mut self, server: NodeId, on: Connection, xid: i32, request: ClientRequest) {
        self.cluster.deliver((on.client, server, Message::Call { on, xid, request }));
        self.cluster.deliver_all();
    }

    /// A user for each open connection. It reads, because that reply waits for all earlier ones.
    fn readers(&self) -> Vec<User> {
        let mut users = Vec::new();
        for node in self.members() {
            for (on, session) in node.sessions() {
                if let Some(open) = node.state().session(session) {
                    let period_ticks = open.timeout_ms / self.config.tick_ms / 3;
                    users.push(User { server: node.id(), on, session, request: read(), period_ticks });
                }
            }
        }
        users
    }

    fn ping_all(&mut self) {
        for user in self.readers() {
            self.send(user.server, user.on, PING, ClientRequest::Ping);
        }
    }

    /// Sends a handshake on a new connection. Returns the connection, and the answer if there is one.
    fn handshake(
        &mut self,
        server: NodeId,
        request: ConnectRequest,
    ) -> (Connection, Option<ConnectResponse>) {
        self.connections += 1;
        let on = Connection { client: CLIENT, number: self.connections };
        self.cluster.deliver((CLIENT, server, Message::Connect(on, request)));
        self.cluster.deliver_all();

        // A leader that has lost an observer's report sends it no entries until after the next heartbeat.
        if self.response(on).is_none() && self.cluster.machine(server.0).node().replica().is_observer() {
            for server in self.cluster.nodes() {
                self.cluster.timer(server, Timer::Log(TimerKind::Heartbeat));
            }
            self.cluster.deliver_all();
        }
        (on, self.response(on))
    }

    fn response(&self, on: Connection) -> Option<ConnectResponse> {
        self.cluster.sent.iter().rev().find_map(|(_, _, message)| match message {
            Message::Connected(to, response) if *to == on => Some(*response),
            _ => None,
        })
    }

    /// Opens or resumes a session, and checks the timeout that it gets.
    fn connect(&mut self, server: NodeId, session: Option<SessionId>, asked_ms: u32) -> Result<User, String> {
        let mut request = ConnectRequest::new(session, PASSWORD, asked_ms);
        request.seen = self.newest().zxid();
        let (on, Some(ConnectResponse::Open { session, timeout_ms, .. })) = self.handshake(server, request)
        else {
            return Err(format!("server {server} is ready, but does not accept a valid handshake"));
        };

        let expected_ms = asked_ms.clamp(self.config.min_session_ms, self.config.max_session_ms);
        let stored_ms = self.newest().state().session(session).map_or(0, |session| session.timeout_ms);
        if timeout_ms != expected_ms || stored_ms != expected_ms {
            return Err(format!(
                "expected a timeout of {expected_ms} ms, but the client is told {timeout_ms} ms, and its session has {stored_ms} ms"
            ));
        }
        Ok(User { server, on, session, request: read(), period_ticks: timeout_ms / self.config.tick_ms / 3 })
    }

    fn is_connected(&self, user: &User) -> bool {
        self.cluster.machine(user.server.0).node().sessions().any(|(on, _)| on == user.on)
    }

    /// Opens a session at one server, and moves it to another with a longer timeout. Handshakes that are not valid must fail.
    fn moved_session(&mut self, from: NodeId, to: NodeId) -> Result<User, String> {
        let old = self.connect(from, None, 0)?;

        let (_, response) =
            self.handshake(to, ConnectRequest::new(Some(old.session), Password::default(), 0));
        if response != Some(ConnectResponse::Expired) || !self.is_connected(&old) {
            return Err(format!(
                "a wrong password for session {} is not refused, or ends its connection",
                old.session.0
            ));
        }

        let mut ahead = ConnectRequest::new(None, PASSWORD, 0);
        ahead.seen = Zxid(u64::MAX);
        if let (_, Some(_)) = self.handshake(to, ahead) {
            return Err(format!("server {to} answers a client that has seen a later zxid than its own"));
        }

        let new = self.connect(to, Some(old.session), u32::MAX)?;
        if self.is_connected(&old) {
            return Err(format!(
                "session {} has moved, but server {from} keeps its old connection",
                old.session.0
            ));
        }

        // The end of the old connection must not affect the new one.
        self.cluster.deliver((CLIENT, from, Message::Closed(old.on)));
        Ok(new)
    }

    /// The open connections go on, and each member gets a moved session and a new client for each kind of request.
    fn use_sessions(&mut self) -> Result<(), String> {
        self.cluster.notices.clear();
        let mut users = self.readers();
        let servers: Vec<NodeId> = self.members().map(Node::id).collect();
        for &server in &servers {
            users.push(self.despite_snapshots(|calm| calm.moved_session(servers[0], server))?);

            let write = ClientRequest::Write(Operation::check(REGISTER.to_owned(), None));
            for (asked_ms, request) in
                [(0, read()), (0, ClientRequest::Ping), (u32::MAX, write), (u32::MAX, ClientRequest::Sync)]
            {
                let user = self.despite_snapshots(|calm| calm.connect(server, None, asked_ms))?;
                users.push(User { request, ..user });
            }
        }

        for elapsed in 0..=self.config.max_session_ms.div_ceil(self.config.tick_ms) + SLACK_TICKS {
            self.cluster.sent.clear();
            let is_due = |user: &User| elapsed.is_multiple_of(user.period_ticks);
            for user in users.iter().filter(|user| is_due(user)) {
                self.send(user.server, user.on, XID, user.request.clone());
            }

            self.tick();
            let notices = std::mem::take(&mut self.cluster.notices);
            for user in &mut users {
                if notices.contains(&(user.server.0, Notice::Installed)) {
                    self.despite_snapshots(|calm| calm.reconnect(user))?;
                } else if is_due(user) {
                    self.check_served(user)?;
                }
            }
        }
        Ok(())
    }

    /// Repeats handshakes that fail while a server installs a snapshot, as a client would. Their own entries can cause that
    /// snapshot, if the leader retains little of its log.
    fn despite_snapshots<T>(
        &mut self,
        mut attempt: impl FnMut(&mut Calm) -> Result<T, String>,
    ) -> Result<T, String> {
        for _ in 1..MAX_HANDSHAKES {
            let earlier = self.cluster.notices.len();
            let result = attempt(self);
            let has_installed =
                self.cluster.notices[earlier..].iter().any(|(_, notice)| *notice == Notice::Installed);
            if result.is_ok() || !has_installed {
                return result;
            }
        }
        attempt(self)
    }

    /// A server that installs a snapshot closes its connections. Their sessions must survive that.
    fn reconnect(&mut self, user: &mut User) -> Result<(), String> {
        let lost = format!(
            "session {} cannot be resumed after a snapshot at server {}",
            user.session.0, user.server
        );
        let Some(session) = self.newest().state().session(user.session) else { return Err(lost) };

        let request = ConnectRequest::new(Some(user.session), session.password, session.timeout_ms);
        let (on, Some(ConnectResponse::Open { .. })) = self.handshake(user.server, request) else {
            return Err(lost);
        };
        user.on = on;
        Ok(())
    }

    fn check_served(&self, user: &User) -> Result<(), String> {
        let User { server, on, session, request, .. } = user;
        let is_reply =
            |message: &Message| matches!(message, Message::Reply { on: to, xid: XID, .. } if to == on);

        let fault = if self.newest().state().session(*session).is_none() {
            "ends"
        } else if !self.is_connected(user) {
            "loses its connection"
        } else if !self.cluster.sent.iter().any(|(_, _, message)| is_reply(message)) {
            "gets no reply"
        } else {
            return Ok(());
        };

        let kind = match request {
            ClientRequest::Ping => "pings",
            ClientRequest::Sync => "syncs",
            ClientRequest::Write(_) => "writes",
            _ => "reads",
        };
        Err(format!(
            "session {} {fault}, although its client {kind} at server {server} three times in each timeout",
            session.0
        ))
    }

    fn time_out_in_turn(&mut self) -> Result<(), String> {
        let term = self.term();
        let members: Vec<NodeId> = self.members().map(Node::id).collect();

        for server in members {
            self.cluster.timer(server.0, Timer::Log(TimerKind::Election));
            self.cluster.deliver_all();
            self.tick();
            if self.term() != term {
                return Err(format!(
                    "one election timeout of server {server} ends the term of a healthy leader"
                ));
            }
        }
        Ok(())
    }

    fn stay_silent(&mut self) -> Result<(), String> {
        let user = self.connect(FOLLOWER, None, u32::MAX)?;
        let timeout_ticks = self.config.max_session_ms / self.config.tick_ms;

        for elapsed in 1..=timeout_ticks - SLACK_TICKS {
            self.tick();
            if !self.is_connected(&user) {
                return Err(format!(
                    "a silent client is disconnected after {elapsed} of its {timeout_ticks} ticks"
                ));
            }
        }
        Ok(())
    }

    fn isolate_follower(&mut self) -> Result<(), String> {
        let user = self.connect(FOLLOWER, None, u32::MAX)?;
        let limit_ticks = self.config.timing.sync_limit_ms / self.config.tick_ms;

        for _ in 0..limit_ticks {
            self.cluster.timer(FOLLOWER.0, Timer::Tick);
            self.cluster.lose_all();
        }

        if self.is_connected(&user) {
            return Err(format!(
                "server {FOLLOWER} keeps its client after {limit_ticks} ticks without a quorum"
            ));
        }
        Ok(())
    }

    fn await_expiries(&mut self) -> Result<(), String> {
        // A tick proposes at least as many expiries as the leader's queue holds.
        let per_tick = self.config.log.queue.min(self.config.reaps_per_tick).max(1);
        let backlog_ticks = self.newest().state().tree().sessions().count() as u32 / per_tick;

        let mut elapsed = 0;
        while let Some((id, session)) = self
            .members()
            .flat_map(|node| node.state().tree().sessions())
            .min_by_key(|(_, session)| session.timeout_ms)
        {
            let timeout_ticks = session.timeout_ms.div_ceil(self.config.tick_ms);
            if elapsed >= timeout_ticks + SLACK_TICKS + backlog_ticks {
                return Err(format!(
                    "session {} is not gone after {elapsed} ticks of silence, although its timeout is {timeout_ticks}",
                    id.0
                ));
            }
            self.tick();
            elapsed += 1;
        }

        match self.members().find(|node| node.sessions().next().is_some()) {
            Some(node) => Err(format!("server {} keeps the connection of an ended session", node.id())),
            None => Ok(()),
        }
    }
}

/// Whether the node leads, and waits for votes. No member waits for the leader's own entries, such as expiries.
fn has_open_proposals(node: &Node) -> bool {
    let replica = node.replica();
    inspect::leadership(node).is_some() && replica.durable().end() > replica.chosen()
}

fn read() -> ClientRequest {
    ClientRequest::Read { read: Read::Data, path: REGISTER.to_owned(), watch: false }
}
