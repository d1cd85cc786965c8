//! Writes the trailers of HTTP/1.1 messages. hyper writes only those that the head has announced in `Trailer`,
//! which is optional.
//!
//! A body hands its trailers to its connection, and ends. hyper then appends the last chunk to its buffer, and
//! offers the whole buffer to the transport, which inserts the trailers. This needs `writev(false)`.

use crate::{UNPOISONED, headers};
use bytes::{Buf, Bytes};
use hyper::body::{Body, Frame, SizeHint};
use std::{
    collections::VecDeque,
    io,
    pin::Pin,
    sync::{Arc, Mutex},
    task::{Context, Poll, ready},
};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

const END_OF_BODY: &[u8] = b"0\r\n\r\n";
const CRLF: &[u8] = b"\r\n";

/// The encoded trailers of the body that has just ended on a connection.
#[derive(Clone, Default)]
pub(crate) struct Slot(Arc<Mutex<Option<Bytes>>>);

/// A body whose trailers go to a slot. Only a chunked body may have one.
pub(crate) struct Diverted<B> {
    pub(crate) body: B,
    pub(crate) slot: Option<Slot>,
}

impl<B: Body + Unpin> Body for Diverted<B> {
    type Data = B::Data;
    type Error = B::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<B::Data>, B::Error>>> {
        let mut frame = ready!(Pin::new(&mut self.body).poll_frame(context)?);
        let (Some(slot), Some(trailers)) = (&self.slot, frame.as_mut().and_then(Frame::trailers_mut)) else {
            return Poll::Ready(frame.map(Ok));
        };

        headers::remove_forbidden_trailers(trailers);
        let parts = trailers
            .iter()
            .flat_map(|(name, value)| [name.as_str().as_bytes(), b": ", value.as_bytes(), CRLF]);
        *slot.0.lock().expect(UNPOISONED) = Some(parts.flatten().copied().collect());
        Poll::Ready(None)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

/// A transport that inserts the trailers from its slot.
pub(crate) struct Inserter<T> {
    transport: T,
    slot: Slot,
    /// The number of hyper's bytes that have been written.
    position: u64,
    /// The trailers that are yet to be written, with their positions.
    insertions: VecDeque<(u64, Bytes)>,
}

impl<T> Inserter<T> {
    pub(crate) fn new(transport: T, slot: &Slot) -> Inserter<T> {
        Inserter { transport, slot: slot.clone(), position: 0, insertions: VecDeque::new() }
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for Inserter<T> {
    fn poll_write(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
        mut bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let this = self.get_mut();
        if let Some(trailers) = this.slot.0.lock().expect(UNPOISONED).take() {
            if !bytes.ends_with(END_OF_BODY) {
                return Poll::Ready(Err(io::Error::other("expected the last chunk before the trailers")));
            }
            this.insertions.push_back((this.position + (bytes.len() - CRLF.len()) as u64, trailers));
        }

        while let Some((position, trailers)) = this.insertions.front_mut() {
            if *position > this.position {
                bytes = &bytes[..bytes.len().min((*position - this.position) as usize)];
                break;
            }

            while !trailers.is_empty() {
                match ready!(Pin::new(&mut this.transport).poll_write(context, trailers))? {
                    0 => return Poll::Ready(Ok(0)),
                    written => trailers.advance(written),
                }
            }
            this.insertions.pop_front();
        }

        let written = ready!(Pin::new(&mut this.transport).poll_write(context, bytes))?;
        this.position += written as u64;
        Poll::Ready(Ok(written))
    }

    /// Only HTTP/2 writes in this way.
    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        parts: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.transport).poll_write_vectored(context, parts)
    }

    fn is_write_vectored(&self) -> bool {
        self.transport.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.transport).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.transport).poll_shutdown(context)
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for Inserter<T> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.transport).poll_read(context, buffer)
    }
}
