//! One server of a cluster, as a single [`Machine`]. It combines Paxos, the session front end, session
//! expiry, the removal of containers and TTL znodes, and the agent that serves Consul's clients. All of these
//! parts share one log.
//!
//! The program that hosts a [`Node`] owns the sockets, files and clocks. It also authenticates clients and
//! validates their requests.
//!
//! ```text
//!  client ── Call ──► front end ──► proposer ── Forward ──► leader ──► Paxos
//!     ▲                 │  ▲                                   ▲         │ chosen entries
//!     └─ Reply, Event ──┘  └────────────── state ◄─────────────┼─────────┘
//!                       └──────── Heartbeat / Confirmed ───────┘
//! ```
//!
//! # Terms
//!
//! * An *input* is one message, timer or request that the node handles. A *tick* is its periodic timer.
//! * A node is *ready* while it is in contact with a quorum and has caught up with the leader.
//! * A *configuration* is one numbered version of the cluster's membership. A *stop entry* is the log entry
//!   that ends a configuration and names the members of the next.
//! * The *format* is the version of the entries, disk records and messages that a cluster uses.
//! * The *start counter* on a disk counts the starts of the node's process. Each start begins a new
//!   *incarnation*.
//! * The *weight* of a value is its approximate size in bytes.
//! * The *audit* detects disks that have lost synced writes. A node with such a disk is *quarantined*: it
//!   neither votes nor serves clients.
//! * The *catalog* holds the services, checks, keys and sessions of Consul's clients. The agent on an
//!   application host sends the cluster its *inventory*: all of that host's services and checks.
//!
//! # Guarantees
//!
//! * The requests of a connection take effect, and are answered, in the order in which they were sent. Writes
//!   are pipelined, and each takes effect at most once, despite lost messages and leader changes.
//! * A client gets a watch event before any reply that shows the change.
//! * Reads are served from the local state. They are monotonic within a session, because a reconnection goes
//!   through the log. A read after [`ClientRequest::Sync`] is linearizable, and the sync writes no log entry.
//!   If a node lags behind the leader for three quarters of a session's timeout, or for
//!   [`Timing::sync_limit_ms`], it closes that session's connection.
//! * A node closes a connection before the connection's session can expire on another node. This assumes
//!   bounded clock drift: three of this node's ticks never take longer than four of the leader's. A paused
//!   process breaks that assumption; then only fencing tokens protect a lock. If a client resumes its session
//!   on a new connection with a shorter timeout, the session may expire before the old connection is closed.
//! * These guarantees hold across membership changes. A read-only connection is guaranteed only monotonic
//!   reads.
//! * A client never gets the result of another command as its reply, even if the disk has lost synced writes.
//! * The result of executing an entry depends only on the log, not on local settings: each leader writes its
//!   [`Limits`] into the first log entry of its term.
//! * Once a [`Write::Checkpoint`] is durable, all earlier records may be deleted, except the chunks of that
//!   checkpoint's snapshot.
//!
//! | file | what it holds |
//! |---|---|
//! | `config.rs`, `message.rs`, `client.rs`, `catalog_message.rs`, `operation.rs` | settings, and what the node exchanges with its program, peers and clients |
//! | `entry.rs`, `durable.rs`, `snapshot.rs` | the stored formats: log entries, disk records, snapshot chunks |
//! | `state.rs`, `read.rs`, `access.rs`, `identity.rs` | the replicated state: executing entries, answering reads, access control |
//! | `policy.rs`, `settings.rs`, `quota.rs`, `fit.rs` | the settings that go through the log; the quota on stored bytes |
//! | `disk_space.rs`, `room.rs` | how much data the disks can hold, and what a node does before they fill |
//! | `admission.rs`, `disk_budget.rs`, `overflow.rs` | which commands wait or are refused for lack of space; which entries a node's own disk takes; what waits in memory meanwhile |
//! | `seed.rs`, `survivor.rs` | the first state of a restored, recovered or imported cluster |
//! | `callers.rs` | distinguishes a member from processes that run on a copy of its disk |
//! | `log.rs`, `compaction.rs` | drives the Paxos replica, executes what it chooses, and takes snapshots |
//! | `proposer.rs` | gets this node's commands into the log in order |
//! | `frontend.rs`, `serve.rs`, `expansion.rs`, `watch.rs` | connections, their request queues, and their watches |
//! | `heartbeat.rs` | reports active sessions to the leader, which renews their leases and confirms clients' `sync` requests |
//! | `leader.rs` | the leader's duties: session expiry, containers and TTL nodes |
//! | `timing.rs`, `pacing.rs`, `transit.rs` | slow disks and links: timeouts adapt, commands share disk syncs, and data in transit is not retransmitted |
//! | `disk_trial.rs` | a leader whose disk is behind hands over, if the followers' disks are fast |
//! | `challenge.rs` | replaces a leader whose own links are slow |
//! | `membership.rs`, `change.rs`, `report.rs`, `cluster/` | the members, and how a stop entry changes them |
//! | `history.rs`, `statement.rs`, `fault.rs`, `audit/` | the hash of the executed entries, and the detection of disks that have lost synced writes |
//! | `lock_client/` | the lock client, adapted to the node's messages, and its lease |
//! | `timed/` | the durations of timers and requests, for the server and its simulation |
//! | `monitor.rs` | views of the connections, for scheduling and for operators |
//! | `read_only.rs` | reads without a quorum |
//! | `agent/` | the service for Consul's clients: reads, writes and blocking queries of the catalog, its timers, and health checks |

mod access;
mod admission;
mod agent;
mod audit;
mod callers;
mod catalog_message;
mod challenge;
mod change;
mod client;
mod cluster;
mod compaction;
mod config;
mod deadlines;
mod disk_budget;
mod disk_space;
mod disk_trial;
mod durable;
mod entry;
mod expansion;
mod fault;
mod fit;
mod frontend;
mod heartbeat;
mod history;
mod identity;
#[doc(hidden)]
pub mod inspect;
mod leader;
mod lock_client;
mod log;
mod membership;
mod message;
mod monitor;
mod names;
mod operation;
mod overflow;
mod pacing;
mod policy;
mod proposer;
mod quota;
mod read;
mod read_only;
mod report;
mod room;
mod seed;
mod serve;
mod settings;
mod snapshot;
mod state;
mod statement;
mod survivor;
#[doc(hidden)]
pub mod timed;
mod timing;
mod transit;
#[doc(hidden)]
pub mod tree_step;
mod watch;
#[cfg(test)]
mod work_tests;

pub use agent::blocking::BlockingRead;
pub use agent::inspect::AgentStatus;
pub use agent::standalone::{HostAgent, HostConfig, HostEffect, Registrations, SyncStatus};
pub use callers::Callers;
pub use catalog_message::{CatalogReply, CatalogRequest, Consistency, Probe};
pub use change::{Edit, MembershipReply, MembershipRequest, Refusal};
pub use client::{Body, ClientRequest, ConnectRequest, ConnectResponse, Error, Read, WatchKind};
pub use config::{Config, ConfigError, Limits, Timing};
pub use disk_space::DiskSpace;
pub use durable::{Checkpoint, Durable, Write};
pub use entry::Entry;
pub use fault::Fault;
pub use history::FORMAT;
pub use identity::{AclEntry, Identity, Schemes};
pub use lock_client::LockClient;
pub use lock_client::lease::{LeaseState, LockLease};
pub use membership::{Member, Membership, Server};
pub use message::{Message, Notice, PeerMessage, Request, Timer};
pub use names::Names;
pub use operation::Operation;
pub use report::{Progress, Vitals};
pub use seed::{Seed, SeedError};
pub use snapshot::Chunk;
pub use state::State;
pub use statement::PeerHealth;
pub use survivor::Survivor;

use crate::lock::{SessionId, Zxid};
use crate::paxos::{self, Replica};
use agent::Agent;
use audit::Audit;
use challenge::Challenge;
use cluster::Cluster;
use disk_budget::DiskBudget;
use entry::ProposerId;
use frontend::Frontend;
use heartbeat::Heartbeats;
use leader::Term;
use log::Capture;
use message::Peer;
use proposer::Proposer;
use quorate_machine::{Connected, Connection, Effects, Input, Machine, NodeId};
use room::Room;
use serde::{Deserialize, Serialize};
use timing::Latencies;
use transit::Transit;

type Log = Replica<Entry, Chunk>;

/// One server of a cluster.
///
/// This program starts a cluster of one server, opens a session, and lists the children of the root.
///
/// ```
/// use quorate_core::node::{Body, ClientRequest, Config, ConnectRequest, Durable, Message, Node, Read, Timer};
/// use quorate_core::paxos::TimerKind;
/// use quorate_machine::{Connection, Driver, NodeId, Output};
///
/// /// Reports every write as synced, and returns the last message that the node has sent.
/// /// A real program appends each `Output::Write` to a file, and runs the timers.
/// fn last_message(driver: &mut Driver<Node>, out: &mut Vec<Output<Node>>) -> Option<Message> {
///     while driver.unsynced() > 0 {
///         driver.persisted(driver.unsynced(), out);
///     }
///     out.drain(..).rev().find_map(|output| match output {
///         Output::Send { message, .. } => Some(message),
///         _ => None,
///     })
/// }
///
/// let mut out = Vec::new();
/// let mut driver = Driver::<Node>::start(&Config::new(1), NodeId(0), &Durable::default(), &mut out);
/// driver.timer(Timer::Log(TimerKind::Election), &mut out); // the only voter elects itself
/// last_message(&mut driver, &mut out);
/// assert!(driver.machine().is_ready());
///
/// let on = Connection { client: NodeId(100), number: 0 };
/// let password = [7; 16]; // a real program draws it at random
/// driver.message(on.client, Message::Connect(on, ConnectRequest::new(None, password, 10_000)), &mut out);
/// assert!(matches!(last_message(&mut driver, &mut out), Some(Message::Connected(..))));
///
/// let request = ClientRequest::Read { read: Read::Children, path: "/".to_owned(), watch: false };
/// driver.message(on.client, Message::Call { on, xid: 1, request }, &mut out);
/// let Some(Message::Reply { body: Body::Children(names, _), .. }) = last_message(&mut driver, &mut out) else {
///     panic!("expected a list of children");
/// };
/// assert_eq!(names, ["zookeeper"]);
/// ```
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Node {
    config: Config,
    replica: Log,
    state: State,
    /// Whether the node has stopped, and ignores every input. It stops if a snapshot is unreadable, or if its
    /// disk is not the one that the cluster has registered for it (see `Notice::Superseded`).
    has_failed: bool,
    /// The number of ticks since the node started.
    now: u64,
    /// The wall-clock time, in milliseconds since 1970.
    clock_ms: u64,
    proposer: Proposer,
    frontend: Frontend,
    heartbeats: Heartbeats,
    #[serde(default)]
    latencies: Latencies,
    #[serde(default)]
    transit: Transit,
    #[serde(default)]
    challenge: Challenge,
    /// The leader's state; `None` unless the replica is the leader.
    term: Option<Term>,
    capture: Option<Capture>,
    /// The agent that serves Consul's clients; `None` until [`CatalogRequest::Start`] arrives.
    agent: Option<Box<Agent>>,
    #[serde(default)]
    cluster: Cluster,
    #[serde(default)]
    audit: Audit,
    #[serde(default)]
    room: Room,
    #[serde(default)]
    budget: DiskBudget,
    /// The reason why the node is quarantined.
    #[serde(default)]
    fault: Option<Fault>,
    /// The weight (approximate bytes) of the entries executed since the last on-disk snapshot began.
    unsnapshotted: u64,
    /// The part of `unsnapshotted` that is already covered by an in-memory snapshot.
    #[serde(default)]
    compacted_weight: u64,
    /// The Paxos replica's effects that the node has not handled yet. Empty between inputs.
    #[serde(skip)]
    from_log: Effects<Log>,
    /// Effects that are held back until the node has finished handling an input. They include disk barriers,
    /// which would delay any client reply that was emitted after them. Empty between inputs.
    #[serde(skip)]
    deferred: Effects<Node>,
}

impl Machine for Node {
    type Config = Config;
    type Message = Message;
    type Write = Write;
    type Durable = Durable;
    type Request = Request;
    type Response = ();
    type Notice = Notice;
    type TimerKind = Timer;

    /// Rebuilds a node from its disk. The state is restored from the snapshot, and `Input::Start` later
    /// replays the chosen entries that follow the snapshot.
    fn recover(config: &Config, id: NodeId, durable: &Durable) -> Node {
        let log = durable.recovered_log();
        let state = match &log.snapshot {
            Some(snapshot) => State::restore(snapshot),
            None => Some(State::default()),
        };

        let proposer = ProposerId { node: id, disk: log.epoch, start: durable.starts() + 1 };
        let cluster = Cluster::new(durable.membership().cloned());
        let replica_id = cluster.own_replica(config, id, &log);

        Node {
            config: *config,
            replica: Replica::recover(&cluster.log_config(config), replica_id, &log),
            cluster,
            audit: Audit::default(),
            fault: durable.fault(),
            has_failed: state.is_none(),
            state: state.unwrap_or_default(),
            now: 0,
            clock_ms: 0,
            proposer: Proposer::new(proposer),
            frontend: Frontend::default(),
            heartbeats: Heartbeats::default(),
            latencies: Latencies::default(),
            transit: Transit::default(),
            challenge: Challenge::default(),
            room: Room::default(),
            budget: DiskBudget::default(),
            term: None,
            capture: None,
            agent: None,
            unsnapshotted: 0,
            compacted_weight: 0,
            from_log: Effects::default(),
            deferred: Effects::default(),
        }
    }

    /// Dispatches the input, executes the entries that the replica has chosen, and then sends the proposals
    /// and heartbeats that have become due.
    fn handle(&mut self, input: Input<Node>, effects: &mut Effects<Node>) {
        if let Some(fault) = self.fault
            && !self.has_failed
        {
            self.handle_quarantined(fault, input, effects);
            self.finish_input(effects);
            return;
        }

        let is_tick = matches!(input, Input::Timer(Timer::Tick));
        match input {
            // If the snapshot on disk is unreadable, report that on `Start` and ignore all other input.
            Input::Start if self.has_failed => effects.publish(Notice::UnreadableSnapshot),
            _ if self.has_failed => return,
            Input::Start => self.start(effects),
            Input::Timer(Timer::Tick) => self.tick(effects),
            Input::Timer(Timer::Log(kind)) => self.fire_log_timer(kind),
            Input::Message { from, message } => self.receive(from, message, effects),
            Input::Request { request, .. } => self.handle_request(request, effects),
        }

        self.drain_log(effects);
        if self.has_failed {
            // Discard the deferred writes. They may include the checkpoint of an unreadable snapshot from a
            // peer, which would overwrite the valid state on disk.
            self.deferred = Effects::default();
            return;
        }

        if let Some(fault) = self.fault {
            self.record_fault(fault, effects);
            self.finish_input(effects);
            return;
        }

        // Let every part of the node make progress, because an input for one part can unblock another.
        self.judge_disk_trial(effects);
        self.propose_upgrade(effects);
        self.propose_policy(effects);
        self.advance_requests(effects);
        self.advance_agent(effects);
        self.serve_waitlist(effects);
        self.send_heartbeat_if_wanted(effects);
        self.admit_waiting(effects);
        self.proposer.forward(self.state.leader(), &self.config, effects);

        if is_tick {
            self.measure_sync();
        }
        self.finish_input(effects);
    }

    fn persist(durable: &mut Durable, write: &Write) {
        durable.apply(write);
    }

    fn check_invariants(&self) {
        self.replica.check_invariants();

        let applied = self.state.applied();
        let chosen = self.replica.chosen();
        assert!(self.has_failed || applied == chosen, "executed up to {applied}, but {chosen} is chosen");

        self.state.tree().check_invariants();
        self.frontend.check_invariants();
    }
}

impl Connected for Node {
    fn connection(message: &Message) -> Option<Connection> {
        message.connection()
    }

    fn closed(connection: Connection) -> Message {
        Message::Closed(connection)
    }
}

impl Node {
    /// The Paxos replica.
    pub fn replica(&self) -> &Replica<Entry, Chunk> {
        &self.replica
    }

    /// The replicated state, after every entry that this node knows to be chosen.
    pub fn state(&self) -> &State {
        &self.state
    }

    /// The zxid of the last executed entry.
    pub fn zxid(&self) -> Zxid {
        self.state.zxid()
    }

    /// Whether a leader with a quorum has recently confirmed this node's heartbeat, and this node has caught
    /// up with that leader. A node opens sessions only while it is ready.
    pub fn is_ready(&self) -> bool {
        self.heartbeats.is_ready()
    }

    /// The connections that have a session, each with its session.
    pub fn sessions(&self) -> impl Iterator<Item = (Connection, SessionId)> {
        self.frontend.owners.iter().map(|(session, connection)| (*connection, *session))
    }

    /// The number of watches of all connections.
    pub fn watches(&self) -> usize {
        self.frontend.watches.len()
    }

    /// The number of this node's commands that are not yet executed.
    pub fn pending(&self) -> usize {
        self.proposer.len()
    }

    /// Finishes handling an input: queues any audit messages that must be sent now, and then emits the
    /// effects that were held back in `deferred`.
    fn finish_input(&mut self, effects: &mut Effects<Node>) {
        self.advance_audit();
        for effect in self.deferred.drain() {
            effects.push(effect);
        }
    }

    /// Starts the node, and persists its incremented start counter. The ids of commands and heartbeats
    /// contain this counter, so none may be sent until the counter is durable. Otherwise the node could reuse
    /// an id after a crash.
    fn start(&mut self, effects: &mut Effects<Node>) {
        self.note_peak();
        self.start_budget();
        self.start_audit();
        effects.set_timer(Timer::Tick);
        self.replica.handle(Input::Start, &mut self.from_log);
        self.drain_log(effects);
        self.review_room();

        self.deferred.persist(Write::Started(self.proposer.id.start));
        self.deferred.barrier();
        self.deferred.send(self.id(), Peer::Started.into());
    }

    /// Handles a request from the program that hosts the node.
    fn handle_request(&mut self, request: Request, effects: &mut Effects<Node>) {
        match request {
            Request::Clock(ms) => self.clock_ms = ms,
            Request::Transfer(successor) => {
                let to = self.cluster.replica_of(&self.config, successor);
                self.request_from_replica(paxos::Request::Transfer { to });
            }
            Request::CatalogSupport(peer, is_supported) => self.with_agent(effects, |agent, _| {
                agent.support.insert(peer, is_supported);
            }),
            Request::Outdated(peer, is_outdated) => {
                if is_outdated {
                    self.cluster.outdated.insert(peer);
                } else {
                    self.cluster.outdated.remove(&peer);
                }
            }
            Request::PeerFormat(peer, format) => {
                self.note_format(peer, format);
                self.transit.reset(peer, format);
                self.report_space(format.map(|_| peer), effects);
            }
            Request::DiskSpace(space) => self.receive_measurement(space, effects),
            Request::Stop => {
                // Persist the commit position before stopping. A node that restarts without a quorum can
                // serve only the entries that its disk records as chosen.
                self.replica.record_chosen(&mut self.from_log);
                self.request_from_replica(paxos::Request::Stop);
            }
        }
    }

    /// Advances the node's clock by one tick, and runs the periodic work of each of its parts.
    fn tick(&mut self, effects: &mut Effects<Node>) {
        self.now += 1;
        effects.set_timer(Timer::Tick);

        self.tick_latencies();
        self.transit.send_markers(effects);
        self.tick_read_only(effects);
        self.close_overdue(effects);
        self.tick_heartbeats(effects);
        self.proposer.tick(self.latencies.adapt_retry(self.config.retry_ticks));
        self.tick_pacing();
        self.propose_due();
        self.with_agent(effects, Agent::tick);
        self.tick_cluster(effects);
        self.tick_room(effects);
        self.tick_challenge(effects);

        if self.is_audited() {
            self.tick_audit();
            self.replace_emptied_voter(effects);
            // Persist the commit position at each tick, unless the disk is slow. On a slow disk, the extra
            // sync would delay the write of the next log entry.
            if !self.latencies.has_slow_disk() {
                self.replica.record_chosen(&mut self.from_log);
            }
        }
    }

    /// Dispatches a message from a peer, a client or an operator.
    fn receive(&mut self, from: NodeId, message: Message, effects: &mut Effects<Node>) {
        match message {
            // A Paxos message without a configuration number belongs to configuration 0.
            Message::Paxos(message) => self.receive_paxos(from, 0, message, effects),
            Message::Peer(PeerMessage(message)) => self.receive_from_peer(from, message, effects),
            Message::Connect(connection, request) => self.connect(connection, request, effects),
            Message::Call { on: connection, xid, request } => self.call(connection, xid, request, effects),
            Message::CatalogCall(connection, request) => self.call_agent(connection, *request, effects),
            Message::MembershipCall(connection, request) => self.call_cluster(connection, *request, effects),
            Message::Closed(connection) => {
                self.client_disconnected(connection);
                self.with_agent(effects, |agent, _| agent.cancel(connection));
            }
            // Only clients receive these messages, so a node ignores them.
            Message::Connected(..)
            | Message::Reply { .. }
            | Message::Event(..)
            | Message::EventZxid(..)
            | Message::CatalogReply(..)
            | Message::MembershipReply(..) => {}
        }
    }

    /// Dispatches a message from another node or from this node itself. A node sends itself messages to learn
    /// when its earlier writes are on disk.
    fn receive_from_peer(&mut self, from: NodeId, message: Peer, effects: &mut Effects<Node>) {
        let is_from_self = from == self.id();

        match message {
            Peer::Paxos(configuration, message) => self.receive_paxos(from, configuration, *message, effects),
            Peer::Report(report) => self.receive_report(from, *report, effects),
            Peer::Statement(statement) => self.receive_statement(from, *statement, effects),
            Peer::Vitals(_) => {}
            Peer::Marker(marker) => self.answer_marker(from, marker),
            Peer::MarkerReply(marker) => self.transit.settle(from, marker),
            Peer::Synced if is_from_self => self.latencies.finish_sync(),
            Peer::Started if is_from_self => self.heartbeats.start(),
            Peer::Capture(upto) if is_from_self => self.continue_capture(upto, effects),

            // The remaining messages are accepted only from members. A non-member may not know that it was
            // removed, so send it a `Peer::Report`. The configuration number in that report tells the
            // non-member that it has missed a membership change.
            _ if !self.is_member(from) => {
                if self.cluster.configuration() > 0 {
                    self.poll_once(from, effects);
                }
            }
            // Accept a disk space report even from a peer that has not passed the audit (the check for lost
            // writes) yet. A peer sends this report before its first audit message, so that its free space is
            // known by the time the peer counts towards a quorum.
            Peer::Space(report) => self.receive_space_report(from, *report),
            _ if !self.trusts(from) => {}
            Peer::Forward(proposal) if proposal.proposer.node == from => self.admit_forwarded(proposal),
            Peer::Heartbeat { round, sessions } => {
                self.receive_heartbeat(from, round, &sessions, &[], effects)
            }
            Peer::QueryHeartbeat { round, sessions, silent } => {
                self.receive_heartbeat(from, round, &sessions, &silent, effects);
            }
            Peer::Confirmed { round, index, ended } => {
                self.confirm(round, index, ended, Box::default(), effects)
            }
            Peer::QueryConfirmed { round, index, ended, remaining } => {
                self.confirm(round, index, ended, remaining, effects);
            }
            Peer::Challenge { ballot, tick } => self.answer_challenge(from, ballot, tick, effects),
            Peer::Support { ballot, tick } => self.count_support(from, ballot, tick),
            Peer::HostHeartbeat(node) => {
                self.with_agent(effects, |agent, host| agent.note_host_heartbeat(node, host));
            }
            // These messages did not match the guards above, so they come from the wrong sender and are
            // ignored.
            Peer::Forward(_) | Peer::Started | Peer::Capture(_) | Peer::Synced => {}
        }
    }
}
