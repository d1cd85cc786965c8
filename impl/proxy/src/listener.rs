//! Accepts connections, and closes those that stall.

use crate::{
    admin,
    body::{Content, Outgoing},
    client::{Client, Exchange, MAX_HEAD_BYTES, Phase, Stream, Transport},
    forward::forward,
    routes::Proxy,
};
use hyper::service::service_fn;
use hyper_util::{
    rt::{TokioExecutor, TokioIo},
    server::conn::auto,
};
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
const PATROL: Duration = Duration::from_millis(500);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Port {
    Clients,
    Admin,
}

pub(crate) fn bind(address: SocketAddr) -> Result<TcpListener, String> {
    let open = || -> io::Result<TcpListener> {
        let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
        socket.set_reuseaddr(true)?;
        // Accepted sockets inherit these two.
        socket.set_keepalive(true)?;
        socket.set_nodelay(true)?;
        socket.bind(address)?;
        socket.listen(4_096)
    };
    open().map_err(|error| format!("cannot listen on {address}: {error}"))
}

/// Each connection holds one of the `permits`. Without one, new connections wait in the kernel's backlog.
pub(crate) async fn accept(proxy: Arc<Proxy>, listener: TcpListener, port: Port, permits: Arc<Semaphore>) {
    while let Ok(permit) = Arc::clone(&permits).acquire_owned().await {
        match listener.accept().await {
            Ok((socket, peer)) => {
                let tls = proxy.table().tls.clone().filter(|_| port == Port::Clients);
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

async fn serve(
    proxy: Arc<Proxy>,
    port: Port,
    socket: TcpStream,
    tls: Option<TlsAcceptor>,
    client: Arc<Client>,
) {
    let [head, body, idle] = {
        let config = &proxy.table().config;
        [config.header_timeout_ms, config.body_timeout_ms, config.idle_timeout_ms]
            .map(|ms| Duration::from_millis(ms.into()))
    };

    let transport: Pin<Box<dyn Transport>> = match tls {
        Some(tls) => {
            let Ok(Ok(stream)) = timeout(head, Box::pin(tls.accept(socket))).await else { return };
            Box::pin(stream)
        }
        None => Box::pin(socket),
    };

    let service = service_fn(|request| {
        let proxy = Arc::clone(&proxy);
        let exchange = Exchange::begin(&client, &request);
        async move {
            Ok::<_, Infallible>(match port {
                Port::Clients => forward(&proxy, request, exchange).await,
                Port::Admin => admin::respond(&proxy, &request)
                    .map(|text| Outgoing::new(Content::Text(text), exchange, None)),
            })
        }
    });

    let mut builder = auto::Builder::new(TokioExecutor::new());
    builder.http1().max_buf_size(MAX_HEAD_BYTES).writev(false);
    builder.http2().max_header_list_size(MAX_HEAD_BYTES as u32);

    let stream = TokioIo::new(Stream(transport, Arc::clone(&client)));
    let mut connection = pin!(builder.serve_connection_with_upgrades(stream, service));
    let mut seen = client.phase();
    let mut since = Instant::now();

    while timeout(PATROL, connection.as_mut()).await.is_err() {
        if std::mem::replace(&mut seen, client.phase()) != seen {
            since = Instant::now();
        }
        match (seen.0, since.elapsed()) {
            (Phase::Head, stalled) if stalled >= head => return,
            (Phase::Body, stalled) if stalled >= body => return,
            // The client has not taken the end of its last response, or ignores GOAWAY.
            (Phase::Idle, stalled) if stalled >= idle + body => return,
            (Phase::Idle, stalled) if stalled >= idle => connection.as_mut().graceful_shutdown(),
            _ if port == Port::Clients && proxy.is_draining.load(Relaxed) => {
                connection.as_mut().graceful_shutdown()
            }
            _ => {}
        }
    }
}
