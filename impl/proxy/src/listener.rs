//! Accepts connections, and closes those that stall.

use crate::{
    admin,
    body::{Content, Outgoing},
    client::{Client, Exchange, MAX_HEAD_BYTES, Observation, Phase, Stream},
    config::Config,
    forward::forward,
    routes::Proxy,
};
use anyhow::{Context, Result};
use hyper::service::service_fn;
use hyper_util::{
    rt::{TokioExecutor, TokioIo},
    server::conn::auto,
};
use quorate_net::client::Transport;
use std::{
    convert::Infallible,
    io,
    net::SocketAddr,
    pin::{Pin, pin},
    sync::{Arc, atomic::Ordering::Relaxed},
    time::Duration,
};
use tokio::{
    net::{TcpListener, TcpSocket, TcpStream},
    sync::Semaphore,
    time::{Instant, sleep, timeout},
};
use tokio_rustls::TlsAcceptor;
use tracing::warn;

/// How often a connection looks at its timeouts.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
const BACKLOG: u32 = 4_096;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Port {
    Clients,
    Admin,
}

pub(crate) fn bind(address: SocketAddr) -> Result<TcpListener> {
    listen(address).with_context(|| format!("cannot listen on {address}"))
}

fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    socket.set_reuseaddr(true)?;
    // Accepted sockets inherit these two.
    socket.set_keepalive(true)?;
    socket.set_nodelay(true)?;

    socket.bind(address)?;
    socket.listen(BACKLOG)
}

/// Each connection holds one of the `permits`. Without one, new connections wait in the kernel's backlog.
pub(crate) async fn accept(proxy: Arc<Proxy>, listener: TcpListener, port: Port, permits: Arc<Semaphore>) {
    while let Ok(permit) = Arc::clone(&permits).acquire_owned().await {
        match listener.accept().await {
            Ok((socket, peer)) => {
                let tls = match port {
                    Port::Clients => proxy.table().tls.clone(),
                    Port::Admin => None,
                };
                let client = Client::new(peer.ip().to_canonical(), tls.is_some(), permit);
                tokio::spawn(serve(Arc::clone(&proxy), port, socket, tls, client));
            }
            Err(error) => {
                warn!(%error, "cannot accept a connection");
                sleep(Duration::from_millis(100)).await;
            }
        }
    }
}

/// Serves one connection until it ends or stalls.
async fn serve(
    proxy: Arc<Proxy>,
    port: Port,
    socket: TcpStream,
    tls: Option<TlsAcceptor>,
    client: Arc<Client>,
) {
    let timeouts = Timeouts::new(&proxy.table().config);
    let transport: Pin<Box<dyn Transport>> = match tls {
        Some(tls) => {
            let handshake = Box::pin(tls.accept(socket));
            let Ok(Ok(stream)) = timeout(timeouts.header, handshake).await else { return };
            Box::pin(stream)
        }
        None => Box::pin(socket),
    };

    let service = service_fn(|request| {
        let proxy = Arc::clone(&proxy);
        let exchange = Exchange::begin(&client, &request);
        async move {
            let response = match port {
                Port::Clients => forward(&proxy, request, exchange).await,
                Port::Admin => admin::respond(&proxy, &request)
                    .map(|text| Outgoing::new(Content::Text(text), exchange, None)),
            };
            Ok::<_, Infallible>(response)
        }
    });

    let mut builder = auto::Builder::new(TokioExecutor::new());
    builder.http1().max_buf_size(MAX_HEAD_BYTES).writev(false);
    builder.http2().max_header_list_size(MAX_HEAD_BYTES as u32);

    let stream = TokioIo::new(Stream { transport, client: Arc::clone(&client) });
    let mut connection = pin!(builder.serve_connection_with_upgrades(stream, service));
    let mut watchdog = Watchdog { timeouts, last: client.observe(), last_change: Instant::now() };

    // The timeout only interrupts the wait for a look at the watchdog. The connection goes on.
    while timeout(CHECK_INTERVAL, connection.as_mut()).await.is_err() {
        let is_draining = port == Port::Clients && proxy.is_draining.load(Relaxed);
        match watchdog.check(client.observe(), is_draining) {
            Verdict::Keep => {}
            Verdict::ShutDown => connection.as_mut().graceful_shutdown(),
            Verdict::Abort => return,
        }
    }
}

struct Timeouts {
    header: Duration,
    body: Duration,
    idle: Duration,
}

impl Timeouts {
    fn new(config: &Config) -> Timeouts {
        Timeouts {
            header: Duration::from_millis(config.header_timeout_ms.into()),
            body: Duration::from_millis(config.body_timeout_ms.into()),
            idle: Duration::from_millis(config.idle_timeout_ms.into()),
        }
    }
}

/// Decides from periodic observations when a connection is closed.
struct Watchdog {
    timeouts: Timeouts,
    last: Observation,
    last_change: Instant,
}

enum Verdict {
    Keep,
    /// Close the connection after its requests in flight.
    ShutDown,
    Abort,
}

impl Watchdog {
    /// Compares the time since the last progress with the timeout of the connection's phase. The
    /// wait for an instance has none here, since the balancer limits it.
    fn check(&mut self, observation: Observation, is_draining: bool) -> Verdict {
        if observation != self.last {
            self.last = observation;
            self.last_change = Instant::now();
        }

        let stalled = self.last_change.elapsed();
        let timeouts = &self.timeouts;
        match observation.phase {
            Phase::Head if stalled >= timeouts.header => Verdict::Abort,
            Phase::Body if stalled >= timeouts.body => Verdict::Abort,
            // The client has not taken the end of its last response, or ignores GOAWAY.
            Phase::Idle if stalled >= timeouts.idle + timeouts.body => Verdict::Abort,
            Phase::Idle if stalled >= timeouts.idle => Verdict::ShutDown,
            _ if is_draining => Verdict::ShutDown,
            _ => Verdict::Keep,
        }
    }
}
