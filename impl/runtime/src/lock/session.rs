//! The task that gives the core's [`LockSession`] its connections and its clock.

use super::connection::{Dial, Incoming, Link};
use super::error::Error;
use super::login::{Denial, Login};
use super::shared::Shared;
use quorate_core::lock::client::Config;
use quorate_core::node::timed::{LockFailure, LockSession};
use quorate_core::node::{ClientRequest, LeaseState, Message};
use quorate_machine::NodeId;
use quorate_net::address::Address;
use rustix::time::{ClockId, clock_gettime};
use rustls::ClientConfig;
use std::future::poll_fn;
use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;
use tokio::time::timeout;

/// A lease also runs out while the machine is suspended.
#[cfg(target_os = "linux")]
const CLOCK: ClockId = ClockId::Boottime;
#[cfg(not(target_os = "linux"))]
const CLOCK: ClockId = ClockId::Monotonic;

/// How to reach the servers.
#[derive(Clone, Debug)]
pub(super) struct Settings {
    pub(super) servers: Vec<Address>,
    /// The server at which the next call begins. The clones of a client share it.
    pub(super) first: Arc<AtomicU16>,
    pub(super) tls: Option<Arc<ClientConfig>>,
    pub(super) login: Option<Login>,
}

pub(super) struct Session {
    shared: Arc<Shared>,
    /// The longest wait for the lock.
    wait: Option<Duration>,
    /// The session timeout that the caller has asked for.
    timeout_ms: u32,
    /// The servers, by node id.
    servers: Vec<Server>,
    first: Arc<AtomicU16>,
    /// The server that was dialed last, until it answers.
    awaited: Option<NodeId>,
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
    pub(super) fn open(config: &Config, settings: Settings, wait: Option<Duration>) -> Session {
        let core = LockSession::open(config, NodeId(u16::MAX), now_ms());
        let server = |address| Server { address, error: None, is_unreachable: false };

        Session {
            shared: Arc::new(Shared::new(core, Box::new(now_ms))),
            wait,
            timeout_ms: config.timeout_ms,
            servers: settings.servers.into_iter().map(server).collect(),
            first: settings.first,
            awaited: None,
            tls: settings.tls,
            login: settings.login,
            denial: None,
            link: None,
            password: config.password.to_vec(),
        }
    }

    pub(super) fn shared(&self) -> Arc<Shared> {
        Arc::clone(&self.shared)
    }

    /// Acquires the lock, and keeps it until the caller ends the attempt. Returns the cause if it gives up.
    pub(super) async fn run(mut self) -> Option<Error> {
        let shared = self.shared();
        let failure = loop {
            tokio::select! {
                biased;
                () = poll_fn(|context| shared.poll_ended(context)) => break None,
                () = self.step() => {}
            }

            if let Err(error) = shared.drive_waiter(|core, now| self.keep_trying(core, now)) {
                break Some(error);
            }
        };

        self.skip_silent_server();
        self.close().await;
        failure
    }

    /// Makes later calls begin after a server that has not answered, unless another call has done so.
    fn skip_silent_server(&mut self) {
        if let Some(NodeId(silent)) = self.awaited.take() {
            let next = (silent + 1) % self.servers.len() as u16;
            let _ = self.first.compare_exchange(silent, next, Ordering::Relaxed, Ordering::Relaxed);
        }
    }

    /// Why the client has no connection.
    fn server_errors(&self) -> String {
        let describe = |Server { address, error, .. }: &Server| match error {
            Some(error) => format!("{address}: {error}"),
            None => format!("{address}: no answer"),
        };
        self.servers.iter().map(describe).collect::<Vec<_>>().join("; ")
    }

    /// Sends the core's messages, and handles the next message or timer. Returns within a fortieth of the
    /// session timeout, and may be cancelled.
    async fn step(&mut self) {
        self.flush();

        let pause = Duration::from_millis(self.shared.read(LockSession::poll_ms));
        let incoming = async {
            match &mut self.link {
                Some((server, link)) => (*server, link.receive().await),
                None => std::future::pending().await,
            }
        };
        if let Ok((server, incoming)) = timeout(pause, incoming).await {
            self.receive(server, incoming);
        }

        self.shared.drive(LockSession::poll);
    }

    /// Makes a client that has stopped trying queue again. Fails if that cannot help, or if the wait is over.
    fn keep_trying(&self, core: &mut LockSession, now: u64) -> Result<(), Error> {
        if core.client().token().is_some() && core.lease(now) == LeaseState::Revoked {
            return Err(Error::Deleted);
        }
        match self.denial {
            Some(Denial::Required) => return Err(Error::AuthenticationRequired),
            Some(denial) => return Err(Error::AuthenticationFailed(denial.to_string())),
            None => {}
        }

        let is_hopeless = !core.has_connected() && self.servers.iter().all(|server| server.is_unreachable);
        let outcome = if is_hopeless { Err(LockFailure::NoSession) } else { core.keep_trying(now) };
        match outcome {
            Ok(()) => self.check_wait(core, core.elapsed_ms(now)),
            Err(LockFailure::Refused(error)) => Err(Error::Refused(error)),
            Err(_) => Err(Error::Unreachable(self.server_errors())),
        }
    }

    fn check_wait(&self, core: &LockSession, elapsed_ms: u64) -> Result<(), Error> {
        let is_queued = core.client().waits();
        let is_overdue = match self.wait {
            None => false,
            Some(Duration::ZERO) => is_queued || elapsed_ms >= self.timeout_ms.into(),
            Some(limit) => Duration::from_millis(elapsed_ms) >= limit,
        };

        if !is_overdue {
            Ok(())
        } else if !core.is_connected() {
            Err(Error::TimedOut(self.server_errors()))
        } else if is_queued {
            Err(Error::Busy)
        } else {
            Err(Error::TimedOut("the server has not answered".to_owned()))
        }
    }

    /// Releases the lock, and ends the session. If that takes too long, the session's expiry does both.
    async fn close(mut self) {
        if self.denial.is_some() && !self.is_connected() {
            return;
        }

        let limit = Duration::from_millis(self.shared.drive(LockSession::release));
        let _ = timeout(limit, async {
            while !self.shared.read(LockSession::has_ended) {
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

    fn is_connected(&self) -> bool {
        self.shared.read(LockSession::is_connected)
    }

    fn receive(&mut self, from: NodeId, incoming: Incoming) {
        let server = &mut self.servers[usize::from(from.0)];
        server.is_unreachable = matches!(incoming, Incoming::Unreachable(_));

        let message = match incoming {
            Incoming::Password(password) => {
                self.password = password;
                self.awaited = None;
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

        self.shared.drive(|core, now| core.receive(from, message, now));
    }

    fn flush(&mut self) {
        for (server, message) in self.shared.drive(|core, _| core.take_messages()) {
            self.send(server, message);
        }
    }

    fn send(&mut self, server: NodeId, message: Message) {
        if let Message::Connect(..) = message {
            self.skip_silent_server();
            self.awaited = Some(server);
        }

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

/// A runtime that shuts down drops its tasks, and nothing renews the lease after that.
impl Drop for Session {
    fn drop(&mut self) {
        self.shared.end();
    }
}
