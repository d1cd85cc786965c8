//! The session of the `quorated lock` command. It drives the lock client, fires the client's timers, and
//! renews the lock's lease.

use crate::lock::client::{Client, Config, Lock, Notice, Request, SessionState, Timer};
use crate::lock::{self, Create, Grant, Lifetime, Operation, Operations};
use crate::node::{Body, Error, LeaseState, LockClient, LockLease, Message};
use quorate_machine::{Connection, Driver, NodeId, Output, RequestId};
use std::collections::BTreeMap;

/// The request id for the requests that renew the lease.
const RENEWAL: RequestId = RequestId(1);

/// The request id for requests whose responses are ignored.
const UNANSWERED: RequestId = RequestId(0);

/// The pause before the next server is tried.
const RETRY_MS: u64 = 100;

/// The maximum number of times that the handshake timeout is lengthened. It is lengthened each time a
/// handshake times out, and reset when the client connects.
const MAX_HANDSHAKE_BACKOFFS: u64 = 4;

/// Why a [`LockSession`] gives up waiting for its lock.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
#[non_exhaustive]
pub enum LockFailure {
    /// No server opened a session within the session timeout.
    NoSession,
    /// The cluster has refused a request.
    Refused(lock::Error),
}

/// A session that acquires one lock. After each method call, the caller must send the messages from
/// [`LockSession::take_messages`].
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
    /// The number of handshakes that have timed out since the client was last connected.
    handshake_timeouts: u64,
    /// Why the client stopped holding or acquiring the lock: `Free`, `Lost` or `Failed`.
    ending: Option<Notice>,
    /// Whether the client has already tried to create the lock's parent znode on the current connection.
    has_created_folder: bool,
    /// The last unexpected error from a server. `NoNode` and `NodeExists` are normal in the lock recipe, and
    /// are not recorded.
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
            handshake_timeouts: 0,
            ending: None,
            has_created_folder: false,
            refusal: None,
        };

        session.request(UNANSWERED, Request::Acquire, now);
        session
    }

    /// The wrapped lock client, which has the state of the session and of the lock.
    pub fn client(&self) -> &Client<()> {
        self.driver.machine().client()
    }

    /// The state of the lock's lease at the time `now`.
    pub fn lease(&self, now: u64) -> LeaseState {
        self.lease.state(self.client(), now)
    }

    /// Whether the client has a session and a connection.
    pub fn is_connected(&self) -> bool {
        self.client().standing() == SessionState::Connected
    }

    /// Whether the client has ever had a session and a connection.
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

    /// The maximum interval that the caller may leave between two calls of [`LockSession::poll`], in
    /// milliseconds.
    pub fn poll_ms(&self) -> u64 {
        (self.timeout_ms() / 40).clamp(1, RETRY_MS)
    }

    /// Fires a timer that is due, and renews the lease. Call it periodically, and also after each received
    /// message.
    pub fn poll(&mut self, now: u64) {
        if let Some((&timer, _)) = self.timers.iter().find(|(_, due)| **due <= now) {
            self.timers.remove(&timer);
            if timer == Timer::Welcome {
                self.handshake_timeouts += 1;
            }
            self.drive(now, |driver, outputs| driver.timer(timer, outputs));
        }

        self.leave_stalled_server(now);
        if let Some(request) = self.lease.next_request(self.driver.machine().client(), now) {
            self.request(RENEWAL, request, now);
        }
    }

    /// Tries again to acquire the lock, if the previous attempt has ended. If that attempt ended with
    /// `Failed`, the lock's parent znodes may be missing, so they are created first.
    ///
    /// # Errors
    /// If no session was opened in time, or the cluster refused a request in a way that a retry cannot fix.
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

    /// Begins to release the lock. Returns the number of milliseconds to wait for [`LockSession::has_ended`].
    /// After that, the caller should give up and let the session expire.
    pub fn release(&mut self, now: u64) -> u64 {
        self.ending = None;
        self.request(UNANSWERED, Request::Release, now);
        self.timeout_ms() / 3
    }

    /// Disconnects from a server that has left a lease renewal unanswered for too long, so that the client
    /// tries another server. The client's ping timeout would not detect such a server, because a server
    /// without a quorum still answers pings.
    fn leave_stalled_server(&mut self, now: u64) {
        let is_stalled =
            self.lease.renewing_since().is_some_and(|since| now - since >= self.reply_timeout_ms(since));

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

    /// Sends a create request for the lock's parent znode and for each of its ancestors. There is no need to
    /// wait for the replies, because a session's writes execute in order.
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
                Output::SetTimer(timer) => _ = self.timers.insert(timer, now + self.duration_ms(timer, now)),
                Output::CancelTimer(timer) => _ = self.timers.remove(&timer),
                Output::Reply { id: RENEWAL, response } => self.lease.on_response(&response),
                Output::Publish(Notice::Connected) => {
                    self.has_connected = true;
                    self.handshake_timeouts = 0;
                    self.has_created_folder = false;
                }
                Output::Publish(notice @ (Notice::Free | Notice::Lost | Notice::Failed)) => {
                    self.ending = Some(notice)
                }
                Output::Publish(_) | Output::Reply { .. } | Output::Write(()) => {}
            }
        }
    }

    /// How long the client waits for the reply to a handshake or a renewal that it sends at the time `sent`.
    ///
    /// The timeout starts at a fifth of the session timeout. It grows while handshakes time out, because a
    /// handshake needs a commit, and switching servers does not help if slow disks delay that commit. If the
    /// client holds the lock and knows several servers, the timeout is at most half of the remaining lease.
    /// That leaves time to reach a working server, even after several unresponsive ones.
    fn reply_timeout_ms(&self, sent: u64) -> u64 {
        let backoff_ms = self.timeout_ms() / 10 * self.handshake_timeouts.min(MAX_HANDSHAKE_BACKOFFS);
        let usual_ms = self.timeout_ms() / 5 + backoff_ms;

        match self.lease.remaining_ms(self.client(), sent) {
            Some(remaining_ms) if self.config.servers.len() > 1 => usual_ms.min(remaining_ms / 2),
            _ => usual_ms,
        }
    }

    fn duration_ms(&self, timer: Timer, now: u64) -> u64 {
        match timer {
            Timer::Connect => RETRY_MS,
            Timer::Welcome => self.reply_timeout_ms(now),
            Timer::Ping => self.timeout_ms() / 10,
        }
    }
}
