//! The connections to one instance.

use crate::{UNPOISONED, upload::Upload};
use bytes::Bytes;
use http::{Response, Version};
use hyper::{
    body::{Body, Frame, Incoming, SizeHint},
    client::conn::{http1, http2},
};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use quorate_tower::Replay;
use std::{
    io,
    pin::Pin,
    sync::{Arc, Mutex, Weak},
    task::{Context, Poll},
    time::Duration,
};
use tokio::{
    net::TcpStream,
    time::{sleep, timeout},
};
use tower::{BoxError, Service};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// An idle connection is closed after this many seconds. Many servers close theirs after five, and a POST that
/// crosses such a close cannot be retried.
const IDLE_SECONDS: u8 = 4;

type Request = http::Request<Replay<Upload>>;
type Sender = http1::SendRequest<Replay<Upload>>;

/// The service that sends requests to one instance, in the HTTP version that each request names.
pub(crate) struct Upstream {
    pool: Arc<Pool>,
}

struct Pool {
    address: String,
    /// The HTTP/1.1 connections. The most recently used is last.
    idle: Mutex<Vec<IdleConnection>>,
    /// The HTTP/2 connection, which all requests share.
    multiplexed: tokio::sync::Mutex<Option<http2::SendRequest<Replay<Upload>>>>,
}

struct IdleConnection {
    sender: Sender,
    idle_seconds: u8,
}

impl Upstream {
    pub(crate) fn new(address: &str) -> Upstream {
        let pool =
            Arc::new(Pool { address: address.to_owned(), idle: Mutex::default(), multiplexed: None.into() });
        tokio::spawn(sweep_each_second(Arc::downgrade(&pool)));
        Upstream { pool }
    }
}

/// Runs until the pool is dropped.
async fn sweep_each_second(pool: Weak<Pool>) {
    loop {
        match pool.upgrade() {
            Some(pool) => pool.sweep(),
            None => return,
        }
        sleep(Duration::from_secs(1)).await;
    }
}

impl Service<Request> for Upstream {
    type Response = Response<Download>;
    type Error = BoxError;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, BoxError>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), BoxError>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: Request) -> Self::Future {
        let pool = Arc::clone(&self.pool);
        if request.version() == Version::HTTP_2 {
            Box::pin(pool.send_http2(request))
        } else {
            Box::pin(pool.send_http1(request))
        }
    }
}

/// Marks an error as one before which nothing was sent. The balancer then retries even a POST.
fn unsent(error: impl Into<BoxError>) -> BoxError {
    io::Error::new(io::ErrorKind::ConnectionRefused, error).into()
}

impl Pool {
    /// Ages the idle connections by a second, and drops those that are too old or closed.
    fn sweep(&self) {
        self.idle.lock().expect(UNPOISONED).retain_mut(|connection| {
            connection.idle_seconds += 1;
            connection.idle_seconds < IDLE_SECONDS && !connection.sender.is_closed()
        });
    }

    /// Takes the most recently used connection that is ready for a request.
    fn take_idle(&self) -> Option<Sender> {
        let mut idle = self.idle.lock().expect(UNPOISONED);
        while idle.last().is_some_and(|connection| connection.sender.is_closed()) {
            idle.pop();
        }

        let index = idle.iter().rposition(|connection| connection.sender.is_ready())?;
        Some(idle.remove(index).sender)
    }

    async fn connect(&self) -> io::Result<TokioIo<TcpStream>> {
        let socket = timeout(CONNECT_TIMEOUT, TcpStream::connect(&self.address)).await??;
        socket.set_nodelay(true)?;
        Ok(TokioIo::new(socket))
    }

    async fn connect_http1(&self) -> Result<Sender, BoxError> {
        let stream = self.connect().await?;
        let (sender, connection) = http1::Builder::new().writev(false).handshake(stream).await?;
        tokio::spawn(connection.with_upgrades());
        Ok(sender)
    }

    /// Sends a request on an idle connection, or else on a new one.
    async fn send_http1(self: Arc<Self>, mut request: Request) -> Result<Response<Download>, BoxError> {
        loop {
            let (mut sender, is_reused) = match self.take_idle() {
                Some(sender) => (sender, true),
                // This future is large, and most requests do not need it.
                None => (Box::pin(self.connect_http1()).await.map_err(unsent)?, false),
            };

            match sender.try_send_request(request).await {
                Ok(response) => {
                    return Ok(response.map(|body| Download { body, pool: self, sender: Some(sender) }));
                }
                // hyper returns a request that it has not sent. If an idle connection has closed, the next is tried.
                Err(mut error) => match error.take_message() {
                    Some(returned) if is_reused => request = returned,
                    Some(_) => return Err(unsent(error.into_error())),
                    None => return Err(error.into_error().into()),
                },
            }
        }
    }

    /// The shared connection, which is opened first if there is none or it has closed.
    async fn connect_http2(&self) -> Result<http2::SendRequest<Replay<Upload>>, BoxError> {
        let mut shared = timeout(CONNECT_TIMEOUT, self.multiplexed.lock()).await?;
        if let Some(sender) = shared.as_ref().filter(|sender| !sender.is_closed()) {
            return Ok(sender.clone());
        }

        let mut builder = http2::Builder::new(TokioExecutor::new());
        // Pings find a connection whose peer has vanished. gRPC servers reject more frequent ones.
        builder.timer(TokioTimer::new()).keep_alive_interval(Duration::from_secs(300));

        let (sender, connection) = builder.handshake(self.connect().await?).await?;
        tokio::spawn(connection);
        Ok(shared.insert(sender).clone())
    }

    /// Sends a request on the shared connection. If hyper hands the request back, it was not sent,
    /// and may be retried.
    async fn send_http2(self: Arc<Self>, request: Request) -> Result<Response<Download>, BoxError> {
        let mut sender = self.connect_http2().await.map_err(unsent)?;
        match sender.try_send_request(request).await {
            Ok(response) => Ok(response.map(|body| Download { body, pool: self, sender: None })),
            Err(error) if error.message().is_some() => Err(unsent(error.into_error())),
            Err(error) => Err(error.into_error().into()),
        }
    }
}

/// The body of an instance's response. Dropping it returns the connection, which hyper closes if it is unusable.
pub(crate) struct Download {
    body: Incoming,
    pool: Arc<Pool>,
    sender: Option<Sender>,
}

impl Download {
    pub(crate) fn instance(&self) -> &str {
        &self.pool.address
    }
}

impl Drop for Download {
    fn drop(&mut self) {
        if let Some(sender) = self.sender.take() {
            self.pool.idle.lock().expect(UNPOISONED).push(IdleConnection { sender, idle_seconds: 0 });
        }
    }
}

impl Body for Download {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<hyper::Result<Frame<Bytes>>>> {
        Pin::new(&mut self.body).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
