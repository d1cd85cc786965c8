//! One server's work for the clients that are connected to it.
//!
//! A [`Frontend`] contains the server's log and stands between it and the connections. Writes go to the log; in production that is a [`crate::paxos::forwarder::Forwarder`], which passes
//! them on to the leader. Reads are answered from
//! the state that this server has, so they cost no message between servers.
//!
//! # What a client may rely on
//!
//! * Its requests take effect, and are answered, in the order in which it sent them. A read waits for the writes before it.
//! * It hears of a change that it watches before it gets any answer that shows that change.
//! * Its reads never go back, not even when it moves to another server: its session is taken over through the log, so the
//!   new server has by then applied everything that the client can have seen.
//! * Once a connection has taken a session over, no request of an earlier connection takes effect, however late it arrives. (A
//!   greeting that a client has given up can still take the session over, if it was under way for long. The client is then told
//!   that its connection is gone, and comes again. And the wish to end a session holds from wherever it comes, as in ZooKeeper.)
//! * A change of leader costs it nothing. The door proposes a write again, under the same name, until it knows what became of it;
//!   ZooKeeper's clients get `ConnectionLoss` then, and have to find out for themselves.
//!
//! # The way of a request
//!
//! ```text
//!   client ── Call ──► queue of its connection ──► write: the log ──► settle ──► Reply
//!                                              └─► read: the state, and a watch ──► Reply
//!   log ── what an entry changed ──► watches ──► Event
//! ```
//!
//! | file | what it holds |
//! |---|---|
//! | `line.rs` | the messages |
//! | `guest.rs` | one connection: its session and its queue |
//! | `serve.rs` | the way of a request |
//! | `tell.rs` | news for the clients |
//!
//! Sources: Hunt et al., *ZooKeeper* (ATC'10) §2.3 and §4.4; `FollowerRequestProcessor` and `CommitProcessor` of ZooKeeper 3.8.

mod connection;
mod message;
mod notify;
mod serve;

use crate::incarnation::name;
pub use crate::incarnation::{Disk, Write};
pub use message::{
    Body, Call, ClientRequest, ConnectRequest, ConnectResponse, Event, FrontendMessage, Reply,
};

use super::{
    message::{SessionId, Zxid},
    service::{Entry, Service, ServiceOutput},
    watches::Watches,
};
use connection::Guest;
use quorate_machine::{
    Agreed, Connected, Connection, Effect, Effects, Input, Machine, NodeId, Outcome, RequestId, release,
};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The settings of a door.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Config<L> {
    /// Those of the log.
    pub log: L,
    /// Requests that one connection may have waiting. One more closes it.
    pub queue: u32,
    /// Clients that may wait for their session at a time, also if they have given up meanwhile. One more is turned away: while there
    /// is no leader, each client comes again and again.
    pub greetings: u32,
    /// The shortest and the longest timeout of a session, in milliseconds. A client that wants another one gets the next best.
    pub timeouts_ms: (u32, u32),
}

/// A request of the process around the door.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum FrontendRequest {
    /// To propose an entry, until the log has it: the end of a session, of a node or of a wait.
    Propose(Entry),
    /// To note the time of day, in milliseconds since 1970. Writes bear it.
    Time(u64),
}

/// An announcement to the process around the door. `N` is one of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Notice<N> {
    /// The log has announced this.
    Log(N),
    /// The client of this session has shown that it lives.
    Alive(SessionId),
}

/// A session that holds a lock of one round trip, or waits for it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct User<'d> {
    /// The name of the lock.
    pub name: &'d str,
    /// The session.
    pub session: SessionId,
    /// Its fencing token, if it holds the lock.
    pub token: Option<Zxid>,
    /// The time at which it asked for the lock, in milliseconds since 1970.
    pub asked_ms: u64,
    /// Its client is connected to this server.
    pub is_connected: bool,
}

/// A command under way, and who waits for its output.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Pending {
    entry: Entry,
    from: Source,
}

/// The origin of a command.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
enum Source {
    /// The process around the door.
    Process(RequestId),
    /// A client that wants its session.
    Hello(Connection),
    /// A request, with the client's number for it.
    Call(Connection, i32),
}

/// One server of the lock service, with its log and its clients.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Frontend<L> {
    log: L,
    id: NodeId,
    /// The number of this life, from 1.
    life: u32,
    /// The life is on disk. Before that nothing is proposed, for the next life could use the same names.
    is_born: bool,
    /// The number of its next command.
    next: u64,
    now_ms: u64,
    queue: u32,
    greetings: u32,
    /// The clients that wait for their session, also those that have given up.
    greeted: u32,
    timeouts_ms: (u32, u32),
    under_way: BTreeMap<u64, Pending>,
    guests: BTreeMap<Connection, Guest>,
    /// The connection of each session that has one here.
    owners: BTreeMap<SessionId, Connection>,
    watches: Watches,
    /// The state whose changes the clients have been told.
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
        assert_eq!(self.told, self.log.applied(), "clients were told of every change");
        let is_greeting = |pending: &&Pending| matches!(pending.from, Source::Hello(_));
        assert_eq!(self.greeted as usize, self.under_way.values().filter(is_greeting).count());
        let stranger = self.watches.watchers().find(|on| !self.guests.contains_key(on));
        assert_eq!(stranger, None, "a connection that is gone watches");
        let is_known = |(session, on): (&SessionId, &Connection)| {
            self.guests.get(on).and_then(|guest| guest.session).map(|own| own.0) == Some(*session)
        };
        assert!(self.owners.iter().all(is_known), "a session belongs to a connection that does not have it");
        for (on, guest) in &self.guests {
            let is_under_way = |pending: &Pending| match pending.from {
                Source::Hello(other) | Source::Call(other, _) => other == *on,
                Source::Process(_) => false,
            };
            let under_way = self.under_way.values().filter(|pending| is_under_way(pending)).count();
            assert_eq!(under_way, usize::from(guest.is_waiting), "{on} waits for one command at a time");
        }
    }
}

impl<L: Agreed<State = Service>> Connected for Frontend<L> {
    fn connection(line: &Self::Message) -> Option<Connection> {
        line.connection()
    }

    fn closed(connection: Connection) -> Self::Message {
        FrontendMessage::Closed(connection)
    }
}

// To look at.
impl<L: Agreed<State = Service>> Frontend<L> {
    /// The log, with the state of the service on this server.
    pub fn log(&self) -> &L {
        &self.log
    }

    /// The watches of the clients that are connected here.
    pub fn watches(&self) -> &Watches {
        &self.watches
    }

    /// The sessions that hold a lock or wait for one, by its name and in the order of the queue: for operators.
    ///
    /// Locks of the recipe are nodes, whose owners and times are among their facts.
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

    /// The connections that have a session, with it.
    pub fn sessions(&self) -> impl Iterator<Item = (Connection, SessionId)> {
        self.owners.iter().map(|(session, on)| (*on, *session))
    }
}

// The log below.
impl<L: Agreed<State = Service>> Frontend<L> {
    /// Takes one input.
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
                self.greet(on, hello, effects)
            }
            Input::Message { message: FrontendMessage::Call(on, call), .. } => self.call(on, call, effects),
            Input::Message { message: FrontendMessage::Closed(on), .. } => self.forget(on),
            // These are for clients, or from a stranger.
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

    /// This life has a number that no other has. What was asked before goes to the log now.
    fn begin(&mut self, effects: &mut Effects<Self>) {
        self.is_born = true;
        for number in self.under_way.keys().copied().collect::<Vec<_>>() {
            self.ask(number, effects);
        }
    }

    /// Proposes an entry under a name of its own.
    fn propose(&mut self, from: Source, entry: Entry, effects: &mut Effects<Self>) {
        let number = self.next;
        self.next += 1;
        self.under_way.insert(number, Pending { entry, from });
        if self.is_born {
            self.ask(number, effects);
        }
    }

    /// Asks the log for a command that is under way, for the first time or again.
    fn ask(&mut self, number: u64, effects: &mut Effects<Self>) {
        let Some(pending) = self.under_way.get(&number) else { return };
        let name = name(self.log.disk(), self.life, self.id);
        let request = L::propose(name, number, pending.entry.clone());
        self.drive(Input::Request { id: RequestId(number), request }, effects);
    }

    /// Gives the log an input, and does what it wants done. Commands are settled only when all of that is done: by then everybody
    /// was told of every change that the state has.
    fn drive(&mut self, input: Input<L>, effects: &mut Effects<Self>) {
        let mut wanted = Effects::default();
        self.log.handle(input, &mut wanted);
        let (mut settled, mut ready) = (Vec::new(), BTreeSet::new());
        for effect in wanted.drain() {
            match effect {
                Effect::Send { to, message } => effects.send(to, FrontendMessage::Log(message)),
                Effect::Persist(write) => effects.persist(Write::Log(write)),
                Effect::Barrier => effects.barrier(),
                Effect::SetTimer(kind) => effects.set_timer(kind),
                Effect::CancelTimer(kind) => effects.cancel_timer(kind),
                Effect::Publish(notice) => {
                    if let Some(news) = L::news(&notice) {
                        self.tell(news, effects);
                    }
                    effects.publish(Notice::Log(notice));
                }
                Effect::Reply { id: RequestId(number), response } => {
                    settled.push((number, L::outcome(response)));
                }
            }
        }
        // Entries that changed nothing were not announced.
        self.told = self.log.applied();
        for (number, outcome) in settled {
            match outcome {
                Outcome::Done { index, output } => {
                    ready.extend(self.settle(number, index, Some(output), effects));
                }
                Outcome::Refused => ready.extend(self.settle(number, 0, None, effects)),
                Outcome::Lost => self.ask(number, effects),
            }
        }
        ready.into_iter().for_each(|on| self.serve(on, effects));
    }
}

#[doc(hidden)]
pub use crate::renamed::lock_frontend::*;
