//! The sending side: keeps one connection to a peer open, and writes its queue to it.

use super::connection::{Inbox, LinkError, Silence};
use super::frame::FrameError;
use super::handshake;
use super::hello::{Hello, Lane};
use super::links::{Event, Link, Links};
use super::outbox::Outbox;
use super::settings::Settings;
use super::throttle::Throttle;
use crate::address::Address;
use crate::tls::Stream;
use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::sync::mpsc::Sender;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};
use tracing::{info, warn};

const FIRST_BACKOFF: Duration = Duration::from_millis(20);
const MAX_BACKOFF: Duration = Duration::from_secs(1);
/// The time allowed for connecting to each address of a host.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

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
                dialers.spawn(
                    Dialer { link: Arc::clone(&link), lane, links: links.clone(), events: events.clone() }
                        .run(),
                );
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
    stream: Stream,
    inbox: Inbox,
    pub(super) theirs: Hello,
}

impl Dialer {
    /// Only the control connection is logged and reported to the engine: the other one fails for the same reasons.
    async fn run(self) {
        let outbox = self.link.outbox(self.lane);
        let is_control = self.lane == Lane::Control;
        let Link { node, id, .. } = *self.link;
        let mut backoff = FIRST_BACKOFF;
        let mut throttle = Throttle::default();

        loop {
            let problems = match self.connect().await {
                Ok((address, Outbound { stream, inbox, theirs })) => {
                    let opened = Instant::now();
                    outbox.open(theirs.version());
                    if is_control {
                        info!(peer = id, %address, protocol = theirs.version(), "connected to a peer");
                        let has_catalog = theirs.terms.has_catalog();
                        let _ = self.events.send(Event::Connected { peer: node, has_catalog }).await;
                    }

                    let Err(error) = pump(stream, inbox, outbox).await;
                    if opened.elapsed() > MAX_BACKOFF {
                        backoff = FIRST_BACKOFF;
                        throttle = Throttle::default();
                    }
                    vec![(address, error)]
                }
                Err(problems) => problems,
            };

            let is_needed = self.links.needs(&self.link);
            let texts: Vec<String> =
                problems.iter().map(|(address, error)| format!("{address}: {error}")).collect();
            for ((address, error), text) in problems.iter().zip(&texts) {
                if is_control && is_needed && throttle.admits(text) {
                    warn!(peer = id, %address, "no connection to a peer: {error}");
                }
            }

            outbox.close(if texts.is_empty() {
                "its address is unknown".to_owned()
            } else {
                texts.join("; ")
            });
            if is_control {
                let _ = self.events.send(Event::Lost(node)).await;
            }

            let _ = timeout(if is_needed { backoff } else { Duration::MAX }, outbox.redial.notified()).await;
            backoff = MAX_BACKOFF.min(backoff * 2);
        }
    }

    /// Tries the peer's addresses in turn.
    async fn connect(&self) -> Result<(Address, Outbound), Vec<(Address, LinkError)>> {
        let mut problems = Vec::new();
        for address in self.links.addresses(&self.link) {
            match self.connect_at(&address).await {
                Ok(outbound) => return Ok((address, outbound)),
                Err(error) => problems.push((address, error)),
            }
        }
        Err(problems)
    }

    async fn connect_at(&self, address: &Address) -> Result<Outbound, LinkError> {
        let outbound =
            open(address, self.links.settings(), &self.links.hello(self.link.id, self.lane)).await?;
        if self.links.meet(&outbound.theirs).map_err(LinkError::Refused)?.node != self.link.node {
            let reason = "it has the data directory of another member with the same id. A server that is added again must begin \
                          with an empty directory and --join";
            return Err(LinkError::Refused(reason.to_owned()));
        }
        Ok(outbound)
    }
}

/// Connects, and makes the handshake.
pub(super) async fn open(
    address: &Address,
    settings: &Settings,
    ours: &Hello,
) -> Result<Outbound, LinkError> {
    let mut stream = settings.tls.dial(connect_to(address).await?, &address.host).await?;
    let (theirs, inbox) = handshake::dial(&mut stream, settings.secret.as_ref(), ours).await?;
    Ok(Outbound { stream, inbox, theirs })
}

/// Resolves the host anew, and tries its addresses in turn. Fails with the error of the first.
async fn connect_to(address: &Address) -> io::Result<TcpStream> {
    let mut first_error = None;
    for address in address.resolve().await? {
        match timeout(CONNECT_TIMEOUT, TcpStream::connect(address)).await {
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
        result = inbox.messages(&mut reader, &silence) => result.and(Err(FrameError::Malformed.into())),
        result = keep_alive => result,
    }
}
