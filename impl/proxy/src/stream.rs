//! A client's byte stream.
//!
//! An HTTP/1 client that closes only its sending side looks like one that has left. The first does so right after
//! its request, and the second after waiting. hyper treats both alike, so the stream reads ahead to tell them apart.

use crate::{UNPOISONED, client::Client};
use quorate_net::client::Transport;
use std::{
    io::{self, IoSlice},
    pin::Pin,
    sync::{Arc, Mutex, MutexGuard},
    task::{Context, Poll, ready},
    time::{Duration, Instant},
};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

/// A client that closes this soon after its last byte still gets its response.
const HALF_CLOSE_TIME: Duration = Duration::from_millis(250);

/// The clones share the transport, and must be polled by one task.
#[derive(Clone)]
pub(crate) struct Stream {
    state: Arc<Mutex<State>>,
    client: Arc<Client>,
}

struct State {
    transport: Pin<Box<dyn Transport>>,
    /// What has been read ahead.
    ahead: Option<u8>,
    last_read: Instant,
    has_ended: bool,
}

impl Stream {
    pub(crate) fn new(transport: Pin<Box<dyn Transport>>, client: Arc<Client>) -> Stream {
        let state = State { transport, ahead: None, last_read: Instant::now(), has_ended: false };
        Stream { state: Arc::new(Mutex::new(state)), client }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect(UNPOISONED)
    }

    /// Ready if the client has left during an HTTP/1 request. Poll it after each poll of the connection.
    pub(crate) fn poll_departure(&self, context: &mut Context<'_>) -> Poll<()> {
        let mut state = self.state();
        if state.has_ended || state.ahead.is_some() || !self.client.has_http1_request() {
            return Poll::Pending;
        }

        let mut byte = [0];
        let mut buffer = ReadBuf::new(&mut byte);
        let result = ready!(state.transport.as_mut().poll_read(context, &mut buffer));
        state.ahead = buffer.filled().first().copied();
        state.has_ended = state.ahead.is_none();
        if result.is_err() || (state.has_ended && state.last_read.elapsed() > HALF_CLOSE_TIME) {
            return Poll::Ready(());
        }

        // hyper may be waiting for what was just read.
        context.waker().wake_by_ref();
        Poll::Pending
    }
}

impl AsyncRead for Stream {
    fn poll_read(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if buffer.remaining() == 0 {
            return Poll::Ready(Ok(()));
        }

        let mut state = self.state();
        let start = buffer.filled().len();
        buffer.put_slice(state.ahead.take().as_slice());
        let polled = state.transport.as_mut().poll_read(context, buffer)?;

        let bytes = &buffer.filled()[start..];
        if bytes.is_empty() {
            state.has_ended |= polled.is_ready();
            return polled.map(Ok);
        }

        state.last_read = Instant::now();
        self.client.record_read(bytes);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Stream {
    fn poll_write(self: Pin<&mut Self>, context: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        let written = ready!(self.state().transport.as_mut().poll_write(context, bytes))?;
        // A slow client may need longer than the timeout for one frame.
        if written < bytes.len() {
            self.client.advance();
        }
        Poll::Ready(Ok(written))
    }

    fn poll_write_vectored(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        parts: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.state().transport.as_mut().poll_write_vectored(context, parts)
    }

    fn is_write_vectored(&self) -> bool {
        self.state().transport.is_write_vectored()
    }

    fn poll_flush(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.state().transport.as_mut().poll_flush(context)
    }

    fn poll_shutdown(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.state().transport.as_mut().poll_shutdown(context)
    }
}
