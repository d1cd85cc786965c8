//! The HTTP/2 connections to an instance. A request never queues behind another: if no connection has room for
//! its stream, a new one is opened.
//!
//! A connection can go silent while new ones work, for example when a firewall forgets it. So once an attempt has
//! been given up without a sign of life, its connection gets no request until it shows one.
//!
//! This module uses `h2` directly. hyper's client hides blocked uploads, `100 Continue`, and some of the streams
//! that an instance has not processed.

use super::{
    endpoint::{Endpoint, set_up},
    expect::{self, Gated},
    inbound::Inbound,
    liveness::Liveness,
};
use crate::{UNPOISONED, client::MAX_HEAD_BYTES, upload::Upload};
use bytes::Bytes;
use h2::{
    Ping, PingPong, Reason, RecvStream, SendStream,
    client::{Builder, ResponseFuture, SendRequest},
};
use http::{Request, Response, StatusCode, Version};
use hyper::body::Body;
use quorate_tower::{Replay, Unsent};
use std::{
    future::poll_fn,
    pin::{Pin, pin},
    sync::{Arc, Mutex},
    task::{Context, Poll, Waker},
    time::{Duration, Instant},
};
use tokio::{
    sync::Notify,
    task::JoinSet,
    time::{sleep, timeout},
};
use tower::BoxError;

/// The most streams on a connection. Its window holds the windows of them all, so a paused download stalls no other.
const MAX_STREAMS: u32 = 100;
const STREAM_WINDOW_BYTES: u32 = 1 << 20;

/// Pings find a connection whose peer has vanished. gRPC servers reject more frequent ones.
const PING_INTERVAL: Duration = Duration::from_secs(300);
const PING_TIMEOUT: Duration = Duration::from_secs(20);

#[derive(Default)]
pub(super) struct Pool {
    connections: Mutex<Vec<Connection>>,
    /// Held while a connection is opened, so that a burst of requests shares it.
    opening: tokio::sync::Mutex<()>,
}

struct Connection {
    sender: SendRequest<Bytes>,
    streams: Counter,
    /// The uploads that wait for the instance. They may have used up its window for the whole connection.
    blocked_uploads: Arc<Counter>,
    liveness: Arc<Liveness>,
    last_used: Instant,
}

/// Counts the tokens that it has issued, until they are dropped.
#[derive(Default)]
struct Counter(Token);

type Token = Arc<()>;

impl Counter {
    fn issue(&self) -> Token {
        Arc::clone(&self.0)
    }

    fn count(&self) -> usize {
        Arc::strong_count(&self.0) - 1
    }
}

/// The right to open one stream on a connection.
struct Slot {
    sender: SendRequest<Bytes>,
    token: Token,
    blocked_uploads: Arc<Counter>,
    liveness: Arc<Liveness>,
}

impl Connection {
    /// False after GOAWAY or an error.
    fn is_open(&mut self) -> bool {
        matches!(self.sender.poll_ready(&mut Context::from_waker(Waker::noop())), Poll::Ready(Ok(())))
    }

    /// A silent connection without streams has nothing left by which to show life.
    fn is_given_up(&self) -> bool {
        self.liveness.is_silent() && self.streams.count() == 0
    }

    fn has_room(&self) -> bool {
        let limit = self.sender.current_max_send_streams().min(MAX_STREAMS as usize);
        self.streams.count() < limit && self.blocked_uploads.count() == 0 && !self.liveness.is_silent()
    }

    fn reserve(&mut self) -> Slot {
        self.last_used = Instant::now();
        Slot {
            sender: self.sender.clone(),
            token: self.streams.issue(),
            blocked_uploads: Arc::clone(&self.blocked_uploads),
            liveness: Arc::clone(&self.liveness),
        }
    }
}

impl Pool {
    pub(super) fn sweep(&self, idle_timeout: Duration) {
        let mut connections = self.connections.lock().expect(UNPOISONED);
        connections.retain(|connection| {
            connection.streams.count() > 0 || connection.last_used.elapsed() < idle_timeout
        });
    }

    /// Prefers the oldest connection, so that the others become idle after a burst.
    fn reserve(&self) -> Option<Slot> {
        let mut connections = self.connections.lock().expect(UNPOISONED);
        connections.retain_mut(|connection| connection.is_open() && !connection.is_given_up());
        connections.iter_mut().find(|connection| connection.has_room()).map(Connection::reserve)
    }

    async fn grow(&self, endpoint: &Endpoint) -> Result<Slot, BoxError> {
        let _opening = self.opening.lock().await;
        if let Some(slot) = self.reserve() {
            return Ok(slot);
        }

        let mut connection = connect(endpoint).await?;
        let slot = connection.reserve();
        self.connections.lock().expect(UNPOISONED).push(connection);
        Ok(slot)
    }

    pub(super) async fn send(
        &self,
        endpoint: &Endpoint,
        request: Request<Replay<Upload>>,
    ) -> Result<Response<Stream>, BoxError> {
        let Slot { mut sender, token, blocked_uploads, liveness } = match self.reserve() {
            Some(slot) => slot,
            None => Box::pin(set_up(self.grow(endpoint))).await?,
        };

        let (request, continued) = expect::gate(request);
        let (head, body) = request.into_parts();
        let mut is_uploaded = body.is_end_stream();
        let (response, outbound) =
            sender.send_request(Request::from_parts(head, ()), is_uploaded).map_err(Unsent::unprocessed)?;

        // A timeout, or a client that leaves, drops this future.
        let _waiting = liveness.wait();
        let mut uploading = Box::pin(upload(body, outbound, blocked_uploads));
        let mut receiving = pin!(receive_head(response, continued));
        let response = loop {
            tokio::select! {
                biased;
                response = &mut receiving => break response,
                result = &mut uploading, if !is_uploaded => {
                    result?;
                    is_uploaded = true;
                }
            }
        };

        liveness.record_frame();
        let response = response.map_err(mark_if_unprocessed)?;

        let upload_task = (!is_uploaded).then(|| JoinSet::from_iter([uploading]));
        Ok(response.map(|body| Stream {
            inbound: Inbound::start(body, Arc::clone(&liveness)),
            _upload_task: upload_task,
            _token: token,
        }))
    }
}

/// Opens a connection, and waits for the instance's settings, which give its limit on streams.
async fn connect(endpoint: &Endpoint) -> Result<Connection, BoxError> {
    let transport = endpoint.connect(Version::HTTP_2).await?;
    let (sender, mut driver) = Builder::new()
        .initial_max_send_streams(0)
        .initial_window_size(STREAM_WINDOW_BYTES)
        .initial_connection_window_size(MAX_STREAMS * STREAM_WINDOW_BYTES)
        // An exhausted budget would end every stream of the connection. `Inbound` keeps frames from piling up.
        .data_frame_budget(usize::MAX)
        .max_header_list_size(MAX_HEAD_BYTES as u32)
        .enable_push(false)
        .handshake(transport)
        .await?;

    let settings = poll_fn(|context| match Pin::new(&mut driver).poll(context) {
        Poll::Ready(Ok(())) => Poll::Ready(Err("the instance closed the connection".to_owned())),
        Poll::Ready(Err(error)) => Poll::Ready(Err(error.to_string())),
        Poll::Pending if sender.current_max_send_streams() > 0 => Poll::Ready(Ok(())),
        Poll::Pending => Poll::Pending,
    });
    settings.await.map_err(|cause| format!("the HTTP/2 handshake failed: {cause}"))?;

    let pings = driver.ping_pong().expect("this is the first call");
    tokio::spawn(async move {
        tokio::select! {
            _ = driver => {}
            () = ping_until_silent(pings) => {}
        }
    });
    Ok(Connection {
        sender,
        streams: Counter::default(),
        blocked_uploads: Arc::default(),
        liveness: Arc::default(),
        last_used: Instant::now(),
    })
}

async fn ping_until_silent(mut pings: PingPong) {
    loop {
        sleep(PING_INTERVAL).await;
        let Ok(Ok(_pong)) = timeout(PING_TIMEOUT, pings.ping(Ping::opaque())).await else { return };
    }
}

async fn receive_head(
    mut response: ResponseFuture,
    continued: Option<Arc<Notify>>,
) -> Result<Response<RecvStream>, h2::Error> {
    if let Some(continued) = continued {
        while let Some(interim) = poll_fn(|context| response.poll_informational(context)).await {
            if interim?.status() == StatusCode::CONTINUE {
                continued.notify_one();
            }
        }
    }
    response.await
}

/// Recognises the two guarantees of RFC 9113, section 8.7. `h2` reports an instance's GOAWAY only to the streams
/// above the last one that it names.
fn mark_if_unprocessed(error: h2::Error) -> BoxError {
    let is_refused = error.is_go_away() || error.reason() == Some(Reason::REFUSED_STREAM);
    if is_refused && error.is_remote() { Unsent::unprocessed(error).into() } else { error.into() }
}

/// Sends a request's body. It fails only if that body does: the response reports the errors of the stream.
async fn upload(
    mut body: Gated,
    mut outbound: SendStream<Bytes>,
    blocked: Arc<Counter>,
) -> Result<(), BoxError> {
    while let Some(frame) = poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await {
        let frame = frame.inspect_err(|_| outbound.send_reset(Reason::CANCEL))?;
        match frame.into_data() {
            Ok(data) => {
                if send_data(&mut outbound, data, &blocked).await.is_err() {
                    return Ok(());
                }
            }
            Err(last) => {
                let _ = outbound.send_trailers(last.into_trailers().unwrap_or_default());
                return Ok(());
            }
        }
    }

    let _ = outbound.send_data(Bytes::new(), true);
    Ok(())
}

/// Sends data as fast as the instance's windows allow.
async fn send_data(
    outbound: &mut SendStream<Bytes>,
    mut data: Bytes,
    blocked: &Counter,
) -> Result<(), h2::Error> {
    while !data.is_empty() {
        outbound.reserve_capacity(data.len());
        while outbound.capacity() == 0 {
            let _token = blocked.issue();
            poll_fn(|context| outbound.poll_capacity(context)).await.ok_or(Reason::STREAM_CLOSED)??;
        }

        let part = data.split_to(outbound.capacity().min(data.len()));
        outbound.send_data(part, false)?;
    }
    Ok(())
}

/// The body of a response. Dropping it cancels the rest of the stream in both directions.
pub(super) struct Stream {
    pub(super) inbound: Inbound,
    _upload_task: Option<JoinSet<Result<(), BoxError>>>,
    _token: Token,
}
