//! DNS for the domain `consul`, over UDP and TCP. Answers come from this server's own state, and nothing is forwarded.

mod lookup;
mod records;
mod resolver;
mod response;
mod zone;

use crate::access::Access;
use crate::engine::Handle;
use crate::system::files::Files;
use quorate_net::address::Address;
use resolver::{QUERY_BYTES, Resolver};
use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;

/// The most UDP queries in progress. Further ones wait in the socket.
const MAX_QUERIES: usize = 1024;
/// Beyond this many TCP connections the oldest is closed.
const MAX_CONNECTIONS: usize = 1024;
/// The time for one query and its answer over TCP.
const TCP_TIMEOUT: Duration = Duration::from_secs(10);

/// The two sockets of one port.
pub(crate) struct Sockets {
    tcp: TcpListener,
    udp: UdpSocket,
}

impl Sockets {
    /// Binds TCP and UDP to the same port.
    pub(crate) async fn open(address: &Address) -> io::Result<Sockets> {
        let mut retries_left = 10;
        loop {
            let tcp = address.listen().await?;
            match UdpSocket::bind(tcp.local_addr()?).await {
                Ok(udp) => return Ok(Sockets { tcp, udp }),
                // A port that the system has chosen for TCP may be taken for UDP.
                Err(_) if address.port == 0 && retries_left > 0 => retries_left -= 1,
                Err(error) => return Err(error),
            }
        }
    }

    pub(crate) fn local_addr(&self) -> io::Result<SocketAddr> {
        self.tcp.local_addr()
    }
}

pub(crate) async fn serve(
    sockets: Sockets,
    datacenter: String,
    access: Access,
    engine: Handle,
    files: Files,
) {
    if !access.dns_scope().reads_any_node() {
        tracing::warn!("DNS finds no names until --acl-file lets [dns] read services and nodes");
    }

    let resolver = Arc::new(Resolver::new(datacenter, access, engine));
    tokio::join!(serve_udp(sockets.udp.into(), &resolver), serve_tcp(sockets.tcp, &resolver, files));
}

/// Answers each datagram in a task of its own, at most [`MAX_QUERIES`] at a time. Socket errors are
/// ignored, since clients retry.
async fn serve_udp(socket: Arc<UdpSocket>, resolver: &Arc<Resolver>) {
    let permits = Arc::new(Semaphore::new(MAX_QUERIES));
    let mut buffer = [0; QUERY_BYTES];
    while let Ok(permit) = Arc::clone(&permits).acquire_owned().await {
        let Ok((length, client)) = socket.recv_from(&mut buffer).await else { continue };
        let query = buffer[..length].to_vec();
        let socket = Arc::clone(&socket);
        let resolver = Arc::clone(resolver);

        tokio::spawn(async move {
            if let Some(answer) = resolver.answer(&query, false).await {
                let _ = socket.send_to(&answer, client).await;
            }
            drop(permit);
        });
    }
}

/// Serves each connection in a task of its own. At the limit the oldest is closed, so that idle
/// clients lock nobody out.
async fn serve_tcp(mut listener: TcpListener, resolver: &Arc<Resolver>, files: Files) {
    let mut open: VecDeque<JoinHandle<()>> = VecDeque::new();
    loop {
        // Unlike tokio's `accept`, axum's retries after an error.
        let (stream, _) = axum::serve::Listener::accept(&mut listener).await;
        open.retain(|connection| !connection.is_finished());
        if open.len() == MAX_CONNECTIONS
            && let Some(oldest) = open.pop_front()
        {
            oldest.abort();
        }

        // Without a spare file descriptor, the new connection is closed.
        let Some(file) = files.take() else { continue };
        let resolver = Arc::clone(resolver);
        open.push_back(tokio::spawn(async move {
            serve_connection(stream, &resolver).await;
            drop(file);
        }));
    }
}

/// Answers queries until one fails or times out.
async fn serve_connection(mut stream: TcpStream, resolver: &Resolver) {
    // Otherwise the answer to a pipelined query waits for the client's delayed acknowledgement of the one before.
    let _ = stream.set_nodelay(true);

    loop {
        let result = tokio::time::timeout(TCP_TIMEOUT, exchange(&mut stream, resolver)).await;
        if result != Ok(Some(())) {
            return;
        }
    }
}

/// Reads one query and writes its answer, each with its length in front. `None` ends the connection.
async fn exchange(stream: &mut TcpStream, resolver: &Resolver) -> Option<()> {
    let mut buffer = [0; QUERY_BYTES];
    let length = stream.read_u16().await.ok()?;
    let query = buffer.get_mut(..usize::from(length))?;
    stream.read_exact(query).await.ok()?;

    let answer = resolver.answer(query, true).await?;
    let prefix = (answer.len() as u16).to_be_bytes();
    stream.write_all(&[&prefix[..], &answer].concat()).await.ok()
}
