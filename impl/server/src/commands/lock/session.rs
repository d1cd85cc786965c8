//! Drives the lock client: its connections, its timers, and the renewals of its lease.

use super::arguments::Arguments;
use super::connection::{Dial, Incoming, Link};
use super::login::{Denial, Login};
use anyhow::{Result, bail};
use quorate_core::lock::client::{Client, Config, Lock, Notice, Request, SessionState, Timer};
use quorate_core::lock::{self, Create, Grant, Lifetime, Operation, Operations, Password, Zxid};
use quorate_core::node::{Body, ClientRequest, Error, LeaseState, LockClient, LockLease, Message};
use quorate_machine::{Driver, NodeId, Output, RequestId};
use quorate_net::address::Address;
use rustix::time::{ClockId, clock_gettime};
use rustls::ClientConfig;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// The id of the lease's requests.
const RENEWAL: RequestId = RequestId(1);

/// The id of requests whose responses nobody waits for.
const UNANSWERED: RequestId = RequestId(0);

/// The pause before the next server is tried.
const RETRY_MS: u64 = 100;

/// A lease also runs out while the machine is suspended.
#[cfg(target_os = "linux")]
const CLOCK: ClockId = ClockId::Boottime;
#[cfg(not(target_os = "linux"))]
const CLOCK: ClockId = ClockId::Monotonic;

pub(super) struct Session {
    driver: Driver<LockClient>,
    lease: LockLease,
    folder: String,
    /// The servers, by node id.
    servers: Vec<Server>,
    tls: Option<Arc<ClientConfig>>,
    login: Option<Login>,
    /// Why a server has ended the last connection, if it was for the credentials.
    denial: Option<Denial>,
    /// The connection, with its server.
    link: Option<(NodeId, Link)>,
    password: Vec<u8>,
    /// When each armed timer fires.
    timers: BTreeMap<Timer, u64>,
    started_ms: u64,
    has_connected: bool,
    /// The notice with which the client has stopped trying.
    ending: Option<Notice>,
    /// Whether this connection has asked for the creation of the folder.
    has_created_folder: bool,
    /// The last refusal that is no part of the normal course.
    refusal: Option<lock::Error>,
}

struct Server {
    address: Address,
    /// Why the last attempt to use it failed.
    error: Option<anyhow::Error>,
    is_unreachable: bool,
}

fn now_ms() -> u64 {
    let now = clock_gettime(CLOCK);
    now.tv_sec as u64 * 1_000 + now.tv_nsec as u64 / 1_000_000
}

impl Session {
    /// Begins to connect, and to acquire the lock.
    pub(super) fn open(arguments: &Arguments) -> Result<Session> {
        let folder = arguments.path.clone();
        let data = format!("quorated lock, process {}", std::process::id()).into_bytes().into();
        let config = Config {
            servers: (0..u16::try_from(arguments.servers.len())?).map(NodeId).collect(),
            timeout_ms: arguments.session_timeout_ms,
            password: Password::default(),
            lock: Lock::Queue { folder: folder.clone(), data },
        };

        let server = |address| Server { address, error: None, is_unreachable: false };
        let mut session = Session {
            driver: Driver::start(&config, NodeId(u16::MAX), &(), &mut Vec::new()),
            lease: LockLease::default(),
            folder,
            servers: arguments.servers.iter().cloned().map(server).collect(),
            tls: arguments.tls_config()?.map(Arc::new),
            login: arguments.login()?,
            denial: None,
            link: None,
            password: config.password.to_vec(),
            timers: BTreeMap::new(),
            started_ms: now_ms(),
            has_connected: false,
            ending: None,
            has_created_folder: false,
            refusal: None,
        };

        session.request(UNANSWERED, Request::Acquire);
        Ok(session)
    }

    pub(super) fn token(&self) -> Option<Zxid> {
        self.client().token()
    }

    pub(super) fn lease(&self) -> LeaseState {
        self.lease.state(self.client(), now_ms())
    }

    pub(super) fn is_queued(&self) -> bool {
        self.client().waits()
    }

    pub(super) fn elapsed_ms(&self) -> u64 {
        now_ms() - self.started_ms
    }

    /// Why the client does not have the lock yet.
    pub(super) fn delay(&self) -> String {
        if self.is_connected() {
            let cause =
                if self.is_queued() { "another client holds it" } else { "the server has not answered" };
            return cause.to_owned();
        }

        let describe = |Server { address, error, .. }: &Server| match error {
            Some(error) => format!("{address}: {error}"),
            None => format!("{address}: no answer"),
        };
        self.servers.iter().map(describe).collect::<Vec<_>>().join("; ")
    }

    /// Handles the next message or timer. Returns within a fortieth of the session timeout, and may be cancelled.
    pub(super) async fn step(&mut self) {
        let pause = Duration::from_millis((self.timeout_ms() / 40).clamp(1, RETRY_MS));
        self.step_within(pause).await;
    }

    /// Like [`Self::step`], but waits for a message only for `pause`.
    pub(super) async fn step_within(&mut self, pause: Duration) {
        let incoming = async {
            match &mut self.link {
                Some((server, link)) => (*server, link.receive().await),
                None => std::future::pending().await,
            }
        };
        if let Ok((server, incoming)) = timeout(pause, incoming).await {
            self.receive(server, incoming);
        }

        if let Some((&timer, _)) = self.timers.iter().find(|(_, due_ms)| **due_ms <= now_ms()) {
            self.timers.remove(&timer);
            self.drive(|driver, outputs| driver.timer(timer, outputs));
        }
        if let Some(request) = self.lease.next_request(self.driver.machine().client(), now_ms()) {
            self.request(RENEWAL, request);
        }
    }

    /// Makes a client that has stopped trying queue again. Fails if that cannot help.
    pub(super) fn keep_trying(&mut self) -> Result<()> {
        if let Some(denial) = self.denial {
            bail!(denial);
        }

        let is_hopeless =
            self.servers.iter().all(|server| server.is_unreachable) || self.elapsed_ms() >= self.timeout_ms();
        if !self.has_connected && is_hopeless {
            bail!("no server opens a session: {}", self.delay());
        }

        let Some(ending) = self.ending.take() else { return Ok(()) };
        if ending == Notice::Failed {
            if let Some(error @ lock::Error::QuotaExceeded) = self.refusal {
                bail!("{error}; `quorated status` shows whether the cluster has reached its quota");
            }
            if self.has_created_folder || self.refusal.is_some() {
                bail!(self.refusal.unwrap_or(lock::Error::NoNode));
            }
            self.create_folder();
        }

        self.lease = LockLease::default();
        self.request(UNANSWERED, Request::Acquire);
        Ok(())
    }

    /// Releases the lock, and ends the session. If that takes too long, the session's expiry does both.
    pub(super) async fn close(mut self) {
        if self.denial.is_some() && !self.is_connected() {
            return;
        }

        let limit = Duration::from_millis(self.timeout_ms() / 3);
        let _ = timeout(limit, async {
            self.ending = None;
            self.request(UNANSWERED, Request::Release);
            while self.ending.is_none() {
                self.step().await;
            }

            if self.is_connected()
                && let Some((_, link)) = &mut self.link
            {
                link.call(0, ClientRequest::Close);
                while let Incoming::Message(_) = link.receive().await {}
            }
        })
        .await;
    }

    fn client(&self) -> &Client<()> {
        self.driver.machine().client()
    }

    pub(super) fn is_connected(&self) -> bool {
        self.client().standing() == SessionState::Connected
    }

    fn timeout_ms(&self) -> u64 {
        self.client().timeout_ms().into()
    }

    /// Asks for the folder and each of its ancestors. These writes take effect before any later one.
    fn create_folder(&mut self) {
        self.has_created_folder = self.is_connected();

        let mut path = String::new();
        for name in self.folder.clone().split('/').skip(1) {
            path = format!("{path}/{name}");
            let create = Create {
                path: path.clone(),
                data: Vec::new().into(),
                acl: Grant::open(),
                lifetime: Lifetime::Persistent,
                sequential: false,
            };
            self.request(UNANSWERED, Request::Write(Operations::One(Operation::Create(create))));
        }
    }

    fn request(&mut self, id: RequestId, request: Request) {
        self.drive(|driver, outputs| driver.request(id, request, outputs));
    }

    fn receive(&mut self, from: NodeId, incoming: Incoming) {
        let server = &mut self.servers[usize::from(from.0)];
        server.is_unreachable = matches!(incoming, Incoming::Unreachable(_));

        let message = match incoming {
            Incoming::Password(password) => {
                self.password = password;
                return;
            }
            Incoming::Message(message) => message,
            Incoming::Unreachable(error) | Incoming::Broken(error) => {
                self.denial = error.downcast_ref().copied();
                server.error = Some(error);
                let Some((_, link)) = self.link.take() else { return };
                Message::Closed(link.on)
            }
        };

        if let Message::Reply { body: Body::Refused(Error::Tree(error)), .. } = message
            && !matches!(error, lock::Error::NoNode | lock::Error::NodeExists)
        {
            self.refusal = Some(error);
        }
        self.drive(|driver, outputs| driver.message(from, message, outputs));
    }

    fn drive(&mut self, input: impl FnOnce(&mut Driver<LockClient>, &mut Vec<Output<LockClient>>)) {
        let mut outputs = Vec::new();
        input(&mut self.driver, &mut outputs);

        for output in outputs {
            match output {
                Output::Send { to, message } => self.send(to, message),
                Output::SetTimer(timer) => _ = self.timers.insert(timer, now_ms() + self.duration_ms(timer)),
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

    fn send(&mut self, server: NodeId, message: Message) {
        match (message, &self.link) {
            (Message::Connect(on, request), _) => {
                let address = self.servers[usize::from(server.0)].address.clone();
                let dial = Dial {
                    on,
                    address,
                    tls: self.tls.clone(),
                    login: self.login.clone(),
                    request,
                    password: self.password.clone(),
                };
                self.link = Some((server, Link::open(dial)));
            }
            (Message::Call { xid, request, .. }, Some((_, link))) => link.call(xid, request),
            (Message::Closed(_), _) => self.link = None,
            _ => {}
        }
    }
}
