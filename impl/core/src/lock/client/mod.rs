//! A client of the lock service, which maintains a session and takes one lock.
//!
//! # Notices that the application must handle
//!
//! * [`Notice::Suspended`]: the connection is lost. The client may still hold the lock, or its session may be
//!   about to expire. Stop work that needs the lock, or continue only where the fencing token is checked.
//! * [`Notice::Connected`]: the client has reconnected to the same session. If it held the lock,
//!   [`Notice::Holds`] or [`Notice::Free`] follows.
//! * [`Notice::Lost`]: the session has ended, and another client may hold the lock.
//!
//! [`Notice::Holds`] carries the fencing token. The protected resource must reject a token that is smaller
//! than one it has seen, because a client can be paused at any moment and write again before it learns that
//! it lost the lock.
//!
//! # Recipes
//!
//! | purpose | how |
//! |---|---|
//! | mutex | [`Lock::exclusive`] |
//! | semaphore | [`Lock::permit`] |
//! | read/write lock | [`Lock::reader`], [`Lock::writer`] |
//! | leader election | [`Lock::Queue`], with the address as data. Kazoo's `Election` and Curator's `LeaderSelector` can take part |
//! | barrier | one client holds [`Lock::writer`] to keep it closed; the others pass when they acquire [`Lock::reader`] |
//! | work queue | tasks are nodes; a worker holds a lock and claims them with [`Request::Guarded`] |
//!
//! | file | what it holds |
//! |---|---|
//! | `message.rs` | requests, responses and notices |
//! | `lock.rs` | the kinds of lock |
//! | `share.rs` | acquiring and releasing a native lock |
//! | `recipe.rs` | acquiring and releasing a lock with ZooKeeper's recipe |
//!
//! Sources: ZooKeeper's programmer's guide, *ZooKeeper Sessions*; Curator's connection states.

mod lock;
mod message;
mod recipe;
mod share;

pub use super::protocol::Body;
pub use lock::Lock;
pub use message::{Config, Notice, Request, Response, Timer};

use super::{
    message::{SessionId, Zxid},
    protocol::{Call, ClientRequest, ConnectRequest, ConnectResponse, Event, FrontendMessage, Reply},
};
use lock::Strategy;
use quorate_machine::{Connection, Effects, Input, Machine, NodeId, Plain, RequestId};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, marker::PhantomData};

/// What the lock's state machine wants the client to do next.
enum Step {
    Nothing,
    Call(ClientRequest),
    Holds(Zxid),
    Free,
    /// The client lost its node or its position in the queue without releasing it.
    Gone,
    /// The client lacks permission to read or leave the lock's queue. It sends this request to remove its node.
    Abandon(ClientRequest),
    Failed,
}

/// The state of the session, as the client knows it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum SessionState {
    /// The client is waiting for the handshake to complete.
    Connecting,
    /// The client is connected and has a session.
    Connected,
    /// There is no session. The next [`Request::Acquire`] or [`Request::Connect`] opens one.
    Lost,
}

/// The xid (request id) that ZooKeeper reserves for pings.
const PING: i32 = -2;

/// A client with one lock. `M` is the message type of the servers' log, which a client never sees.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Client<M> {
    config: Config,
    #[serde(rename = "on")]
    connection: Connection,
    standing: SessionState,
    session: Option<SessionId>,
    /// The highest zxid that the client has seen.
    seen: Zxid,
    #[serde(rename = "way")]
    strategy: Strategy,
    /// Whether the application wants the lock.
    wants: bool,
    /// Whether the application has released the lock and still awaits a [`Notice::Free`].
    #[serde(rename = "owes")]
    owes_free_notice: bool,
    /// The xid of the last request on this connection.
    xid: i32,
    /// The xid of the last request that concerns the lock. Replies to earlier such requests are ignored.
    #[serde(rename = "asked")]
    lock_xid: i32,
    /// The application's unanswered requests, by xid.
    calls: BTreeMap<i32, RequestId>,
    /// Whether the last ping is still unanswered.
    #[serde(rename = "is_unheard")]
    awaits_pong: bool,
    timeout_ms: u32,
    line: PhantomData<fn() -> M>,
}

impl<M: Plain + Ord> Machine for Client<M> {
    type Config = Config;
    type Message = FrontendMessage<M>;
    type Write = ();
    type Durable = ();
    type Request = Request;
    type Response = Response;
    type Notice = Notice;
    type TimerKind = Timer;

    fn recover(config: &Config, client: NodeId, (): &()) -> Self {
        Client {
            config: config.clone(),
            connection: Connection { client, number: 0 },
            standing: SessionState::Lost,
            session: None,
            seen: Zxid(0),
            strategy: Strategy::new(config.lock.clone()),
            wants: false,
            owes_free_notice: false,
            xid: 0,
            lock_xid: 0,
            calls: BTreeMap::new(),
            awaits_pong: false,
            timeout_ms: config.timeout_ms,
            line: PhantomData,
        }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => {}
            Input::Timer(Timer::Connect) => self.connect(effects),
            Input::Timer(Timer::Welcome) => {
                // The handshake has timed out: try the next server after a pause.
                self.send(FrontendMessage::Closed(self.connection), effects);
                self.connection = self.connection.next();
                effects.set_timer(Timer::Connect);
            }
            Input::Timer(Timer::Ping) => self.ping(effects),
            Input::Request { id, request } => self.serve(id, request, effects),
            Input::Message { message, .. } if message.connection() == Some(self.connection) => {
                self.on_message(message, effects);
            }
            // The message belongs to a connection that the client has abandoned.
            Input::Message { .. } => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

impl<M> Client<M> {
    /// The client's session, if it has one.
    pub fn session(&self) -> Option<SessionId> {
        self.session
    }

    /// The state of the session.
    pub fn standing(&self) -> SessionState {
        self.standing
    }

    /// The fencing token, if the client believes that it holds the lock.
    pub fn token(&self) -> Option<Zxid> {
        self.strategy.token()
    }

    /// The path of the client's node, if the client believes that it holds a [`Lock::Queue`].
    pub(crate) fn held_path(&self) -> Option<&str> {
        match &self.strategy {
            Strategy::Queue(recipe) => recipe.held_path(),
            Strategy::Share(_) => None,
        }
    }

    /// Whether the client knows that it is waiting in the lock's queue.
    pub fn waits(&self) -> bool {
        self.strategy.waits()
    }

    /// The session timeout, in milliseconds. [`Timer::Ping`] should fire after a third of it.
    pub fn timeout_ms(&self) -> u32 {
        self.timeout_ms
    }

    /// The highest zxid that the client has seen.
    pub fn seen(&self) -> Zxid {
        self.seen
    }
}

impl<M: Plain + Ord> Client<M> {
    /// Handles a request of the application.
    fn serve(&mut self, id: RequestId, request: Request, effects: &mut Effects<Self>) {
        match request {
            Request::Acquire | Request::Release => {
                effects.reply(id, Response::Noted);
                self.set_wanted(request == Request::Acquire, effects);
            }
            Request::Connect => {
                effects.reply(id, Response::Noted);
                if self.standing == SessionState::Lost {
                    self.connect(effects);
                }
            }
            Request::Read(query) => self.forward(id, ClientRequest::Read { query, watch: false }, effects),
            Request::Write(operations) => self.forward(id, ClientRequest::Write(operations), effects),
            Request::Guarded(operations) => match self.strategy.guard(operations) {
                Some(write) => self.forward(id, write, effects),
                None => effects.reply(id, Response::NotHeld),
            },
            Request::Sync => self.forward(id, ClientRequest::Sync, effects),
        }
    }

    /// Sends a request of the application to the server, if the client is connected.
    fn forward(&mut self, id: RequestId, request: ClientRequest, effects: &mut Effects<Self>) {
        if self.standing == SessionState::Connected {
            self.call(request, effects);
            self.calls.insert(self.xid, id);
        } else {
            effects.reply(id, Response::Suspended);
        }
    }

    /// Records whether the application wants the lock, and begins to acquire or release it.
    fn set_wanted(&mut self, wants: bool, effects: &mut Effects<Self>) {
        self.wants = wants;
        if !wants && self.strategy.is_idle() {
            effects.publish(Notice::Free);
            return;
        }

        // If the application acquires during a release, report `Free` now, without waiting for the server's reply.
        if wants && self.owes_free_notice {
            effects.publish(Notice::Free);
        }
        self.owes_free_notice = !wants;

        match (self.standing, self.session) {
            (SessionState::Lost, _) if wants => self.connect(effects),
            (SessionState::Connected, Some(session)) => {
                let step = if wants { self.strategy.acquire(session) } else { self.strategy.release() };
                self.run_step(step, effects);
            }
            // During a handshake, `on_connected` acts on `wants` later.
            _ => {}
        }
    }

    /// Sends the handshake of a new connection, which resumes the session if there is one, and starts its timeout.
    fn connect(&mut self, effects: &mut Effects<Self>) {
        self.standing = SessionState::Connecting;
        self.xid = 0;
        self.lock_xid = 0;
        self.awaits_pong = false;

        let Config { timeout_ms, password, .. } = self.config;
        let hello = ConnectRequest { session: self.session, password, timeout_ms };
        self.send(FrontendMessage::Hello(self.connection, hello), effects);
        effects.set_timer(Timer::Welcome);
    }

    /// Sends a message to the server of the current connection.
    #[track_caller]
    fn send(&self, message: FrontendMessage<M>, effects: &mut Effects<Self>) {
        let servers = &self.config.servers;
        if servers.is_empty() {
            return;
        }

        // Each new connection goes to the next server.
        let server = servers[self.connection.number as usize % servers.len()];
        effects.send(server, message);
    }

    /// Sends a ping, or drops the connection if the previous ping is unanswered.
    fn ping(&mut self, effects: &mut Effects<Self>) {
        if self.standing != SessionState::Connected {
            return;
        }
        if self.awaits_pong {
            self.send(FrontendMessage::Closed(self.connection), effects);
            self.suspend(effects);
            return;
        }

        self.awaits_pong = true;
        self.send(
            FrontendMessage::Call(self.connection, Call { xid: PING, request: ClientRequest::Ping }),
            effects,
        );
        effects.set_timer(Timer::Ping);
    }

    /// Handles a lost connection. The first reconnection attempt is immediate; each later one follows a pause.
    fn suspend(&mut self, effects: &mut Effects<Self>) {
        self.connection = self.connection.next();
        for id in std::mem::take(&mut self.calls).into_values() {
            effects.reply(id, Response::Unknown);
        }

        if self.standing == SessionState::Connected {
            effects.cancel_timer(Timer::Ping);
            effects.publish(Notice::Suspended);
            self.connect(effects);
        } else {
            effects.cancel_timer(Timer::Welcome);
            effects.set_timer(Timer::Connect);
        }
    }

    /// Handles a message from the server on the current connection.
    fn on_message(&mut self, message: FrontendMessage<M>, effects: &mut Effects<Self>) {
        match message {
            FrontendMessage::Welcome(_, ConnectResponse::Open { session, timeout_ms }) => {
                self.on_connected(session, timeout_ms, effects);
            }
            FrontendMessage::Welcome(_, ConnectResponse::Over) => self.on_session_lost(effects),
            FrontendMessage::Reply(_, reply) => self.on_reply(reply, effects),
            FrontendMessage::Event(_, Event::Changed(change)) => {
                let step = self.strategy.on_change(&change);
                self.run_step(step, effects);
            }
            FrontendMessage::Closed(_) => self.suspend(effects),
            FrontendMessage::Event(_, Event::Settled(settled)) => {
                let step = self.strategy.on_wait_outcome(&settled);
                self.run_step(step, effects);
            }
            // Only servers receive these.
            FrontendMessage::Log(_) | FrontendMessage::Hello(..) | FrontendMessage::Call(..) => {}
        }
    }

    /// Completes the handshake: starts the pings, and lets the lock's state machine continue where it was interrupted.
    fn on_connected(&mut self, session: SessionId, timeout_ms: u32, effects: &mut Effects<Self>) {
        self.standing = SessionState::Connected;
        self.session = Some(session);
        self.timeout_ms = timeout_ms;

        effects.cancel_timer(Timer::Welcome);
        effects.set_timer(Timer::Ping);
        effects.publish(Notice::Connected);

        let step = self.strategy.resume(self.seen, self.wants);
        self.run_step(step, effects);
    }

    /// Forgets the session and its lock. The client stays disconnected until the application asks again.
    fn on_session_lost(&mut self, effects: &mut Effects<Self>) {
        self.standing = SessionState::Lost;
        self.session = None;
        self.wants = false;
        self.owes_free_notice = false;
        self.strategy.forget();
        self.connection = self.connection.next();

        effects.cancel_timer(Timer::Welcome);
        effects.publish(Notice::Lost);
    }

    /// Passes a reply to the application or to the lock's state machine, whichever sent the request.
    fn on_reply(&mut self, reply: Reply, effects: &mut Effects<Self>) {
        let Reply { xid, zxid, body } = reply;
        self.seen = self.seen.max(zxid);
        if xid == PING {
            self.awaits_pong = false;
        }

        if let Some(id) = self.calls.remove(&xid) {
            effects.reply(id, Response::Answer(body));
        } else if xid == self.lock_xid {
            let step = self.strategy.on_reply(body);
            self.run_step(step, effects);
        }
    }

    /// Carries out a step of the lock's state machine.
    fn run_step(&mut self, mut step: Step, effects: &mut Effects<Self>) {
        // The application may have released the lock while a request was in flight.
        if !self.wants {
            let release = self.strategy.release();
            if !matches!(release, Step::Nothing) {
                step = release;
            }
        }

        match step {
            Step::Nothing => {}
            Step::Holds(token) => effects.publish(Notice::Holds(token)),
            Step::Free => {
                if self.owes_free_notice {
                    self.owes_free_notice = false;
                    effects.publish(Notice::Free);
                }
            }
            Step::Gone => self.give_up(Notice::Free, effects),
            Step::Failed => self.give_up(Notice::Failed, effects),
            Step::Call(request) => {
                self.call_for_lock(request, effects);
                return;
            }
            Step::Abandon(request) => {
                self.give_up(Notice::Failed, effects);
                self.call_for_lock(request, effects);
                return;
            }
        }

        // No request was sent. If the state machine is idle but the application wants the lock, begin to acquire it.
        if self.wants
            && let Some(session) = self.session
            && let Step::Call(request) = self.strategy.acquire(session)
        {
            self.call_for_lock(request, effects);
        }
    }

    /// Stops trying to acquire the lock, and publishes `reason`. Publishes [`Notice::Free`] instead if the
    /// application has already released the lock.
    fn give_up(&mut self, reason: Notice, effects: &mut Effects<Self>) {
        if self.owes_free_notice {
            self.owes_free_notice = false;
            effects.publish(Notice::Free);
        } else if self.wants {
            self.wants = false;
            effects.publish(reason);
        }
    }

    fn call_for_lock(&mut self, request: ClientRequest, effects: &mut Effects<Self>) {
        self.call(request, effects);
        self.lock_xid = self.xid;
    }

    fn call(&mut self, request: ClientRequest, effects: &mut Effects<Self>) {
        // After an overflow, restart at 1, because negative xids are reserved.
        self.xid = self.xid.checked_add(1).unwrap_or(1);
        self.send(FrontendMessage::Call(self.connection, Call { xid: self.xid, request }), effects);
    }
}
