//! The connections and the clock of the core's [`LockSession`].

use super::arguments::Arguments;
use super::connection::{Dial, Incoming, Link};
use super::login::{Denial, Login};
use anyhow::{Result, bail};
use quorate_core::lock::client::{Config, Lock};
use quorate_core::lock::{self, Password, Zxid};
use quorate_core::node::timed::{LockFailure, LockSession};
use quorate_core::node::{ClientRequest, LeaseState, Message};
use quorate_machine::NodeId;
use quorate_net::address::Address;
use rustix::time::{ClockId, clock_gettime};
use rustls::ClientConfig;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// A lease also runs out while the machine is suspended.
#[cfg(target_os = "linux")]
const CLOCK: ClockId = ClockId::Boottime;
#[cfg(not(target_os = "linux"))]
const CLOCK: ClockId = ClockId::Monotonic;

pub(super) struct Session {
    core: LockSession,
    /// The servers, by node id.
    servers: Vec<Server>,
    tls: Option<Arc<ClientConfig>>,
    login: Option<Login>,
    /// Why a server has ended the last connection, if it was for the credentials.
    denial: Option<Denial>,
    /// The connection, with its server.
    link: Option<(NodeId, Link)>,
    password: Vec<u8>,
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
            lock: Lock::Queue { folder, data },
        };

        let server = |address| Server { address, error: None, is_unreachable: false };
        let mut session = Session {
            core: LockSession::open(&config, NodeId(u16::MAX), now_ms()),
            servers: arguments.servers.iter().cloned().map(server).collect(),
            tls: arguments.tls_config()?.map(Arc::new),
            login: arguments.login()?,
            denial: None,
            link: None,
            password: config.password.to_vec(),
        };

        session.flush();
        Ok(session)
    }

    pub(super) fn token(&self) -> Option<Zxid> {
        self.core.client().token()
    }

    pub(super) fn lease(&self) -> LeaseState {
        self.core.lease(now_ms())
    }

    pub(super) fn is_queued(&self) -> bool {
        self.core.client().waits()
    }

    pub(super) fn elapsed_ms(&self) -> u64 {
        self.core.elapsed_ms(now_ms())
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
        let pause = Duration::from_millis(self.core.poll_ms());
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

        self.core.poll(now_ms());
        self.flush();
    }

    /// Makes a client that has stopped trying queue again. Fails if that cannot help.
    pub(super) fn keep_trying(&mut self) -> Result<()> {
        if let Some(denial) = self.denial {
            bail!(denial);
        }

        let is_hopeless =
            !self.core.has_connected() && self.servers.iter().all(|server| server.is_unreachable);
        let outcome = if is_hopeless { Err(LockFailure::NoSession) } else { self.core.keep_trying(now_ms()) };
        self.flush();

        match outcome {
            Ok(()) => Ok(()),
            Err(LockFailure::Refused(error @ lock::Error::QuotaExceeded)) => {
                bail!("{error}; `quorated status` shows whether the cluster has reached its quota")
            }
            Err(LockFailure::Refused(error)) => bail!(error),
            Err(_) => bail!("no server opens a session: {}", self.delay()),
        }
    }

    /// Releases the lock, and ends the session. If that takes too long, the session's expiry does both.
    pub(super) async fn close(mut self) {
        if self.denial.is_some() && !self.is_connected() {
            return;
        }

        let limit = Duration::from_millis(self.core.release(now_ms()));
        self.flush();

        let _ = timeout(limit, async {
            while !self.core.has_ended() {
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

    pub(super) fn is_connected(&self) -> bool {
        self.core.is_connected()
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

        self.core.receive(from, message, now_ms());
    }

    fn flush(&mut self) {
        for (server, message) in self.core.take_messages() {
            self.send(server, message);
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
