//! A client of the lock service: it keeps a session, and takes a lock.
//!
//! # What its user must know
//!
//! * [`Notice::Suspended`]: the connection is gone. The client may still hold the lock, or its session may be about to end. Stop what
//!   needs the lock, or go on only where the fencing token is checked.
//! * [`Notice::Connected`]: it is back, in the same session. If it held the lock, [`Notice::Holds`] or [`Notice::Free`] follows.
//! * [`Notice::Lost`]: the session has ended. The lock is somebody else's.
//!
//! [`Notice::Holds`] bears the fencing token. Whatever the lock guards must refuse a smaller token than one that it has seen: a
//! client can be paused at any moment, and learn of its loss only after its next write.
//!
//! # Recipes
//!
//! | what it is for | how |
//! |---|---|
//! | one at a time | [`Lock::exclusive`] |
//! | a limited number at a time | [`Lock::permit`] |
//! | many who read, or one who writes | [`Lock::reader`], [`Lock::writer`] |
//! | an election, also with clients of ZooKeeper | [`Lock::Queue`], with the address as data |
//! | a barrier | whoever keeps it closed holds [`Lock::writer`]; whoever waits takes [`Lock::reader`], and passes once it has it |
//! | a queue of work | the tasks are nodes; a worker takes them as holder of a lock, with [`Request::Guarded`]: see the example `queue` |
//!
//! | file | what it holds |
//! |---|---|
//! | `message.rs` | what its user asks for, and is told |
//! | `lock.rs` | the lock that it takes: exclusive, shared, one of several permits |
//! | `share.rs` | the way to a lock of one round trip |
//! | `recipe.rs` | the way to a lock of the recipe |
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
use lock::Way;
use quorate_machine::{Connection, Effects, Input, Machine, NodeId, Plain, RequestId};
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, marker::PhantomData};

/// The next thing to do for the lock.
enum Step {
    Nothing,
    Call(ClientRequest),
    Holds(Zxid),
    Free,
    /// Somebody has deleted its node.
    Gone,
    /// It may not read the queue or leave it, so it cannot wait in it. This request takes its node out.
    Abandon(ClientRequest),
    Failed,
}

/// The state of the session, as the client knows it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum SessionState {
    /// It waits for its session.
    Connecting,
    /// It has its session.
    Connected,
    /// The session has ended. The next wish opens another.
    Lost,
}

/// The number of a ping, as in ZooKeeper.
const PING: i32 = -2;

/// A client with one lock. `M` is a message of the servers' log, which a client never sees.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
#[serde(bound = "")]
pub struct Client<M> {
    config: Config,
    on: Connection,
    standing: SessionState,
    session: Option<SessionId>,
    /// The newest state that it has seen.
    seen: Zxid,
    way: Way,
    /// Its user wants the lock.
    wants: bool,
    /// Its user has given the lock back, and is to be told when that is done.
    owes: bool,
    /// The number of its last call on this connection.
    xid: i32,
    /// The last call for the lock. Answers to earlier ones are of no interest any more.
    asked: i32,
    /// The calls of its user that are not answered.
    calls: BTreeMap<i32, RequestId>,
    /// The server owes it the answer to a ping.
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
            way: Way::new(config.lock.clone()),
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
                self.hear(message, effects);
            }
            // Of a connection that it has given up.
            Input::Message { .. } => {}
        }
    }

    fn persist((): &mut (), (): &()) {}
}

// To look at.
impl<M> Client<M> {
    /// Its session, if it has one.
    pub fn session(&self) -> Option<SessionId> {
        self.session
    }

    /// The state of the session.
    pub fn standing(&self) -> SessionState {
        self.standing
    }

    /// The token with which it holds the lock, as far as it knows.
    pub fn token(&self) -> Option<Zxid> {
        self.way.token()
    }

    /// Is it in the queue, and was it told so?
    pub fn waits(&self) -> bool {
        self.way.waits()
    }

    /// The timeout of its session, in milliseconds. [`Timer::Ping`] should fire after a third of it.
    pub fn timeout_ms(&self) -> u32 {
        self.timeout_ms
    }

    /// The newest state that it has seen.
    pub fn seen(&self) -> Zxid {
        self.seen
    }
}

impl<M: Plain + Ord> Client<M> {
    fn serve(&mut self, id: RequestId, request: Request, effects: &mut Effects<Self>) {
        let wish = match request {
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
        match wish {
            None => effects.reply(id, Response::NotHeld),
            Some(_) if self.standing != SessionState::Connected => effects.reply(id, Response::Suspended),
            Some(wish) => {
                self.call(wish, effects);
                self.calls.insert(self.xid, id);
            }
        }
    }

    fn want(&mut self, wants: bool, effects: &mut Effects<Self>) {
        self.wants = wants;
        if !wants && self.way.is_idle() {
            return effects.publish(Notice::Free);
        }
        // To want the lock again ends the wait for the answer to the last release.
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
        (self.xid, self.asked, self.is_unheard) = (0, 0, false);
        let Config { timeout_ms, password, .. } = self.config;
        let hello = ConnectRequest { session: self.session, password, timeout_ms };
        self.send(FrontendMessage::Hello(self.on, hello), effects);
        effects.set_timer(Timer::Welcome);
    }

    /// To the server of this connection.
    fn send(&self, line: FrontendMessage<M>, effects: &mut Effects<Self>) {
        let servers = &self.config.servers;
        if let Some(server) = servers.get(self.on.number as usize % servers.len().max(1)) {
            effects.send(*server, line);
        }
    }

    /// A server that has not answered the last ping is given up.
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

    /// The connection is gone. The first attempt to get another follows at once, and each later one after a pause.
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

    fn hear(&mut self, line: FrontendMessage<M>, effects: &mut Effects<Self>) {
        match line {
            FrontendMessage::Welcome(_, ConnectResponse::Open { session, timeout_ms }) => {
                (self.standing, self.timeout_ms) = (SessionState::Connected, timeout_ms);
                effects.cancel_timer(Timer::Welcome);
                effects.set_timer(Timer::Ping);
                effects.publish(Notice::Connected);
                self.session = Some(session);
                let step = self.way.resume(self.seen, self.wants);
                self.take(step, effects);
            }
            FrontendMessage::Welcome(_, ConnectResponse::Over) => {
                (self.standing, self.session) = (SessionState::Lost, None);
                (self.wants, self.owes) = (false, false);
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
                    let step = self.way.hear(body);
                    self.take(step, effects);
                }
            }
            FrontendMessage::Event(_, Event::Changed(change)) => {
                let step = self.way.notice(&change);
                self.take(step, effects);
            }
            FrontendMessage::Closed(_) => self.suspend(effects),
            FrontendMessage::Event(_, Event::Settled(settled)) => {
                let step = self.way.settle(&settled);
                self.take(step, effects);
            }
            FrontendMessage::Log(_)
            | FrontendMessage::Hello(..)
            | FrontendMessage::Call(..)
            | FrontendMessage::Born => {}
        }
    }

    fn take(&mut self, step: Step, effects: &mut Effects<Self>) {
        // The user may have changed its mind while something was under way.
        let given_up = if self.wants { Step::Nothing } else { self.way.release() };
        let call = match if matches!(given_up, Step::Nothing) { step } else { given_up } {
            Step::Nothing => None,
            Step::Call(wish) => Some(wish),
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
            Step::Abandon(wish) => {
                self.give_up(Notice::Failed, effects);
                Some(wish)
            }
        };
        let again = || Some((self.wants, self.session?)).filter(|(wants, _)| *wants);
        match (call, again()) {
            (Some(wish), _) => self.call_for_lock(wish, effects),
            (None, Some((_, session))) => {
                if let Step::Call(wish) = self.way.acquire(session) {
                    self.call_for_lock(wish, effects);
                }
            }
            (None, None) => {}
        }
    }

    /// The lock cannot be had, for this reason. A user that has given it back anyway is told that it is free.
    fn give_up(&mut self, reason: Notice, effects: &mut Effects<Self>) {
        if std::mem::take(&mut self.owes) {
            effects.publish(Notice::Free);
        } else if std::mem::take(&mut self.wants) {
            effects.publish(reason);
        }
    }

    fn call_for_lock(&mut self, wish: ClientRequest, effects: &mut Effects<Self>) {
        self.call(wish, effects);
        self.asked = self.xid;
    }

    fn call(&mut self, wish: ClientRequest, effects: &mut Effects<Self>) {
        // Negative numbers have a meaning of their own.
        self.xid = self.xid.checked_add(1).unwrap_or(1);
        self.send(FrontendMessage::Call(self.on, Call { xid: self.xid, wish }), effects);
    }
}

#[doc(hidden)]
pub use crate::renamed::lock_client::*;
