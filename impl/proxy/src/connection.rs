//! Serves a client's connection, and closes it if it stalls.

use crate::{
    admin,
    body::{Content, Outgoing},
    client::{Client, Exchange, MAX_HEAD_BYTES, Observation, Phase},
    config::Config,
    forward::forward,
    headers,
    routes::Proxy,
    stream::Stream,
    trailers::{self, Diverted, Inserter},
    upstream::PrivatePools,
};
use hyper::{
    Request, Response, Version,
    body::{Body, Incoming},
    header::CONTENT_LENGTH,
    service::service_fn,
};
use hyper_util::{
    rt::{TokioExecutor, TokioIo},
    server::conn::auto,
};
use quorate_net::client::Transport;
use std::{
    convert::Infallible,
    future::poll_fn,
    pin::{Pin, pin},
    sync::{Arc, OnceLock, atomic::Ordering::Relaxed},
    time::Duration,
};
use tokio::{
    net::TcpStream,
    sync::oneshot,
    time::{Instant, sleep, timeout},
};
use tokio_rustls::TlsAcceptor;

/// How often a connection looks at its timeouts.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// How long an evicted connection may take to close in an orderly way.
const EVICTION_TIMEOUT: Duration = Duration::from_secs(1);

/// The window of an HTTP/2 connection holds those of all its streams, so a blocked upload stalls no other.
const MAX_STREAMS: u32 = 200;
const STREAM_WINDOW_BYTES: u32 = 256 << 10;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Port {
    Clients,
    Admin,
}

/// Serves one connection until it ends, stalls or is evicted.
pub(crate) async fn serve(
    proxy: Arc<Proxy>,
    port: Port,
    socket: TcpStream,
    tls: Option<TlsAcceptor>,
    client: Arc<Client>,
    mut evicted: oneshot::Receiver<()>,
) {
    let timeouts = Timeouts::new(&proxy.table().config);
    let transport: Pin<Box<dyn Transport>> = match tls {
        Some(tls) => {
            let handshake = Box::pin(tls.accept(socket));
            let result = tokio::select! {
                result = timeout(timeouts.header, handshake) => result,
                Ok(()) = &mut evicted => return,
            };
            let Ok(Ok(stream)) = result else { return };
            Box::pin(stream)
        }
        None => Box::pin(socket),
    };

    let trailers = trailers::Slot::default();
    let private_pools = OnceLock::new();
    let service = service_fn(|mut request: Request<Incoming>| {
        if private_pools.get().is_some() || headers::authenticates_connection(request.headers()) {
            request.extensions_mut().insert(private_pools.get_or_init(PrivatePools::default).clone());
        }

        let exchange = Exchange::begin(&client, &request);
        respond(Arc::clone(&proxy), port, request, exchange, trailers.clone())
    });

    let mut builder = auto::Builder::new(TokioExecutor::new());
    builder.http1().max_buf_size(MAX_HEAD_BYTES).half_close(true).writev(false);
    builder
        .http2()
        .max_concurrent_streams(MAX_STREAMS)
        .initial_stream_window_size(STREAM_WINDOW_BYTES)
        .initial_connection_window_size(MAX_STREAMS * STREAM_WINDOW_BYTES)
        .max_header_list_size(MAX_HEAD_BYTES as u32);

    let stream = Stream::new(transport, Arc::clone(&client));
    let io = TokioIo::new(Inserter::new(stream.clone(), &trailers));
    let mut connection = pin!(builder.serve_connection_with_upgrades(io, service));
    let mut watchdog = Watchdog {
        timeouts,
        last: client.observe(),
        last_change: Instant::now(),
        drain_began: None,
        is_evicted: false,
    };

    loop {
        tokio::select! {
            biased;
            _ = connection.as_mut() => return,
            () = poll_fn(|context| stream.poll_departure(context)) => return,
            () = sleep(CHECK_INTERVAL) => {}
            Ok(()) = &mut evicted, if !evicted.is_terminated() => {
                watchdog.is_evicted = true;
                watchdog.last_change = Instant::now();
            }
        }

        let is_draining = port == Port::Clients && proxy.is_draining.load(Relaxed);
        match watchdog.check(client.observe(), is_draining) {
            Verdict::Keep => {}
            Verdict::ShutDown => connection.as_mut().graceful_shutdown(),
            Verdict::Abort => return,
        }
    }
}

async fn respond(
    proxy: Arc<Proxy>,
    port: Port,
    request: Request<Incoming>,
    exchange: Exchange,
    trailers: trailers::Slot,
) -> Result<Response<Diverted<Outgoing>>, Infallible> {
    let version = request.version();
    let response = match port {
        Port::Clients => forward(&proxy, request, exchange).await,
        Port::Admin => Outgoing::respond(admin::respond(&proxy, &request).map(Content::Text), exchange, None),
    };

    let has_length =
        response.size_hint().exact().is_some() || response.headers().contains_key(CONTENT_LENGTH);
    let is_chunked = version == Version::HTTP_11 && !has_length;
    Ok(response.map(|body| Diverted { body, slot: is_chunked.then_some(trailers) }))
}

struct Timeouts {
    header: Duration,
    body: Duration,
    idle: Duration,
    drain_idle: Duration,
}

impl Timeouts {
    fn new(config: &Config) -> Timeouts {
        Timeouts {
            header: Duration::from_millis(config.header_timeout_ms.into()),
            body: config.body_timeout(),
            idle: Duration::from_millis(config.idle_timeout_ms.into()),
            drain_idle: Duration::from_millis(config.drain_idle_ms.into()),
        }
    }
}

/// Decides from periodic observations when a connection is closed.
struct Watchdog {
    timeouts: Timeouts,
    last: Observation,
    last_change: Instant,
    drain_began: Option<Instant>,
    is_evicted: bool,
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
            Phase::Head | Phase::Idle if self.is_evicted && stalled >= EVICTION_TIMEOUT => Verdict::Abort,
            Phase::Head if stalled >= timeouts.header => Verdict::Abort,
            Phase::Body if stalled >= timeouts.body => Verdict::Abort,
            // The client has not taken the end of its last response, or ignores GOAWAY.
            Phase::Idle if stalled >= timeouts.idle + timeouts.body => Verdict::Abort,
            Phase::Idle if stalled >= timeouts.idle => Verdict::ShutDown,
            _ if self.is_evicted => Verdict::ShutDown,
            _ if is_draining => self.drain(),
            _ => Verdict::Keep,
        }
    }

    /// HTTP/2's GOAWAY loses no request. But an HTTP/1 request that crosses a close is lost, so such a connection
    /// waits for one more, whose response announces the close.
    fn drain(&mut self) -> Verdict {
        let began = *self.drain_began.get_or_insert_with(Instant::now);
        let is_idle = matches!(self.last.phase, Phase::Idle | Phase::Head);
        let has_waited = began.max(self.last_change).elapsed() >= self.timeouts.drain_idle;

        if self.last.is_http2 || (is_idle && has_waited) { Verdict::ShutDown } else { Verdict::Keep }
    }
}
