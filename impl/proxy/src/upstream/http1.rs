//! The HTTP/1.1 connections to an instance. Each carries one request at a time.

use super::{
    endpoint::{Endpoint, set_up},
    expect::{self, Gated},
};
use crate::{
    UNPOISONED, headers,
    trailers::{self, Diverted, Inserter},
    upload::Upload,
};
use http::{HeaderMap, Request, Response, StatusCode, Version, header::TRANSFER_ENCODING};
use hyper::{
    body::Incoming,
    client::conn::http1::{Builder, SendRequest},
};
use hyper_util::rt::TokioIo;
use quorate_tower::{Replay, Unsent};
use std::{
    sync::Mutex,
    time::{Duration, Instant},
};
use tokio::time::timeout;
use tower::BoxError;

const MAX_RESPONSE_HEADERS: usize = 1_000;

/// How long a request waits for a private connection to finish its previous exchange.
const READY_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Default)]
pub(super) struct Pool {
    /// The most recently used connection is last.
    idle: Mutex<Vec<Connection>>,
    is_private: bool,
}

pub(super) struct Connection {
    sender: SendRequest<Diverted<Gated>>,
    trailers: trailers::Slot,
    /// Counted from the last response's head, since the instance may have sent the whole body by then.
    expires: Instant,
}

impl Connection {
    fn is_spent(&self, now: Instant) -> bool {
        self.expires <= now || self.sender.is_closed()
    }
}

impl Pool {
    pub(super) fn private() -> Pool {
        Pool { is_private: true, ..Pool::default() }
    }

    pub(super) fn sweep(&self) {
        let now = Instant::now();
        self.idle.lock().expect(UNPOISONED).retain(|connection| !connection.is_spent(now));
    }

    /// Takes a connection back after its response. hyper closes it if it is unusable.
    pub(super) fn put_back(&self, connection: Connection) {
        self.idle.lock().expect(UNPOISONED).push(connection);
    }

    /// Takes the most recently used connection that is ready for a request.
    fn take_idle(&self) -> Option<Connection> {
        let now = Instant::now();
        let mut idle = self.idle.lock().expect(UNPOISONED);
        while idle.last().is_some_and(|connection| connection.is_spent(now)) {
            idle.pop();
        }

        let index =
            idle.iter().rposition(|connection| connection.sender.is_ready() && !connection.is_spent(now))?;
        Some(idle.remove(index))
    }

    /// Takes the most recently used connection, even if hyper has yet to finish with it. Another connection would
    /// not have the state of the client's authentication.
    async fn take_last(&self) -> Option<Connection> {
        self.sweep();
        let mut connection = self.idle.lock().expect(UNPOISONED).pop()?;
        timeout(READY_TIMEOUT, connection.sender.ready()).await.ok()?.ok()?;
        Some(connection)
    }

    /// Sends a request on an idle connection, or else on a new one.
    pub(super) async fn send(
        &self,
        endpoint: &Endpoint,
        request: Request<Replay<Upload>>,
    ) -> Result<(Response<Incoming>, Connection), BoxError> {
        let is_chunked = headers::has(request.headers(), TRANSFER_ENCODING);
        let mut request = gate(request).map(|body| Diverted { body, slot: None });

        loop {
            let idle = if self.is_private { self.take_last().await } else { self.take_idle() };
            let (mut connection, is_reused) = match idle {
                Some(connection) => (connection, true),
                // This future is large, and most requests do not need it.
                None => (Box::pin(set_up(connect(endpoint))).await?, false),
            };

            request.body_mut().slot = is_chunked.then(|| connection.trailers.clone());
            match connection.sender.try_send_request(request).await {
                Ok(response) => {
                    connection.expires =
                        Instant::now() + idle_time(response.headers(), endpoint.idle_timeout);
                    return Ok((response, connection));
                }
                // hyper returns a request that it has not sent. If an idle connection has closed, the next is tried.
                Err(mut error) => match error.take_message() {
                    Some(returned) if is_reused => request = returned,
                    Some(_) => return Err(Unsent::unreached(error.into_error()).into()),
                    None => return Err(error.into_error().into()),
                },
            }
        }
    }
}

fn gate(request: Request<Replay<Upload>>) -> Request<Gated> {
    let (mut request, continued) = expect::gate(request);
    if let Some(continued) = continued {
        hyper::ext::on_informational(&mut request, move |response| {
            if response.status() == StatusCode::CONTINUE {
                continued.notify_one();
            }
        });
    }
    request
}

async fn connect(endpoint: &Endpoint) -> Result<Connection, BoxError> {
    let trailers = trailers::Slot::default();
    let stream = TokioIo::new(Inserter::new(endpoint.connect(Version::HTTP_11).await?, &trailers));
    let (sender, connection) =
        Builder::new().max_headers(MAX_RESPONSE_HEADERS).writev(false).handshake(stream).await?;
    tokio::spawn(connection.with_upgrades());
    Ok(Connection { sender, trailers, expires: Instant::now() })
}

/// How long a connection may be reused. The proxy must give it up before the instance does, because a POST that
/// crosses the instance's close cannot be retried.
fn idle_time(response: &HeaderMap, limit: Duration) -> Duration {
    let Some(announced) = headers::keep_alive_timeout(response) else { return limit };
    let margin = Duration::from_secs(1).min(announced / 2);
    limit.min(announced - margin)
}
