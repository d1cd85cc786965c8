//! A connection with or without TLS.

use rustls::pki_types::CertificateDer;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf, ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio_rustls::TlsStream;

/// As with TCP, a write is complete only when its bytes are in the socket, so callers need no flush.
///
/// A pending write may have encrypted some bytes already. The next write must therefore begin with the same bytes.
pub(crate) enum Stream {
    Plain(TcpStream),
    Tls {
        stream: Box<TlsStream<TcpStream>>,
        /// The bytes of the pending write that are encrypted.
        unflushed: usize,
    },
}

impl Stream {
    pub(super) fn tls(stream: impl Into<TlsStream<TcpStream>>) -> Stream {
        Stream::Tls { stream: Box::new(stream.into()), unflushed: 0 }
    }

    /// Both halves must stay in one task.
    pub(crate) fn split(&mut self) -> (ReadHalf<&mut Stream>, WriteHalf<&mut Stream>) {
        tokio::io::split(self)
    }

    pub(crate) fn peer_certificate(&self) -> Option<&CertificateDer<'static>> {
        self.peer_chain().first()
    }

    /// The other side's certificate with its intermediates; empty if it has shown none.
    pub(super) fn peer_chain(&self) -> &[CertificateDer<'static>] {
        let Stream::Tls { stream, .. } = self else { return &[] };
        let (_socket, session) = stream.get_ref();
        session.peer_certificates().unwrap_or_default()
    }
}

impl AsyncRead for Stream {
    fn poll_read(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Stream::Plain(stream) => Pin::new(stream).poll_read(cx, buf),
            Stream::Tls { stream, .. } => Poll::Ready(match ready!(Pin::new(stream).poll_read(cx, buf)) {
                // Many clients close without `close_notify`. All messages have lengths, so truncation is detected anyway.
                Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(()),
                result => result,
            }),
        }
    }
}

impl AsyncWrite for Stream {
    /// With TLS, reports bytes as written only once they are flushed to the socket.
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        match self.get_mut() {
            Stream::Plain(stream) => Pin::new(stream).poll_write(cx, buf),
            Stream::Tls { stream, unflushed } => {
                // A write that was pending has encrypted its bytes already, and only continues to flush them.
                if *unflushed == 0 {
                    *unflushed = ready!(Pin::new(&mut *stream).poll_write(cx, buf))?;
                }

                let flushed = ready!(Pin::new(stream).poll_flush(cx));
                let written = std::mem::take(unflushed);
                Poll::Ready(flushed.map(|()| written))
            }
        }
    }

    /// With TLS, writes only the first buffer that is not empty. A retry then begins with the same
    /// bytes.
    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        if let Stream::Plain(stream) = &mut *self {
            return Pin::new(stream).poll_write_vectored(cx, bufs);
        }

        match bufs.iter().find(|buf| !buf.is_empty()) {
            Some(first) => self.poll_write(cx, first),
            None => self.poll_write(cx, &[]),
        }
    }

    /// True with TLS too, since hyper would otherwise copy a shared reply for each connection.
    fn is_write_vectored(&self) -> bool {
        true
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.get_mut() {
            Stream::Plain(stream) => Pin::new(stream).poll_shutdown(cx),
            Stream::Tls { stream, .. } => Pin::new(stream).poll_shutdown(cx),
        }
    }
}
