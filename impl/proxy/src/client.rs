//! What is known about a client's connection. One slow timer reads it, so a request needs no timers for its client.

use crate::UNPOISONED;
use http::HeaderValue;
use std::{
    io::{self, IoSlice},
    net::IpAddr,
    pin::Pin,
    sync::{Arc, Mutex, MutexGuard},
    task::{Context, Poll, ready},
};
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    sync::OwnedSemaphorePermit,
};

/// The limit on the request line and headers together.
pub(crate) const MAX_HEAD_BYTES: usize = 64 << 10;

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
    /// Grows with each request and each frame of a response.
    progress: u64,
    is_http2: bool,
    /// The bytes that have arrived since the last request ended.
    head: Vec<u8>,
}

/// What a connection is waiting for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    Idle,
    Head,
    Response,
    Body,
}

impl Client {
    pub(crate) fn new(ip: IpAddr, is_tls: bool, permit: OwnedSemaphorePermit) -> Arc<Client> {
        let address = ip.to_string().try_into().expect("an IP address is a valid header value");
        Arc::new(Client { ip, address, is_tls, activity: Mutex::default(), _permit: permit })
    }

    fn activity(&self) -> MutexGuard<'_, Activity> {
        self.activity.lock().expect(UNPOISONED)
    }

    /// The result stays the same for as long as the connection is stalled.
    pub(crate) fn phase(&self) -> (Phase, u64) {
        let it = self.activity();
        let phase = match it.requests {
            0 if it.progress == 0 || !it.head.is_empty() => Phase::Head,
            0 => Phase::Idle,
            requests if requests > it.responses => Phase::Response,
            _ => Phase::Body,
        };
        (phase, it.progress)
    }
}

/// A request in flight on a connection.
pub(crate) struct Exchange {
    pub(crate) client: Arc<Client>,
    /// Whether the request came with both `Transfer-Encoding` and `Content-Length`, of which hyper hides the second.
    /// A pipelined request is not seen here. hyper then goes by the first, and closes the connection after it.
    pub(crate) has_two_lengths: bool,
    has_response: bool,
}

impl Exchange {
    pub(crate) fn begin<B>(client: &Arc<Client>, request: &http::Request<B>) -> Exchange {
        let it = &mut *client.activity();
        let lines = it.head.trim_ascii_start().split(|byte| *byte == b'\n').take_while(|line| line.len() > 1);
        let mut names = lines.filter_map(|line| line.split(|byte| *byte == b':').next());
        let has_two_lengths = request.headers().contains_key(http::header::TRANSFER_ENCODING)
            && names.any(|name| name.eq_ignore_ascii_case(b"content-length"));
        it.head.clear();
        it.head.shrink_to(2_048);
        it.requests += 1;
        it.progress += 1;
        it.is_http2 = request.version() == http::Version::HTTP_2;
        Exchange { client: Arc::clone(client), has_two_lengths, has_response: false }
    }

    /// Records that the response has begun or moved.
    pub(crate) fn advance(&mut self) {
        let mut it = self.client.activity();
        it.responses += u32::from(!std::mem::replace(&mut self.has_response, true));
        it.progress += 1;
    }
}

impl Drop for Exchange {
    fn drop(&mut self) {
        let mut it = self.client.activity();
        it.requests -= 1;
        it.responses -= u32::from(self.has_response);
    }
}

pub(crate) trait Transport: AsyncRead + AsyncWrite + Send {}

impl<T: AsyncRead + AsyncWrite + Send> Transport for T {}

/// A client's byte stream, which records the head of each request.
pub(crate) struct Stream(pub(crate) Pin<Box<dyn Transport>>, pub(crate) Arc<Client>);

impl AsyncRead for Stream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let start = buffer.filled().len();
        ready!(self.0.as_mut().poll_read(context, buffer))?;
        let mut it = self.1.activity();
        if it.requests == 0 && !it.is_http2 && it.head.len() < MAX_HEAD_BYTES {
            it.head.extend_from_slice(&buffer.filled()[start..]);
        }
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Stream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.0.as_mut().poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.0.as_mut().poll_write_vectored(context, parts)
    }

    fn is_write_vectored(&self) -> bool {
        self.0.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.0.as_mut().poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.0.as_mut().poll_shutdown(context)
    }
}
