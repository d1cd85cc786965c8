//! The session of `quorated lock`: the lock client with its timers, and the renewals of its lease.

use crate::lock::client::{Client, Config, Lock, Notice, Request, SessionState, Timer};
use crate::lock::{self, Create, Grant, Lifetime, Operation, Operations};
use crate::node::{Body, Error, LeaseState, LockClient, LockLease, Message};
use quorate_machine::{Connection, Driver, NodeId, Output, RequestId};
use std::collections::BTreeMap;

/// The id of the lease's requests.
const RENEWAL: RequestId = RequestId(1);

/// The id of requests whose responses nobody waits for.
const UNANSWERED: RequestId = RequestId(0);

/// The pause before the next server is tried.
const RETRY_MS: u64 = 100;

/// Why a [`LockSession`] gives up waiting for its lock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum LockFailure {
    /// No server has opened a session within its timeout.
    NoSession,
    /// The cluster has refused a request.
    Refused(lock::Error),
}

/// A session that acquires one lock. After each call, the program sends [`LockSession::take_messages`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct LockSession {
    driver: Driver<LockClient>,
    lease: LockLease,
    config: Config,
    /// When each armed timer fires.
    timers: BTreeMap<Timer, u64>,
    messages: Vec<(NodeId, Message)>,
    /// The newest connection, with its server.
    link: Option<(NodeId, Connection)>,
    started_at: u64,
    has_connected: bool,
    /// The notice with which the client has stopped trying.
    ending: Option<Notice>,
    /// Whether this connection has asked for the creation of the folder.
    has_created_folder: bool,
    /// The last refusal that is no part of the normal course.
    refusal: Option<lock::Error>,
}

impl LockSession {
    /// Begins to connect, and to acquire the lock.
    pub fn open(config: &Config, id: NodeId, now: u64) -> LockSession {
        let mut session = LockSession {
            driver: Driver::start(config, id, &(), &mut Vec::new()),
            lease: LockLease::default(),
            config: config.clone(),
            timers: BTreeMap::new(),
            messages: Vec::new(),
            link: None,
            started_at: now,
            has_connected: false,
            ending: None,
            has_created_folder: false,
            refusal: None,
        };

        session.request(UNANSWERED, Request::Acquire, now);
        session
    }

    /// The client, which knows the state of its session and of its lock.
    pub fn client(&self) -> &Client<()> {
        self.driver.machine().client()
    }

    /// What the holder may do now.
    pub fn lease(&self, now: u64) -> LeaseState {
        self.lease.state(self.client(), now)
    }

    /// Whether the client has a session and a connection.
    pub fn is_connected(&self) -> bool {
        self.client().standing() == SessionState::Connected
    }

    /// Whether it ever had them.
    pub fn has_connected(&self) -> bool {
        self.has_connected
    }

    /// Whether the client has released the lock, or stopped trying to acquire it.
    pub fn has_ended(&self) -> bool {
        self.ending.is_some()
    }

    /// The time since the session began to connect.
    pub fn elapsed_ms(&self, now: u64) -> u64 {
        now - self.started_at
    }

    /// The messages to send, each with its server.
    pub fn take_messages(&mut self) -> Vec<(NodeId, Message)> {
        std::mem::take(&mut self.messages)
    }

    /// Handles a server's message, or [`Message::Closed`] for a connection that has failed.
    pub fn receive(&mut self, from: NodeId, message: Message, now: u64) {
        if let Message::Reply { body: Body::Refused(Error::Tree(error)), .. } = message
            && !matches!(error, lock::Error::NoNode | lock::Error::NodeExists)
        {
            self.refusal = Some(error);
        }
        self.drive(now, |driver, outputs| driver.message(from, message, outputs));
    }

    /// The longest time between two calls of [`LockSession::poll`].
    pub fn poll_ms(&self) -> u64 {
        (self.timeout_ms() / 40).clamp(1, RETRY_MS)
    }

    /// Fires a timer that is due, and renews the lease. Must also follow each message.
    pub fn poll(&mut self, now: u64) {
        if let Some((&timer, _)) = self.timers.iter().find(|(_, due)| **due <= now) {
            self.timers.remove(&timer);
            self.drive(now, |driver, outputs| driver.timer(timer, outputs));
        }

        self.leave_stalled_server(now);
        if let Some(request) = self.lease.next_request(self.driver.machine().client(), now) {
            self.request(RENEWAL, request, now);
        }
    }

    /// Makes a client that has stopped trying queue again.
    ///
    /// # Errors
    /// If that cannot help.
    pub fn keep_trying(&mut self, now: u64) -> Result<(), LockFailure> {
        if !self.has_connected && self.elapsed_ms(now) >= self.timeout_ms() {
            return Err(LockFailure::NoSession);
        }

        let Some(ending) = self.ending.take() else { return Ok(()) };
        if ending == Notice::Failed {
            if self.has_created_folder || self.refusal.is_some() {
                return Err(LockFailure::Refused(self.refusal.unwrap_or(lock::Error::NoNode)));
            }
            self.create_folder(now);
        }

        self.lease = LockLease::default();
        self.request(UNANSWERED, Request::Acquire, now);
        Ok(())
    }

    /// Begins to release the lock. Returns how long to wait for [`LockSession::has_ended`], before leaving the lock to expire.
    pub fn release(&mut self, now: u64) -> u64 {
        self.ending = None;
        self.request(UNANSWERED, Request::Release, now);
        self.timeout_ms() / 3
    }

    /// A server without a quorum still answers pings, but no renewal. The holder then tries another, if there is one.
    fn leave_stalled_server(&mut self, now: u64) {
        let limit_ms = self.duration_ms(Timer::Welcome);
        let is_stalled = self.lease.renewing_since().is_some_and(|since| now - since >= limit_ms);

        if is_stalled
            && self.config.servers.len() > 1
            && let Some((server, connection)) = self.link
        {
            self.messages.push((server, Message::Closed(connection)));
            self.receive(server, Message::Closed(connection), now);
        }
    }

    fn timeout_ms(&self) -> u64 {
        self.client().timeout_ms().into()
    }

    /// Asks for the folder and each of its ancestors. These writes take effect before any later one.
    fn create_folder(&mut self, now: u64) {
        self.has_created_folder = self.is_connected();
        let Lock::Queue { folder, .. } = self.config.lock.clone() else { return };

        let mut path = String::new();
        for name in folder.split('/').skip(1) {
            path = format!("{path}/{name}");
            let create = Create {
                path: path.clone(),
                data: Vec::new().into(),
                acl: Grant::open(),
                lifetime: Lifetime::Persistent,
                sequential: false,
            };
            self.request(UNANSWERED, Request::Write(Operations::One(Operation::Create(create))), now);
        }
    }

    fn request(&mut self, id: RequestId, request: Request, now: u64) {
        self.drive(now, |driver, outputs| driver.request(id, request, outputs));
    }

    fn drive(&mut self, now: u64, input: impl FnOnce(&mut Driver<LockClient>, &mut Vec<Output<LockClient>>)) {
        let mut outputs = Vec::new();
        input(&mut self.driver, &mut outputs);

        for output in outputs {
            match output {
                Output::Send { to, message } => {
                    if let Message::Connect(connection, _) = message {
                        self.link = Some((to, connection));
                    }
                    self.messages.push((to, message));
                }
                Output::SetTimer(timer) => _ = self.timers.insert(timer, now + self.duration_ms(timer)),
                Output::CancelTimer(timer) => _ = self.timers.remove(&timer),
                Output::Reply { id: RENEWAL, response } => self.lease.on_response(&response),
                Output::Publish(Notice::Connected) => {
                    self.has_connected = true;
                    self.has_created_folder = false;
                }
                Output::Publish(notice @ (Notice::Free | Notice::Lost | Notice::Failed)) => {
                    self.ending = Some(notice)
                }
                Output::Publish(_) | Output::Reply { .. } | Output::Write(()) => {}
            }
        }
    }

    /// A silent server is left within a fifth of the session timeout, so that another can renew the lease in time.
    fn duration_ms(&self, timer: Timer) -> u64 {
        match timer {
            Timer::Connect => RETRY_MS,
            Timer::Welcome => self.timeout_ms() / 5,
            Timer::Ping => self.timeout_ms() / 10,
        }
    }
}
