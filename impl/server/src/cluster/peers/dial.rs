//! The sending side: keeps one connection to a peer open, and writes its queue to it.

use super::connection::{Inbox, LinkError, Silence};
use super::frame::FrameError;
use super::handshake;
use super::hello::{Flag, Hello, Lane};
use super::links::{Event, Link, Links};
use super::outbox::Outbox;
use super::settings::{Secret, Settings};
use super::throttle::Throttle;
use crate::system::tls::Stream;
use quorate_core::node::Callers;
use quorate_core::node::timed::peers::{CONNECT_TIMEOUT_MS, FIRST_BACKOFF_MS, MAX_BACKOFF_MS};
use quorate_net::address::Address;
use quorate_net::tcp;
use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::sync::mpsc::Sender;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};
use tracing::{info, warn};

const FIRST_BACKOFF: Duration = Duration::from_millis(FIRST_BACKOFF_MS);
const MAX_BACKOFF: Duration = Duration::from_millis(MAX_BACKOFF_MS);
/// The time allowed for connecting to each address of a host.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(CONNECT_TIMEOUT_MS);

/// Starts the dialers of each peer, as it becomes known. Returns if one of them fails.
pub(super) async fn run(links: Links, events: Sender<Event>) {
    let mut dialers = JoinSet::new();
    loop {
        let fresh = tokio::select! {
            fresh = links.take_fresh() => fresh,
            Some(_) = dialers.join_next() => return,
        };

        for link in fresh {
            for lane in [Lane::Control, Lane::Bulk] {
                let dialer =
                    Dialer { link: Arc::clone(&link), lane, links: links.clone(), events: events.clone() };
                dialers.spawn(dialer.run());
            }
        }
    }
}

struct Dialer {
    link: Arc<Link>,
    lane: Lane,
    links: Links,
    events: Sender<Event>,
}

/// A connection after its handshake.
pub(super) struct Outbound {
    pub(super) stream: Stream,
    inbox: Inbox,
    pub(super) theirs: Hello,
}

/// Why there is no connection at one of a peer's addresses.
struct Failure {
    address: Address,
    error: LinkError,
}

impl Dialer {
    /// Connects, sends until the connection fails, and dials again after a backoff.
    async fn run(self) {
        let outbox = self.link.outbox(self.lane);
        let mut backoff = FIRST_BACKOFF;
        let mut throttle = Throttle::default();

        loop {
            let failures = match self.connect().await {
                Ok((address, outbound)) => {
                    let opened = Instant::now();
                    self.report_connected(&address, &outbound.theirs).await;
                    let Err(error) = pump(outbound.stream, outbound.inbox, outbox).await;

                    // A connection that fails at once counts as another failed attempt.
                    if opened.elapsed() > MAX_BACKOFF {
                        backoff = FIRST_BACKOFF;
                        throttle = Throttle::default();
                    }
                    vec![Failure { address, error }]
                }
                Err(failures) => failures,
            };

            let is_needed = self.links.needs(&self.link);
            self.report_lost(&failures, is_needed, &mut throttle).await;

            // A removed peer is dialed again only after it has connected to this server.
            let pause = if is_needed && !self.link.awaits_call() { backoff } else { Duration::MAX };
            let _ = timeout(pause, outbox.redial.notified()).await;
            backoff = MAX_BACKOFF.min(backoff * 2);
        }
    }

    /// Only the control connection is logged and reported to the engine: the other one fails for the same reasons.
    fn is_reported(&self) -> bool {
        self.lane == Lane::Control
    }

    /// Opens the outbox, and tells the engine.
    async fn report_connected(&self, address: &Address, theirs: &Hello) {
        self.link.outbox(self.lane).open();
        if self.is_reported() {
            info!(peer = self.link.id, %address, "connected to a peer");
            let format = theirs.terms.format();
            let _ = self.events.send(Event::Connected { peer: self.link.node, format }).await;
        }
    }

    /// Logs the failures if the peer is needed, closes the outbox, and tells the engine.
    async fn report_lost(&self, failures: &[Failure], is_needed: bool, throttle: &mut Throttle) {
        let mut reasons = Vec::new();
        for Failure { address, error } in failures {
            let reason = format!("{address}: {error}");
            if self.is_reported() && is_needed && throttle.admits(&reason) {
                warn!(peer = self.link.id, %address, "no connection to a peer: {error}");
            }
            reasons.push(reason);
        }
        if reasons.is_empty() {
            reasons.push("its address is unknown".to_owned());
        }

        self.link.outbox(self.lane).close(reasons.join("; "));
        if self.is_reported() {
            self.link.callers.send_modify(Callers::lost);
            let _ = self.events.send(Event::Lost(self.link.node)).await;
        }
    }

    /// Tries the peer's addresses in turn.
    async fn connect(&self) -> Result<(Address, Outbound), Vec<Failure>> {
        let mut failures = Vec::new();
        for address in self.links.addresses(&self.link) {
            match self.connect_at(&address).await {
                Ok(outbound) => return Ok((address, outbound)),
                Err(error) => failures.push(Failure { address, error }),
            }
        }
        Err(failures)
    }

    /// Connects at one address, and checks that the expected member answers there.
    async fn connect_at(&self, address: &Address) -> Result<Outbound, LinkError> {
        let ours = self.links.hello(self.link.id, self.lane);
        let outbound = open(address, self.links.settings(), &ours).await?;

        let reached = self.links.register_peer(&outbound.theirs)?;
        if reached.node != self.link.node {
            let reason = "it has the data directory of another member with the same id. A server that is added again must begin \
                          with an empty directory and --join";
            return Err(LinkError::refused(reason));
        }

        let terms = &outbound.theirs.terms;
        if self.is_reported() {
            self.link.callers.send_modify(|callers| callers.reached(terms.process()));
        }
        if terms.has_flag(Flag::RefusesClone) {
            self.link.has_refused.store(true, Ordering::Relaxed);
            return Err(LinkError::refused(format!(
                "another process has answered at the address of server {}, so this one is taken for a clone. To test a copy, \
                 use `quorated snapshot save --data-dir` and `quorated snapshot restore`",
                ours.from
            )));
        }
        Ok(outbound)
    }
}

/// Connects, and makes the handshake with the first secret that the other side knows.
pub(super) async fn open(
    address: &Address,
    settings: &Settings,
    ours: &Hello,
) -> Result<Outbound, LinkError> {
    let mut secrets = settings.secrets.iter();
    loop {
        match open_with(secrets.next(), address, settings, ours).await {
            Err(LinkError::WrongSecret) if !secrets.as_slice().is_empty() => {}
            result => return result,
        }
    }
}

async fn open_with(
    secret: Option<&Secret>,
    address: &Address,
    settings: &Settings,
    ours: &Hello,
) -> Result<Outbound, LinkError> {
    let mut stream = settings.tls.dial(connect_to(address, settings).await?, &address.host).await?;
    let (theirs, inbox) = handshake::dial(&mut stream, secret, ours).await?;
    Ok(Outbound { stream, inbox, theirs })
}

/// Resolves the host anew, and tries its addresses in turn. Fails with the error of the first.
pub(super) async fn connect_to(address: &Address, settings: &Settings) -> io::Result<TcpStream> {
    let mut first_error = None;
    for address in settings.resolver.resolve(address).await? {
        match timeout(CONNECT_TIMEOUT, tcp::connect(address)).await {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(error)) => first_error.get_or_insert(error),
            Err(_) => first_error.get_or_insert(io::ErrorKind::TimedOut.into()),
        };
    }
    Err(first_error.unwrap_or_else(|| io::ErrorKind::NotFound.into()))
}

/// Writes the queue to the connection until that fails.
async fn pump(mut stream: Stream, mut inbox: Inbox, outbox: &Outbox) -> Result<Infallible, LinkError> {
    let (mut reader, mut writer) = stream.split();
    let silence = Silence::new();
    let write = async {
        let mut frames = Vec::new();
        loop {
            outbox.take(&mut frames).await;
            writer.write_all(&frames).await?;
        }
    };

    let keep_alive = async {
        loop {
            silence.beat().await?;
            outbox.keep_alive();
        }
    };

    tokio::select! {
        biased;
        result = write => result,
        // Only keepalives travel in this direction.
        result = inbox.messages(&mut reader, &silence) => {
            result?;
            Err(FrameError::Malformed.into())
        }
        result = keep_alive => result,
    }
}
