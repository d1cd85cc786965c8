//! An HTTP client that sends one request on a connection that the caller has opened.
//!
//! There is no pool, because a health check must test a new connection each time. Dropping a request's future or its
//! response closes the connection, so a timeout leaves no socket behind.

use http_body_util::{BodyExt, Collected, Full, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::client::conn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use std::error::Error;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::task::JoinSet;

/// A byte stream, with or without TLS.
pub trait Transport: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Transport for T {}

/// Sends a request by HTTP/1.1. Its URI is a path, and it has a `Host` header.
pub async fn send(stream: Box<dyn Transport>, request: Request<Bytes>) -> hyper::Result<Response<Body>> {
    let (mut sender, connection) = conn::http1::handshake(TokioIo::new(stream)).await?;
    let task = JoinSet::from_iter([connection]);

    let response = sender.send_request(request.map(Full::new)).await?;
    Ok(response.map(|incoming| Body { incoming, _connection: task }))
}

/// Sends a request by HTTP/2. Its URI is absolute.
#[cfg(feature = "http2")]
pub async fn send_http2(
    stream: Box<dyn Transport>,
    request: Request<Bytes>,
) -> hyper::Result<Response<Body>> {
    let executor = hyper_util::rt::TokioExecutor::new();
    let (mut sender, connection) = conn::http2::handshake(executor, TokioIo::new(stream)).await?;
    let task = JoinSet::from_iter([connection]);

    let response = sender.send_request(request.map(Full::new)).await?;
    Ok(response.map(|incoming| Body { incoming, _connection: task }))
}

/// The body of a response.
#[derive(Debug)]
pub struct Body {
    incoming: Incoming,
    /// The task that drives the connection. Dropping the set aborts it.
    _connection: JoinSet<hyper::Result<()>>,
}

impl Body {
    /// The next piece of data, or `None` at the end of the data.
    pub async fn chunk(&mut self) -> hyper::Result<Option<Bytes>> {
        let frame = self.incoming.frame().await.transpose()?;
        Ok(frame.and_then(|frame| frame.into_data().ok()))
    }

    /// Reads all data and the trailers. Fails if the data exceeds `max_bytes`.
    pub async fn collect(
        mut self,
        max_bytes: usize,
    ) -> Result<Collected<Bytes>, Box<dyn Error + Send + Sync>> {
        Limited::new(&mut self.incoming, max_bytes).collect().await
    }
}
