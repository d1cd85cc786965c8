//! What is known about a client's connection. One slow timer reads it, so a request needs no timers for its client.

use crate::UNPOISONED;
use http::HeaderValue;
use std::{
    net::IpAddr,
    sync::{Arc, Mutex, MutexGuard},
    time::{Duration, Instant},
};
use tokio::sync::OwnedSemaphorePermit;

/// The limit on the request line and headers together.
pub(crate) const MAX_HEAD_BYTES: usize = 64 << 10;

/// The capacity that the buffer for heads keeps between requests.
const RETAINED_HEAD_BYTES: usize = 2_048;

pub(crate) struct Client {
    pub(crate) ip: IpAddr,
    /// `ip` as text.
    pub(crate) address: HeaderValue,
    pub(crate) is_tls: bool,
    activity: Mutex<Activity>,
    _permit: OwnedSemaphorePermit,
}

#[derive(Default)]
struct Activity {
    /// The requests in flight, and those of them that have a response.
    requests: u32,
    responses: u32,
    /// Grows with each request and each frame of a body.
    progress: u64,
    /// When the connection was accepted, or its last request ended.
    last_used: Option<Instant>,
    /// The latest deadline of a gRPC call since the connection was idle. Until then, bodies may pause.
    deadline: Option<Instant>,
    is_http2: bool,
    /// The bytes that have arrived since the last request ended.
    head: Vec<u8>,
}

/// What a connection is waiting for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    /// The next request.
    Idle,
    /// The head of the first request, or the rest of a later head.
    Head,
    /// An instance's response, or the next message of a gRPC call within its deadline.
    Response,
    /// The transfer of a response's body.
    Body,
}

/// Stays the same for as long as a connection is stalled.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Observation {
    pub(crate) phase: Phase,
    pub(crate) is_http2: bool,
    progress: u64,
}

impl Client {
    pub(crate) fn new(ip: IpAddr, is_tls: bool, permit: OwnedSemaphorePermit) -> Arc<Client> {
        let address = ip.to_string().try_into().expect("an IP address is a valid header value");
        let activity = Mutex::new(Activity { last_used: Some(Instant::now()), ..Activity::default() });
        Arc::new(Client { ip, address, is_tls, activity, _permit: permit })
    }

    fn activity(&self) -> MutexGuard<'_, Activity> {
        self.activity.lock().expect(UNPOISONED)
    }

    /// `None` while a request is in flight.
    pub(crate) fn idle_since(&self) -> Option<Instant> {
        let activity = self.activity();
        activity.last_used.filter(|_| activity.requests == 0)
    }

    pub(crate) fn has_http1_request(&self) -> bool {
        let activity = self.activity();
        activity.requests > 0 && !activity.is_http2
    }

    /// Keeps a copy of the bytes between HTTP/1 requests. The copy reveals a stalled head, and a `Content-Length`
    /// that hyper hides.
    pub(crate) fn record_read(&self, bytes: &[u8]) {
        let mut activity = self.activity();
        let is_reading_head = activity.requests == 0 && !activity.is_http2;
        if is_reading_head && activity.head.len() < MAX_HEAD_BYTES {
            activity.head.extend_from_slice(bytes);
        }
    }

    /// Records that the body of a request in flight has moved.
    pub(crate) fn advance(&self) {
        let mut activity = self.activity();
        if activity.requests > 0 {
            activity.progress += 1;
        }
    }

    /// What the connection waits for now, with a counter that shows whether it has moved since an
    /// earlier call.
    pub(crate) fn observe(&self) -> Observation {
        let activity = self.activity();
        let is_new = activity.progress == 0;
        let may_pause = activity.deadline.is_some_and(|deadline| Instant::now() < deadline);

        let phase = if activity.requests > activity.responses || may_pause {
            Phase::Response
        } else if activity.requests > 0 {
            Phase::Body
        } else if is_new || !activity.head.is_empty() {
            Phase::Head
        } else {
            Phase::Idle
        };
        Observation { phase, is_http2: activity.is_http2, progress: activity.progress }
    }
}

/// A request in flight on a connection.
pub(crate) struct Exchange {
    pub(crate) client: Arc<Client>,
    /// Whether the request came with both `Transfer-Encoding` and `Content-Length`, of which hyper hides the second.
    /// A pipelined request is not seen here. hyper then goes by the first, and closes the connection after it.
    pub(crate) has_two_lengths: bool,
    pub(crate) version: http::Version,
    pub(crate) is_head: bool,
    has_response: bool,
}

impl Exchange {
    /// Counts a request whose head hyper has just parsed.
    pub(crate) fn begin<B>(client: &Arc<Client>, request: &http::Request<B>) -> Exchange {
        let mut activity = client.activity();
        let has_two_lengths = request.headers().contains_key(http::header::TRANSFER_ENCODING)
            && has_content_length(&activity.head);

        activity.head.clear();
        activity.head.shrink_to(RETAINED_HEAD_BYTES);
        activity.requests += 1;
        activity.progress += 1;
        activity.is_http2 = request.version() == http::Version::HTTP_2;

        Exchange {
            client: Arc::clone(client),
            has_two_lengths,
            version: request.version(),
            is_head: request.method() == http::Method::HEAD,
            has_response: false,
        }
    }

    /// Suspends the connection's timeout for bodies.
    pub(crate) fn allow_pauses_for(&self, duration: Duration) {
        let mut activity = self.client.activity();
        activity.deadline = activity.deadline.max(Instant::now().checked_add(duration));
    }

    /// Records that the response has begun or moved.
    pub(crate) fn advance(&mut self) {
        let mut activity = self.client.activity();
        activity.progress += 1;
        if !self.has_response {
            self.has_response = true;
            activity.responses += 1;
        }
    }
}

impl Drop for Exchange {
    fn drop(&mut self) {
        let mut activity = self.client.activity();
        activity.requests -= 1;
        activity.last_used = Some(Instant::now());
        if self.has_response {
            activity.responses -= 1;
        }
        if activity.requests == 0 {
            activity.deadline = None;
        }
    }
}

/// Whether the raw bytes of a request have a `Content-Length` header.
fn has_content_length(request: &[u8]) -> bool {
    let lines = request.trim_ascii_start().split(|byte| *byte == b'\n');
    // The head ends at a blank line, which may still have its carriage return.
    let head = lines.take_while(|line| line.len() > 1);
    let mut names = head.filter_map(|line| line.split(|byte| *byte == b':').next());
    names.any(|name| name.eq_ignore_ascii_case(b"content-length"))
}
