//! The receiving side: admits the connections of peers, and passes their messages to the engine.

use super::connection::{Inbox, LinkError, Silence};
use super::frame::KEEPALIVE;
use super::handshake;
use super::hello::Lane;
use super::links::{Event, Links};
use super::throttle::Throttle;
use crate::system::files::peer_handshakes;
use crate::system::tls::Stream;
use quorate_machine::NodeId;
use std::collections::{BTreeMap, VecDeque};
use std::convert::Infallible;
use std::io::ErrorKind;
use std::net::IpAddr;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::Sender;
use tokio::task::{AbortHandle, JoinSet};
use tracing::{debug, warn};

/// The pause after a failure to accept, such as a lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// A connection after its handshake.
struct Inbound {
    from: NodeId,
    id: u64,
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
pub(super) async fn run(listener: TcpListener, links: Links, events: Sender<Event>) {
    let mut connections = Connections::default();
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((stream, address)) => {
                    connections.start_handshake(stream, address.ip(), links.clone());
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
    fn start_handshake(&mut self, stream: TcpStream, ip: IpAddr, links: Links) {
        let handshake = self.handshakes.spawn(async move { (ip, admit(stream, links).await) });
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
        let key = (inbound.from, inbound.lane);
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
async fn admit(stream: TcpStream, links: Links) -> Result<Inbound, LinkError> {
    let settings = links.settings();
    let mut stream = settings.tls.accept(stream).await?;
    // The hello's addressee and lane are placeholders, which the handshake takes from the dialer.
    let (hello, inbox) =
        handshake::accept(&mut stream, settings.secret.as_ref(), links.hello(0, Lane::Control)).await?;
    if hello.is_joining() {
        // A joining server only wanted this server's hello.
        return Err(LinkError::Closed);
    }

    let link = links.register_peer(&hello)?;
    // The peer is evidently up, so this server's own dialer can skip its backoff.
    link.outbox(hello.lane).redial.notify_one();
    Ok(Inbound { from: link.node, id: link.id, lane: hello.lane, stream, inbox })
}

impl Inbound {
    /// Receives until the connection fails. The end of a control connection is reported to the
    /// engine.
    async fn read(mut self, events: Sender<Event>) {
        match self.pump(&events).await {
            Err(error @ LinkError::Frame(_)) => {
                warn!(peer = self.id, "dropped the connection of a peer: {error}")
            }
            Err(error) => debug!(peer = self.id, "the connection of a peer has ended: {error}"),
        }

        if self.lane == Lane::Control {
            let _ = events.send(Event::Lost(self.from)).await;
        }
    }

    /// Passes messages to the engine. Each is attributed to the server that made the handshake.
    async fn pump(&mut self, events: &Sender<Event>) -> Result<Infallible, LinkError> {
        let (mut reader, mut writer) = self.stream.split();
        let silence = Silence::new();
        let read = async {
            loop {
                let messages = self.inbox.messages(&mut reader, &silence).await?;
                events.send(Event::Messages(self.from, messages)).await.map_err(|_| LinkError::Closed)?;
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
