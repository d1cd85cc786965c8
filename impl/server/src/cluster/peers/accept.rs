//! The receiving side: admits the connections of peers, and passes their messages to the engine.

use super::admission;
use super::connection::{Inbox, LinkError, Silence};
use super::frame::KEEPALIVE;
use super::hello::{Flag, Hello, Lane};
use super::links::{Event, Link, Links};
use super::operator::Operators;
use super::throttle::Throttle;
use crate::system::files::peer_handshakes;
use crate::system::tls::Stream;
use quorate_machine::NodeId;
use std::collections::{BTreeMap, VecDeque};
use std::convert::Infallible;
use std::io::ErrorKind;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::Sender;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, timeout_at};
use tracing::{debug, warn};

/// The pause after a failure to accept, such as a lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// An address that is silent for this long does not answer. The caller gets no keepalives meanwhile.
const CALL_BACK_TIMEOUT: Duration = Duration::from_secs(3);

/// A connection after its handshake.
struct Inbound {
    link: Arc<Link>,
    process: Option<u64>,
    lane: Lane,
    stream: Stream,
    inbox: Inbox,
}

/// The tasks of all incoming connections.
#[derive(Default)]
struct Connections {
    handshakes: JoinSet<(IpAddr, Result<Inbound, LinkError>)>,
    /// The handshakes that may still be running, oldest first.
    unfinished: VecDeque<AbortHandle>,
    readers: BTreeMap<(NodeId, Lane), AbortHandle>,
    throttle: Throttle,
}

/// Accepts connections forever. Each makes its handshake in a task of its own, and then gets a
/// reader.
pub(super) async fn run(listener: TcpListener, links: Links, events: Sender<Event>, operators: Operators) {
    let mut connections = Connections::default();
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((stream, address)) => {
                    connections.start_handshake(stream, address.ip(), links.clone(), operators.clone());
                    // An aborted handshake closes its socket when it next runs.
                    tokio::task::yield_now().await;
                }
                Err(error) => {
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                    connections.warn(&format!("cannot accept the connection of a peer: {error}"));
                }
            },
            Some(finished) = connections.handshakes.join_next() => match finished {
                Ok((_, Ok(inbound))) => connections.start_reader(inbound, events.clone()),
                Ok((ip, Err(error))) => connections.log_rejection(ip, error),
                Err(_aborted) => {}
            },
        }
    }
}

impl Connections {
    /// Spawns a handshake. Beyond [`peer_handshakes`] it aborts the oldest, so that idle connections
    /// cannot lock a peer out.
    fn start_handshake(&mut self, stream: TcpStream, ip: IpAddr, links: Links, operators: Operators) {
        let handshake = self.handshakes.spawn(async move { (ip, admit(stream, links, operators).await) });
        self.unfinished.retain(|earlier| !earlier.is_finished());
        self.unfinished.push_back(handshake);

        if self.unfinished.len() > peer_handshakes()
            && let Some(oldest) = self.unfinished.pop_front()
        {
            oldest.abort();
        }
    }

    /// Spawns the reader of a connection, in place of that for the same peer and lane.
    fn start_reader(&mut self, inbound: Inbound, events: Sender<Event>) {
        let key = (inbound.link.node, inbound.lane);
        let reader = tokio::spawn(inbound.read(events)).abort_handle();

        // A peer dials again only after it has given its last connection up.
        if let Some(previous) = self.readers.insert(key, reader) {
            previous.abort();
        }
    }

    fn log_rejection(&mut self, ip: IpAddr, error: LinkError) {
        match error {
            // A connection that ends without a handshake, such as a port check, is not logged.
            LinkError::Closed => {}
            LinkError::Io(error) if error.kind() != ErrorKind::InvalidData => {}
            error => self.warn(&format!("rejected a connection from {ip} on the peer port: {error}")),
        }
    }

    fn warn(&mut self, problem: &str) {
        if self.throttle.admits(problem) {
            warn!("{problem}");
        }
    }
}

/// Makes the handshake, and identifies the peer.
async fn admit(stream: TcpStream, links: Links, operators: Operators) -> Result<Inbound, LinkError> {
    let answer = |theirs: &Hello| {
        let is_clone = links.claimed_by(theirs).is_some_and(|link| !link.admits(theirs.terms.process()));
        let ours = links.hello(theirs.from, theirs.lane);
        Some(Hello { terms: ours.terms.with_flag(Flag::RefusesClone, is_clone), ..ours })
    };
    let (hello, stream, inbox) = admission::accept(stream, links.settings(), Some(&links), answer).await?;
    if hello.is_joining() {
        // A joining server only wanted this server's hello.
        operators.offer(&hello, stream);
        return Err(LinkError::Closed);
    }

    // Nothing is learned from a clone, not even its membership.
    let process = hello.terms.process();
    if let Some(link) = links.claimed_by(&hello) {
        link.has_called.store(true, Ordering::Relaxed);
        call_back(&link).await;
        require_member(&link, process)?;
    }

    let link = links.register_peer(&hello)?;
    // The peer is evidently up, so this server's own dialer can skip its backoff.
    link.outbox(hello.lane).redial.notify_one();
    Ok(Inbound { link, process, lane: hello.lane, stream, inbox })
}

/// Waits for an attempt to reach the peer at its address, unless it answers there already.
async fn call_back(link: &Link) {
    let mut callers = link.callers.subscribe();
    let deadline = Instant::now() + CALL_BACK_TIMEOUT;

    // The first attempt that ends may have begun before the call.
    for _ in 0..2 {
        if !callers.borrow().is_reached() {
            link.outbox(Lane::Control).redial.notify_one();
            let _ = timeout_at(deadline, callers.changed()).await;
        }
    }
}

fn require_member(link: &Link, process: Option<u64>) -> Result<(), LinkError> {
    if link.admits(process) {
        return Ok(());
    }
    Err(LinkError::refused(format!(
        "it claims to be server {}, but another process has answered at that server's address",
        link.id
    )))
}

impl Inbound {
    /// Receives until the connection fails. The end of a control connection is reported to the
    /// engine.
    async fn read(mut self, events: Sender<Event>) {
        match self.pump(&events).await {
            Err(error @ LinkError::Frame(_)) => {
                warn!(peer = self.link.id, "dropped the connection of a peer: {error}")
            }
            Err(error) => debug!(peer = self.link.id, "the connection of a peer has ended: {error}"),
        }

        if self.lane == Lane::Control {
            let _ = events.send(Event::Lost(self.link.node)).await;
        }
    }

    /// Passes messages to the engine. Each is attributed to the server that made the handshake.
    async fn pump(&mut self, events: &Sender<Event>) -> Result<Infallible, LinkError> {
        let (mut reader, mut writer) = self.stream.split();
        let silence = Silence::new();
        let read = async {
            loop {
                let messages = self.inbox.messages(&mut reader, &silence).await?;
                require_member(&self.link, self.process)?;
                events
                    .send(Event::Messages(self.link.node, messages))
                    .await
                    .map_err(|_| LinkError::Closed)?;
            }
        };

        let keep_alive = async {
            loop {
                silence.beat().await?;
                writer.write_all(&KEEPALIVE).await?;
            }
        };

        tokio::select! {
            biased;
            result = read => result,
            result = keep_alive => result,
        }
    }
}
