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
//! | work queue | tasks are nodes; a worker holds a lock and claims them with [`Request::Guarded`] (see the example `queue`) |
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

pub use lock::Lock;
pub use message::{Config, Notice, Request, Response, Timer};

use super::{
    frontend::{Call, ClientRequest, ConnectRequest, ConnectResponse, Event, FrontendMessage, Reply},
    message::{SessionId, Zxid},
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
    on: Connection,
    standing: SessionState,
    session: Option<SessionId>,
    /// The highest zxid that the client has seen.
    seen: Zxid,
    way: Strategy,
    /// Whether the application wants the lock.
    wants: bool,
    /// Whether the application has released the lock and still awaits a [`Notice::Free`].
    owes: bool,
    /// The xid of the last request on this connection.
    xid: i32,
    /// The xid of the last request that concerns the lock. Replies to earlier such requests are ignored.
    asked: i32,
    /// The application's unanswered requests, by xid.
    calls: BTreeMap<i32, RequestId>,
    /// Whether the last ping is still unanswered.
    is_unheard: bool,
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
            on: Connection { client, number: 0 },
            standing: SessionState::Lost,
            session: None,
            seen: Zxid(0),
            way: Strategy::new(config.lock.clone()),
            wants: false,
            owes: false,
            xid: 0,
            asked: 0,
            calls: BTreeMap::new(),
            is_unheard: false,
            timeout_ms: config.timeout_ms,
            line: PhantomData,
        }
    }

    fn handle(&mut self, input: Input<Self>, effects: &mut Effects<Self>) {
        match input {
            Input::Start => {}
            Input::Timer(Timer::Connect) => self.connect(effects),
            Input::Timer(Timer::Welcome) => {
                self.send(FrontendMessage::Closed(self.on), effects);
                self.on = self.on.next();
                effects.set_timer(Timer::Connect);
            }
            Input::Timer(Timer::Ping) => self.ping(effects),
            Input::Request { id, request } => self.serve(id, request, effects),
            Input::Message { message, .. } if message.connection() == Some(self.on) => {
                self.on_message(message, effects);
            }
            // The message belongs to a connection that the client has abandoned.
            Input::Message { .. } => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

impl<M> Client<M> {
    /// Makes a [`Lock::Queue`] name its nodes `<session>-<attempt>__lock__<number>`, without the prefix that Curator needs. Curator's
    /// `InterProcessMutex` can then hold the lock at the same time as this client.
    #[must_use]
    pub fn with_short_names(self) -> Self {
        Client { way: self.way.without_ranks(), ..self }
    }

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
        self.way.token()
    }

    /// Whether the client knows that it is waiting in the lock's queue.
    pub fn waits(&self) -> bool {
        self.way.waits()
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
    fn serve(&mut self, id: RequestId, request: Request, effects: &mut Effects<Self>) {
        let request = match request {
            Request::Acquire | Request::Release => {
                effects.reply(id, Response::Noted);
                return self.want(request == Request::Acquire, effects);
            }
            Request::Connect => {
                effects.reply(id, Response::Noted);
                return if self.standing == SessionState::Lost {
                    self.connect(effects)
                };
            }
            Request::Read(query) => Some(ClientRequest::Read { query, watch: false }),
            Request::Write(operations) => Some(ClientRequest::Write(operations)),
            Request::Guarded(operations) => self.way.guard(operations),
            Request::Sync => Some(ClientRequest::Sync),
        };

        match request {
            None => effects.reply(id, Response::NotHeld),
            Some(_) if self.standing != SessionState::Connected => effects.reply(id, Response::Suspended),
            Some(request) => {
                self.call(request, effects);
                self.calls.insert(self.xid, id);
            }
        }
    }

    fn want(&mut self, wants: bool, effects: &mut Effects<Self>) {
        self.wants = wants;
        if !wants && self.way.is_idle() {
            return effects.publish(Notice::Free);
        }

        // If the application acquires during a release, report `Free` now, without waiting for the server's reply.
        if std::mem::replace(&mut self.owes, !wants) && wants {
            effects.publish(Notice::Free);
        }

        match (self.standing, self.session) {
            (SessionState::Lost, _) if wants => self.connect(effects),
            (SessionState::Connected, Some(session)) => {
                let step = if wants { self.way.acquire(session) } else { self.way.release() };
                self.take(step, effects);
            }
            _ => {}
        }
    }

    fn connect(&mut self, effects: &mut Effects<Self>) {
        self.standing = SessionState::Connecting;
        self.xid = 0;
        self.asked = 0;
        self.is_unheard = false;
        let Config { timeout_ms, password, .. } = self.config;
        let hello = ConnectRequest { session: self.session, password, timeout_ms };
        self.send(FrontendMessage::Hello(self.on, hello), effects);
        effects.set_timer(Timer::Welcome);
    }

    /// Sends a message to the server of the current connection.
    fn send(&self, message: FrontendMessage<M>, effects: &mut Effects<Self>) {
        let servers = &self.config.servers;
        if let Some(server) = servers.get(self.on.number as usize % servers.len().max(1)) {
            effects.send(*server, message);
        }
    }

    /// Sends a ping, or drops the connection if the previous ping is unanswered.
    fn ping(&mut self, effects: &mut Effects<Self>) {
        if self.standing != SessionState::Connected {
            return;
        }
        if self.is_unheard {
            self.send(FrontendMessage::Closed(self.on), effects);
            return self.suspend(effects);
        }

        self.is_unheard = true;
        self.send(FrontendMessage::Call(self.on, Call { xid: PING, wish: ClientRequest::Ping }), effects);
        effects.set_timer(Timer::Ping);
    }

    /// Handles a lost connection. The first reconnection attempt is immediate; each later one follows a pause.
    fn suspend(&mut self, effects: &mut Effects<Self>) {
        self.on = self.on.next();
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

    fn on_message(&mut self, message: FrontendMessage<M>, effects: &mut Effects<Self>) {
        match message {
            FrontendMessage::Welcome(_, ConnectResponse::Open { session, timeout_ms }) => {
                self.standing = SessionState::Connected;
                self.timeout_ms = timeout_ms;
                effects.cancel_timer(Timer::Welcome);
                effects.set_timer(Timer::Ping);
                effects.publish(Notice::Connected);
                self.session = Some(session);
                let step = self.way.resume(self.seen, self.wants);
                self.take(step, effects);
            }
            FrontendMessage::Welcome(_, ConnectResponse::Over) => {
                self.standing = SessionState::Lost;
                self.session = None;
                self.wants = false;
                self.owes = false;
                self.way.forget();
                effects.cancel_timer(Timer::Welcome);
                self.on = self.on.next();
                effects.publish(Notice::Lost);
            }
            FrontendMessage::Reply(_, Reply { xid, zxid, body }) => {
                self.seen = self.seen.max(zxid);
                self.is_unheard &= xid != PING;
                if let Some(id) = self.calls.remove(&xid) {
                    effects.reply(id, Response::Answer(body));
                } else if xid == self.asked {
                    let step = self.way.on_reply(body);
                    self.take(step, effects);
                }
            }
            FrontendMessage::Event(_, Event::Changed(change)) => {
                let step = self.way.on_change(&change);
                self.take(step, effects);
            }
            FrontendMessage::Closed(_) => self.suspend(effects),
            FrontendMessage::Event(_, Event::Settled(settled)) => {
                let step = self.way.on_wait_outcome(&settled);
                self.take(step, effects);
            }
            FrontendMessage::Log(_)
            | FrontendMessage::Hello(..)
            | FrontendMessage::Call(..)
            | FrontendMessage::Born => {}
        }
    }

    fn take(&mut self, step: Step, effects: &mut Effects<Self>) {
        // The application may have released the lock while a request was in flight.
        let given_up = if self.wants { Step::Nothing } else { self.way.release() };
        let call = match if matches!(given_up, Step::Nothing) { step } else { given_up } {
            Step::Nothing => None,
            Step::Call(request) => Some(request),
            Step::Holds(token) => {
                effects.publish(Notice::Holds(token));
                None
            }
            Step::Free => {
                if std::mem::take(&mut self.owes) {
                    effects.publish(Notice::Free);
                }
                None
            }
            Step::Gone => {
                self.give_up(Notice::Free, effects);
                None
            }
            Step::Failed => {
                self.give_up(Notice::Failed, effects);
                None
            }
            Step::Abandon(request) => {
                self.give_up(Notice::Failed, effects);
                Some(request)
            }
        };

        let again = || Some((self.wants, self.session?)).filter(|(wants, _)| *wants);
        match (call, again()) {
            (Some(request), _) => self.call_for_lock(request, effects),
            (None, Some((_, session))) => {
                if let Step::Call(request) = self.way.acquire(session) {
                    self.call_for_lock(request, effects);
                }
            }
            (None, None) => {}
        }
    }

    /// Stops trying to acquire the lock, and publishes `reason`. Publishes [`Notice::Free`] instead if the
    /// application has already released the lock.
    fn give_up(&mut self, reason: Notice, effects: &mut Effects<Self>) {
        if std::mem::take(&mut self.owes) {
            effects.publish(Notice::Free);
        } else if std::mem::take(&mut self.wants) {
            effects.publish(reason);
        }
    }

    fn call_for_lock(&mut self, request: ClientRequest, effects: &mut Effects<Self>) {
        self.call(request, effects);
        self.asked = self.xid;
    }

    fn call(&mut self, request: ClientRequest, effects: &mut Effects<Self>) {
        // After an overflow, restart at 1, because negative xids are reserved.
        self.xid = self.xid.checked_add(1).unwrap_or(1);
        self.send(FrontendMessage::Call(self.on, Call { xid: self.xid, wish: request }), effects);
    }
}

#[doc(hidden)]
pub use crate::renamed::lock_client::*;
