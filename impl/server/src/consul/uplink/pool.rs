//! An agent's connections to one server.

use crate::http::Remote;
use anyhow::{Context, Result, anyhow};
use axum::http::{Request, Response};
use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::client::conn::http1::{self, SendRequest};
use hyper_util::rt::TokioIo;
use quorate_net::address::Address;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::Instant;

const MAX_IDLE: usize = 32;
/// A server closes a connection that was idle for 30 s, and a write must not meet that moment.
const IDLE_TIMEOUT: Duration = Duration::from_secs(20);
const MAX_RESPONSE_BYTES: usize = 1 << 30;

pub(crate) struct Pool {
    pub(crate) remote: Remote,
    idle: Mutex<Vec<(Instant, Connection)>>,
}

pub(super) struct Connection {
    sender: SendRequest<Full<Bytes>>,
    /// Dropping it closes the socket, which cancels the request at the server.
    _task: JoinSet<hyper::Result<()>>,
}

impl Pool {
    pub(crate) fn new(remote: Remote) -> Pool {
        Pool { remote, idle: Mutex::default() }
    }

    fn idle(&self) -> MutexGuard<'_, Vec<(Instant, Connection)>> {
        self.idle.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The peer addresses of the voters of this server's cluster. The request needs no token.
    pub(crate) async fn voters(&self) -> Result<Vec<Address>> {
        let request = super::with_host(Request::get("/v1/status/peers").body(Bytes::new())?, self)?;
        let response = self.remote.with_timeout(self.send(self.take().await?, request)).await?;
        serde_json::from_slice(response.body())
            .with_context(|| format!("{} lists no voters", self.remote.address()))
    }

    /// A connection that is ready for a request.
    pub(super) async fn take(&self) -> Result<Connection> {
        loop {
            let Some((since, mut connection)) = self.idle().pop() else { break };
            if since.elapsed() < IDLE_TIMEOUT && connection.sender.ready().await.is_ok() {
                return Ok(connection);
            }
        }

        let (sender, task) = http1::handshake(TokioIo::new(self.remote.connect().await?)).await?;
        Ok(Connection { sender, _task: JoinSet::from_iter([task]) })
    }

    /// Sends a request, reads the whole response, and keeps the connection for the next.
    pub(super) async fn send(
        &self,
        mut connection: Connection,
        request: Request<Bytes>,
    ) -> Result<Response<Bytes>> {
        let address = self.remote.address();
        let response = connection.sender.send_request(request.map(Full::new)).await;
        let (head, body) = response.map_err(|error| anyhow!("{address}: {:#}", anyhow!(error)))?.into_parts();
        let body = Limited::new(body, MAX_RESPONSE_BYTES).collect().await;
        let body = body.map_err(|error| anyhow!("{address}: {error}"))?.to_bytes();

        let mut idle = self.idle();
        if idle.len() < MAX_IDLE {
            idle.push((Instant::now(), connection));
        }
        Ok(Response::from_parts(head, body))
    }
}
