//! The sending side: keeps one connection to a peer open, and writes its queue to it.

use super::connection::{Inbox, LinkError, Silence};
use super::frame::FrameError;
use super::handshake;
use super::hello::{Hello, Terms};
use super::links::{Event, Lane, Links, Outbox};
use super::settings::Member;
use super::throttle::Throttle;
use crate::address::Address;
use crate::tls::Stream;
use quorate_machine::NodeId;
use std::convert::Infallible;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio::sync::mpsc::Sender;
use tokio::time::{Instant, timeout};
use tracing::{info, warn};

const FIRST_BACKOFF: Duration = Duration::from_millis(20);
const MAX_BACKOFF: Duration = Duration::from_secs(1);
/// The time allowed for connecting to each address of a host.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

pub(super) struct Dialer {
    pub(super) node: NodeId,
    pub(super) lane: Lane,
    pub(super) terms: Arc<Terms>,
    pub(super) links: Links,
    pub(super) events: Sender<Event>,
}

impl Dialer {
    /// Only the control connection is logged and reported to the engine: the other one fails for the same reasons.
    pub(super) async fn run(self) {
        let (outbox, is_control) = (self.links.outbox(self.node, self.lane), self.lane == Lane::Control);
        let Member { id, address } = self.member();
        let (mut backoff, mut throttle) = (FIRST_BACKOFF, Throttle::default());
        loop {
            let error = match self.connect().await {
                Ok((stream, theirs, inbox)) => {
                    let opened = Instant::now();
                    outbox.open();
                    if is_control {
                        info!(peer = id, %address, "connected to a peer");
                        let (peer, has_catalog) = (self.node, theirs.terms.has_catalog());
                        let _ = self.events.send(Event::Connected { peer, has_catalog }).await;
                    }
                    let Err(error) = pump(stream, inbox, outbox).await;
                    if opened.elapsed() > MAX_BACKOFF {
                        (backoff, throttle) = (FIRST_BACKOFF, Throttle::default());
                    }
                    error.to_string()
                }
                Err(error) => error.to_string(),
            };
            outbox.close(format!("{address}: {error}"));
            if is_control {
                if throttle.admits(&error) {
                    warn!(peer = id, %address, "no connection to a peer: {error}");
                }
                let _ = self.events.send(Event::Lost(self.node)).await;
            }
            let _ = timeout(backoff, outbox.redial.notified()).await;
            backoff = MAX_BACKOFF.min(backoff * 2);
        }
    }

    fn member(&self) -> &Member {
        &self.links.settings().members[usize::from(self.node.0)]
    }

    async fn connect(&self) -> Result<(Stream, Hello, Inbox), LinkError> {
        let settings = self.links.settings();
        let address = &self.member().address;
        let mut stream = settings.tls.dial(connect_to(address).await?, &address.host).await?;
        let (from, to) = (settings.own_id(), self.member().id);
        let hello = Hello { from, to, lane: self.lane, terms: Terms::clone(&self.terms) };
        let (theirs, inbox) = handshake::dial(&mut stream, settings.secret.as_ref(), &hello).await?;
        Ok((stream, theirs, inbox))
    }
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
    let ((mut reader, mut writer), silence) = (stream.split(), Silence::new());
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
