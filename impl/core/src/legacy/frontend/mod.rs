//! The session front end: the part of a server that serves its connected clients.
//!
//! **Superseded** by [`node`](crate::node).
//!
//! A [`Frontend`] wraps the server's log and sits between it and the client connections. Writes go to the
//! log. In production that is a [`crate::paxos::forwarder::Forwarder`], which forwards them to the leader.
//! Reads are answered from the server's local state, so they cost no message between servers.
//!
//! # Guarantees to a client
//!
//! * A client's requests take effect, and are answered, in the order in which it sent them. A read waits for
//!   the writes before it.
//! * A client receives a watch event before any reply that reflects the change.
//! * Reads are monotonic, even when the client moves to another server. The session is taken over through the
//!   log, so the new server has by then applied everything that the client can have seen.
//! * Once a connection has taken over a session, no request of an earlier connection takes effect, however
//!   late it arrives. There are two exceptions. A long-delayed handshake that the client has abandoned can
//!   still take over the session; the client's current connection is then closed, and it reconnects. And a
//!   request to close the session is accepted from any connection, as in ZooKeeper.
//! * A leader change is invisible to the client. The front end proposes a write again, under the same request
//!   id, until it knows the outcome. ZooKeeper's clients get `ConnectionLoss` and must find out the outcome
//!   themselves.
//!
//! # The path of a request
//!
//! ```text
//!   client ── Call ──► queue of its connection ──► write: the log ──► settle ──► Reply
//!                                              └─► read: the state, and a watch ──► Reply
//!   log ── what an entry changed ──► watches ──► Event
//! ```
//!
//! | file | what it holds |
//! |---|---|
//! | `connection.rs` | one connection: its session and its request queue |
//! | `serve.rs` | handshakes and requests |
//! | `notify.rs` | events for the clients |
//!
//! Sources: Hunt et al., *ZooKeeper* (ATC'10) §2.3 and §4.4; `FollowerRequestProcessor` and `CommitProcessor`
//! of ZooKeeper 3.8.

mod connection;
mod notify;
mod serve;

use crate::incarnation::name;
pub use crate::incarnation::{Disk, Write};
pub use crate::lock::protocol::{
    Body, Call, ClientRequest, ConnectRequest, ConnectResponse, Event, FrontendMessage, Reply,
};

use crate::lock::{Entry, Service, ServiceOutput, SessionId, Zxid, watches::Watches};
use connection::ClientConnection;
use quorate_machine::{
    Agreed, Connected, Connection, Effect, Effects, Input, Machine, NodeId, Outcome, RequestId, release,
};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The settings of a [`Frontend`].
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Config<L> {
    /// The settings of the log.
    pub log: L,
    /// The maximum number of queued requests per connection. A connection that exceeds it is closed.
    pub queue: u32,
    /// The maximum number of pending handshakes, including those that their clients have abandoned. Further
    /// clients are disconnected. This bounds memory while there is no leader and clients keep reconnecting.
    pub greetings: u32,
    /// The minimum and maximum session timeout, in milliseconds. A requested timeout is clamped to this range.
    pub timeouts_ms: (u32, u32),
}

/// A request from the program that hosts the front end.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum FrontendRequest {
    /// Proposes an entry, and retries until it is applied. The server uses this when a session, a node or a
    /// wait for a lock has expired.
    Propose(Entry),
    /// Sets the wall-clock time, in milliseconds since 1970, with which writes are timestamped.
    Time(u64),
}

/// A notice to the program that hosts the front end. `N` is the notice type of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Notice<N> {
    /// A notice of the log, passed through.
    Log(N),
    /// The client of this session has sent a request or a ping, which counts as a heartbeat.
    Alive(SessionId),
}

/// A session that holds a native lock or waits for it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct User<'d> {
    /// The name of the lock.
    pub name: &'d str,
    /// The session.
    pub session: SessionId,
    /// The fencing token, if the session holds the lock.
    pub token: Option<Zxid>,
    /// When the session requested the lock, in milliseconds since 1970.
    pub asked_ms: u64,
    /// Whether the session's client is connected to this server.
    pub is_connected: bool,
}

/// An in-flight command, and the recipient of its output.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Pending {
    entry: Entry,
    from: Source,
}

/// The origin of a command.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Source {
    /// The program that hosts the front end.
    Process(RequestId),
    /// A client's handshake.
    Hello(Connection),
    /// A client's request, with its xid.
    Call(Connection, i32),
}

/// One server of the lock service, with its log and its clients.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Frontend<L> {
    log: L,
    id: NodeId,
    /// This server's incarnation number, which is 1 at its first start and grows with each restart.
    life: u32,
    /// Whether the incarnation number is on disk. No command is proposed until then, because otherwise the
    /// next incarnation could reuse request ids.
    is_born: bool,
    /// The sequence number of the next command.
    next: u64,
    now_ms: u64,
    queue: u32,
    greetings: u32,
    /// The number of pending handshakes, including abandoned ones.
    greeted: u32,
    timeouts_ms: (u32, u32),
    under_way: BTreeMap<u64, Pending>,
    guests: BTreeMap<Connection, ClientConnection>,
    /// The connection of each session whose client is connected to this server.
    owners: BTreeMap<SessionId, Connection>,
    watches: Watches,
    /// The number of log entries whose changes have been sent to the clients.
    told: u64,
}

impl<L: Agreed<State = Service>> Machine for Frontend<L> {
    type Config = Config<L::Config>;
    type Message = FrontendMessage<L::Message>;
    type Write = Write<L::Write>;
    type Durable = Disk<L::Durable>;
    type Request = FrontendRequest;
    type Response = ServiceOutput;
    type Notice = Notice<L::Notice>;
    type TimerKind = L::TimerKind;

    fn recover(config: &Self::Config, id: NodeId, durable: &Self::Durable) -> Self {
        let log = L::recover(&config.log, id, &durable.log);
        let told = log.applied();
        Frontend {
            log,
            id,
            life: durable.lives + 1,
            is_born: false,
            next: 0,
            now_ms: 0,
            queue: config.queue,
            greetings: config.greetings,
            greeted: 0,
            timeouts_ms: config.timeouts_ms,
            under_way: BTreeMap::new(),
            guests: BTreeMap::new(),
            owners: BTreeMap::new(),
            watches: Watches::default(),
            told,
        }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        let mut wanted = Effects::default();
        self.take(input, &mut wanted);
        release(wanted, self.log.is_safe_when_applied(), FrontendMessage::is_for_clients, effects);
    }

    fn persist(durable: &mut Self::Durable, write: &Self::Write) {
        match write {
            Write::Log(write) => L::persist(&mut durable.log, write),
            Write::Life(life) => durable.lives = *life,
        }
    }
    fn check_invariants(&self) {
        self.log.check_invariants();
        self.watches.check_invariants();
        assert_eq!(self.told, self.log.applied(), "clients must be notified of every applied entry");
        let is_handshake = |pending: &&Pending| matches!(pending.from, Source::Hello(_));
        assert_eq!(self.greeted as usize, self.under_way.values().filter(is_handshake).count());
        let orphan = self.watches.watchers().find(|on| !self.guests.contains_key(on));
        assert_eq!(orphan, None, "a closed connection still has watches");
        let is_known = |(session, on): (&SessionId, &Connection)| {
            self.guests.get(on).and_then(|client| client.session).map(|own| own.0) == Some(*session)
        };
        assert!(
            self.owners.iter().all(is_known),
            "`owners` maps a session to a connection without that session"
        );
        for (on, client) in &self.guests {
            let is_in_flight = |pending: &Pending| match pending.from {
                Source::Hello(other) | Source::Call(other, _) => other == *on,
                Source::Process(_) => false,
            };
            let in_flight = self.under_way.values().filter(|pending| is_in_flight(pending)).count();
            assert_eq!(
                in_flight,
                usize::from(client.is_waiting),
                "{on} must have one command in flight if it is waiting, else none"
            );
        }
    }
}

impl<L: Agreed<State = Service>> Connected for Frontend<L> {
    fn connection(message: &Self::Message) -> Option<Connection> {
        message.connection()
    }

    fn closed(connection: Connection) -> Self::Message {
        FrontendMessage::Closed(connection)
    }
}

// Accessors.
impl<L: Agreed<State = Service>> Frontend<L> {
    /// The log, with the state of the service on this server.
    pub fn log(&self) -> &L {
        &self.log
    }

    /// The watches of the clients that are connected here.
    pub fn watches(&self) -> &Watches {
        &self.watches
    }

    /// The holders and waiters of every native lock, by lock name and then in queue order. Meant for operators.
    ///
    /// Recipe locks are not listed. They are nodes, whose `Stat` shows the owner and the creation time.
    pub fn users(&self) -> impl Iterator<Item = User<'_>> {
        self.log.state().locks.iter().flat_map(move |(name, lock)| {
            let holds = lock.holders.iter().map(|hold| (hold.session, Some(hold.token), hold.asked_ms));
            let waits = lock.queue.iter().map(|wait| (wait.session, None, wait.demand.asked_ms));
            holds.chain(waits).map(move |(session, token, asked_ms)| {
                let is_connected = self.owners.contains_key(&session);
                User { name, session, token, asked_ms, is_connected }
            })
        })
    }

    /// The connections that have a session, each with its session.
    pub fn sessions(&self) -> impl Iterator<Item = (Connection, SessionId)> {
        self.owners.iter().map(|(session, on)| (*on, *session))
    }
}

// Driving the log.
impl<L: Agreed<State = Service>> Frontend<L> {
    /// Handles one input.
    fn take(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => {
                self.drive(Input::Start, effects);
                effects.persist(Write::Life(self.life));
                effects.barrier();
                effects.send(self.id, FrontendMessage::Born);
            }
            Input::Message { from, message: FrontendMessage::Born } if from == self.id => self.begin(effects),
            Input::Timer(kind) => self.drive(Input::Timer(kind), effects),
            Input::Message { from, message: FrontendMessage::Log(message) } => {
                self.drive(Input::Message { from, message }, effects);
            }
            Input::Message { message: FrontendMessage::Hello(on, hello), .. } => {
                self.handshake(on, hello, effects)
            }
            Input::Message { message: FrontendMessage::Call(on, call), .. } => self.call(on, call, effects),
            Input::Message { message: FrontendMessage::Closed(on), .. } => self.forget(on),
            // These messages are meant for clients, or are another server's `Born`.
            Input::Message {
                message:
                    FrontendMessage::Welcome(..)
                    | FrontendMessage::Reply(..)
                    | FrontendMessage::Event(..)
                    | FrontendMessage::Born,
                ..
            } => {}
            Input::Request { id, request: FrontendRequest::Propose(entry) } => {
                self.propose(Source::Process(id), entry, effects);
            }
            Input::Request { request: FrontendRequest::Time(ms), .. } => self.now_ms = ms,
        }
    }

    /// Submits the commands that were held back until the incarnation number became durable.
    fn begin(&mut self, effects: &mut Effects<Self>) {
        self.is_born = true;
        for number in self.under_way.keys().copied().collect::<Vec<_>>() {
            self.submit(number, effects);
        }
    }

    /// Proposes an entry under a fresh request id.
    fn propose(&mut self, from: Source, entry: Entry, effects: &mut Effects<Self>) {
        let number = self.next;
        self.next += 1;
        self.under_way.insert(number, Pending { entry, from });
        if self.is_born {
            self.submit(number, effects);
        }
    }

    /// Submits an in-flight command to the log, for the first time or as a retry.
    fn submit(&mut self, number: u64, effects: &mut Effects<Self>) {
        let Some(pending) = self.under_way.get(&number) else { return };
        let name = name(self.log.disk(), self.life, self.id);
        let request = L::propose(name, number, pending.entry.clone());
        self.drive(Input::Request { id: RequestId(number), request }, effects);
    }

    /// Feeds an input to the log and passes on the log's effects. Commands are completed only after that, so
    /// that clients get the event for a change before any reply that reflects the change.
    fn drive(&mut self, input: Input<L>, effects: &mut Effects<Self>) {
        let mut wanted = Effects::default();
        self.log.handle(input, &mut wanted);
        let (mut settled, mut ready) = (Vec::new(), BTreeSet::new());
        for effect in wanted.drain() {
            match effect {
                Effect::Send { to, message } => {
                    effects.push(Effect::Send { to, message: FrontendMessage::Log(message) })
                }
                Effect::Persist(write) => effects.push(Effect::Persist(Write::Log(write))),
                Effect::Barrier => effects.push(Effect::Barrier),
                Effect::SetTimer(kind) => effects.push(Effect::SetTimer(kind)),
                Effect::CancelTimer(kind) => effects.push(Effect::CancelTimer(kind)),
                Effect::Publish(notice) => {
                    if let Some(event) = L::news(&notice) {
                        self.notify(event, effects);
                    }
                    effects.push(Effect::Publish(Notice::Log(notice)));
                }
                Effect::Reply { id: RequestId(number), response } => {
                    settled.push((number, L::outcome(response)));
                }
            }
        }
        // The log publishes no event for an entry that changed nothing, so count such entries as sent too.
        self.told = self.log.applied();
        for (number, outcome) in settled {
            match outcome {
                Outcome::Done { index, output } => {
                    ready.extend(self.settle(number, index, Some(output), effects));
                }
                Outcome::Refused => ready.extend(self.settle(number, 0, None, effects)),
                Outcome::Lost => self.submit(number, effects),
            }
        }
        ready.into_iter().for_each(|on| self.serve(on, effects));
    }
}

#[doc(hidden)]
pub use crate::renamed::legacy_frontend::*;
