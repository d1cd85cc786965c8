//! Accepts the connections of peers, and reads their messages.

use super::endpoint::{Endpoint, Stream, send};
use super::frame::Frames;
use super::{DISPLACED, KEEPALIVE, SILENCE_LIMIT};
use quorate_machine::{NodeId, Plain};
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::mpsc::Sender;
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

const MAX_HANDSHAKES: usize = 256;

/// The pause after a failure to accept, such as a lack of file descriptors.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(100);

/// A sender, and the messages that one read has completed.
pub(super) type Delivery<T> = (NodeId, Vec<T>);

struct Connection {
    /// Connections are numbered in the order in which they reached the port.
    number: u64,
    displace: oneshot::Sender<()>,
}

pub(super) async fn serve<T: Plain>(
    listener: TcpListener,
    endpoint: Arc<Endpoint>,
    inbox: Sender<Delivery<T>>,
) {
    let mut handshakes = JoinSet::new();
    let mut readers = JoinSet::new();
    let mut newest = BTreeMap::<NodeId, Connection>::new();
    let mut number = 0;

    loop {
        tokio::select! {
            biased;
            Some(_) = readers.join_next() => {}
            Some(handshake) = handshakes.join_next() => {
                // A refused dialer is told the reason, and logs it.
                let Ok((number, Ok(Ok((peer, stream))))) = handshake else { continue };
                let (displace, displaced) = oneshot::channel();
                readers.spawn(receive(peer, stream, Arc::clone(&endpoint), inbox.clone(), displaced));

                // During a slow start, the connections that a peer has given up wait at the port beside its current
                // one, and their handshakes finish in any order.
                let current = Connection { number, displace };
                let outdated = match newest.get(&peer) {
                    Some(other) if other.number > number && !other.displace.is_closed() => Some(current),
                    _ => newest.insert(peer, current),
                };
                if let Some(outdated) = outdated {
                    let _ = outdated.displace.send(());
                }
            }
            accepted = listener.accept(), if handshakes.len() < MAX_HANDSHAKES => match accepted {
                Ok((socket, _)) => {
                    let endpoint = Arc::clone(&endpoint);
                    number += 1;
                    handshakes.spawn(async move {
                        (number, timeout(SILENCE_LIMIT, endpoint.accept(socket)).await)
                    });
                }
                Err(error) => {
                    tracing::warn!("cannot accept a peer's connection: {error}");
                    sleep(ACCEPT_BACKOFF).await;
                }
            },
        }
    }
}

async fn receive<T: Plain>(
    peer: NodeId,
    stream: Stream,
    endpoint: Arc<Endpoint>,
    inbox: Sender<Delivery<T>>,
    displaced: oneshot::Receiver<()>,
) {
    let (mut reader, mut writer) = tokio::io::split(stream);
    let keepalives = async {
        loop {
            sleep(KEEPALIVE).await;
            send(&mut writer, &[0]).await?;
        }
    };
    let mut was_used = false;
    let messages = async {
        let mut frames = Frames::new(endpoint.max_message_bytes);
        loop {
            let mut messages = vec![frames.read(&mut reader).await?];
            was_used = true;
            while let Some(message) = frames.buffered()? {
                messages.push(message);
            }
            if inbox.send((peer, messages)).await.is_err() {
                return Ok(());
            }
        }
    };

    let result: io::Result<()> = tokio::select! {
        biased;
        reason = displaced => {
            // A connection that was given up during its handshake has carried no message.
            if reason.is_ok() && was_used {
                tracing::warn!("node {peer} has connected again; if this repeats, two processes have that id");
            }

            // Closing with unread bytes would reset the connection, and the dialer might miss the reason.
            let explain = async {
                send(&mut writer, &[DISPLACED]).await?;
                tokio::io::copy(&mut reader, &mut tokio::io::sink()).await
            };
            let _ = timeout(endpoint.displaced_backoff, explain).await;
            Ok(())
        }
        result = keepalives => result,
        result = messages => result,
    };
    if let Err(error) = result
        && error.kind() == io::ErrorKind::InvalidData
    {
        tracing::error!("closing the connection from node {peer}: {error}");
    }
}
