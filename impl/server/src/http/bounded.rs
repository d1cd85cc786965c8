//! Keeps the responses of every route within the [budget](crate::engine::replies).
//!
//! The size of a response is known only once it is built. If a read's response has no room, it is dropped, and the
//! read is repeated when its turn has come. A waiting request thus holds no result.

use crate::engine::replies::{Account, SMALL_BYTES};
use crate::system::tls::Stream;
use axum::Router;
use axum::body::{Body, HttpBody};
use axum::http::{Method, Request, StatusCode, request::Parts};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use hyper::service::Service;
use hyper_util::service::TowerToHyperService;
use std::io::{self, IoSlice};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};

type Routes = TowerToHyperService<Router>;

enum Built {
    /// A small response, or one that is produced only as the client reads.
    Uncharged(Response),
    Large(Response<Bytes>),
}

pub(super) async fn respond(routes: &Routes, request: Request<Body>, account: &Account) -> Response {
    let (head, body) = request.into_parts();
    let read = (head.method == Method::GET).then(|| head.clone());
    let mut built = build(routes, Request::from_parts(head, body)).await;

    if let Some(head) = read
        && let Built::Large(response) = &built
        && !account.budget.admits(response.body())
    {
        let bytes = response.body().len() as u64;
        drop(built);

        // The box keeps the future of every other request small.
        let _reservation = Box::pin(account.reserve(bytes)).await;
        built = build(routes, without_blocking(head)).await;
    }

    match built {
        Built::Uncharged(response) => response,
        Built::Large(response) => response.map(|buffer| Body::from(account.charge_buffer(buffer))),
    }
}

async fn build(routes: &Routes, request: Request<Body>) -> Built {
    let Ok(response) = routes.call(request).await;
    if response.body().size_hint().exact().is_none_or(|bytes| bytes <= SMALL_BYTES) {
        return Built::Uncharged(response);
    }

    // A body of one buffer is not copied.
    let (head, body) = response.into_parts();
    match axum::body::to_bytes(body, usize::MAX).await {
        Ok(buffer) => Built::Large(Response::from_parts(head, buffer)),
        Err(error) => {
            Built::Uncharged((StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response())
        }
    }
}

/// A blocking query must not wait a second time. The first value of a parameter counts.
fn without_blocking(mut head: Parts) -> Request<Body> {
    if let Some(query) = head.uri.query()
        && let Ok(uri) = format!("{}?wait=1ms&{query}", head.uri.path()).parse()
    {
        head.uri = uri;
    }
    Request::from_parts(head, Body::empty())
}

/// A stream that reports the client's progress to its account.
pub(super) struct Metered {
    pub(super) stream: Stream,
    pub(super) account: Account,
}

impl AsyncRead for Metered {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_read(cx, buf)
    }
}

impl AsyncWrite for Metered {
    fn poll_write(self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        self.poll_write_vectored(cx, &[IoSlice::new(buf)])
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        let count = ready!(Pin::new(&mut self.stream).poll_write_vectored(cx, bufs))?;
        self.account.note_written(count);
        Poll::Ready(Ok(count))
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }
}
