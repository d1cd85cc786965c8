//! How a host's agent reaches the servers' HTTP ports. The core's `HostAgent` says which server is healthy.

mod pool;

use crate::http::Remote;
use anyhow::{Context, Result, anyhow, bail};
use axum::http::{HeaderName, HeaderValue, Request, Response, StatusCode, header};
use bytes::Bytes;
use pool::Pool;
use quorate_core::node::{CatalogReply, CatalogRequest};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::Instant;

/// Where a server takes an agent's own requests, in postcard's encoding.
pub(crate) const PATH: &str = "/agents/v1/call";
/// Where a server returns the scope of a token.
pub(crate) const SCOPE_PATH: &str = "/agents/v1/scope";

pub(crate) const TOKEN: HeaderName = HeaderName::from_static("x-consul-token");
/// The headers of a [`Receipt`].
pub(crate) const SCOPE_DIGEST: HeaderName = HeaderName::from_static("x-quorate-scope");
pub(crate) const BLOCKED: HeaderName = HeaderName::from_static("x-quorate-blocked");

/// A server answers within 7 s even without a quorum. One that takes this long is taken for dead.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);
/// After this long, a server's error goes to the client instead of another server being tried.
const RETRY_PERIOD: Duration = Duration::from_secs(5);

pub(crate) struct Uplink {
    servers: Vec<Pool>,
    token: Option<HeaderValue>,
    datacenter: String,
    preferred: watch::Sender<usize>,
}

/// A server's answer to a request of the agent itself.
pub(crate) struct Receipt {
    pub(crate) reply: CatalogReply,
    /// Identifies the rules of the agent's token; `None` if the server has no scopes.
    pub(crate) scope_digest: Option<String>,
    /// The services of an inventory that this token may not write.
    pub(crate) blocked: Option<String>,
}

/// A server's refusal of the agent's own token.
#[derive(Debug, thiserror::Error)]
#[error("{0:.300}")]
pub(crate) struct TokenRefused(String);

/// A request for any server. It carries its own token.
pub(crate) struct Forward<'f> {
    /// Builds it from what is left of the wait.
    pub(crate) request: &'f (dyn Fn(Duration) -> Result<Request<Bytes>> + Sync),
    /// The time for which it may block.
    pub(crate) wait: Duration,
    /// Whether it may take effect twice.
    pub(crate) is_repeatable: bool,
}

impl Uplink {
    /// The servers get a random order, so that agents spread over them, also after a failure.
    pub(crate) fn new(mut servers: Vec<Remote>, token: Option<HeaderValue>, datacenter: String) -> Uplink {
        fastrand::shuffle(&mut servers);
        let servers = servers.into_iter().map(Pool::new).collect();
        Uplink { servers, token, datacenter, preferred: watch::Sender::new(0) }
    }

    /// The agent's own token.
    pub(crate) fn token(&self) -> Option<&str> {
        self.token.as_ref()?.to_str().ok()
    }

    pub(crate) fn servers(&self) -> usize {
        self.servers.len()
    }

    /// The address of the server that gets the clients' requests.
    pub(crate) fn preferred_address(&self) -> String {
        self.servers[*self.preferred.borrow()].remote.address().to_string()
    }

    /// Sends the clients' requests to this server, including the repeatable ones that are in flight.
    pub(crate) fn prefer(&self, server: usize) {
        if self.preferred.send_if_modified(|preferred| std::mem::replace(preferred, server) != server) {
            tracing::info!(server = %self.preferred_address(), "moved to another server");
        }
    }

    /// Sends a request of the agent itself to one server.
    pub(crate) async fn call(&self, server: usize, request: &CatalogRequest) -> Result<Receipt> {
        let pool = &self.servers[server];
        let request = with_host(self.encode(request)?, pool)?;
        let response = pool.send(pool.take().await?, request).await?;
        let reply = decode(&response).with_context(|| pool.remote.address().to_string())?;

        let text =
            |name| Some(String::from_utf8_lossy(response.headers().get(name)?.as_bytes()).into_owned());
        Ok(Receipt { reply, scope_digest: text(SCOPE_DIGEST), blocked: text(BLOCKED) })
    }

    /// Sends a read of the catalog to any server.
    pub(crate) async fn read(&self, request: &CatalogRequest) -> Result<CatalogReply> {
        let forward =
            Forward { request: &|_| self.encode(request), wait: Duration::ZERO, is_repeatable: true };
        decode(&self.forward(forward).await?)
    }

    /// Tries the servers in turn, from the preferred one on. A request that is not repeatable is sent at most once.
    pub(crate) async fn forward(&self, forward: Forward<'_>) -> Result<Response<Bytes>> {
        let start = Instant::now();
        let mut preferred = self.preferred.subscribe();
        let mut server = *preferred.borrow_and_update();
        let mut failures = 0;

        loop {
            let mut is_sent = false;
            let wait = forward.wait.saturating_sub(start.elapsed());
            let may_move = forward.is_repeatable && start.elapsed() < forward.wait + RESPONSE_TIMEOUT;
            let result = tokio::select! {
                result = self.attempt(server, (forward.request)(wait)?, wait, &mut is_sent) => result,
                _ = preferred.changed(), if may_move => {
                    server = *preferred.borrow_and_update();
                    failures = 0;
                    continue;
                }
            };

            if is_sent && !forward.is_repeatable {
                return result.map_err(|error| anyhow!("{error:#}. A write may still take effect"));
            }

            failures += 1;
            let is_late = start.elapsed() > forward.wait + RETRY_PERIOD;
            let is_answer = result.as_ref().is_ok_and(|response| is_late || !is_unavailable(response));
            if is_answer || failures == self.servers() {
                return result;
            }
            server = (server + 1) % self.servers();
        }
    }

    async fn attempt(
        &self,
        server: usize,
        request: Request<Bytes>,
        wait: Duration,
        is_sent: &mut bool,
    ) -> Result<Response<Bytes>> {
        let pool = &self.servers[server];
        let request = with_host(request, pool)?;
        let connection = pool.take().await?;

        *is_sent = true;
        // A server adds up to a sixteenth to a wait.
        let limit = wait + wait / 16 + RESPONSE_TIMEOUT;
        let response = tokio::time::timeout(limit, pool.send(connection, request)).await;
        response.map_err(|_| anyhow!("{}: no answer within {limit:.0?}", pool.remote.address()))?
    }

    fn encode(&self, request: &CatalogRequest) -> Result<Request<Bytes>> {
        let mut head = Request::put(format!("{PATH}?dc={}", self.datacenter));
        if let Some(token) = &self.token {
            head = head.header(TOKEN, token);
        }
        Ok(head.body(postcard::to_stdvec(request)?.into())?)
    }
}

fn with_host(mut request: Request<Bytes>, pool: &Pool) -> Result<Request<Bytes>> {
    request.headers_mut().insert(header::HOST, pool.remote.address().to_string().try_into()?);
    Ok(request)
}

/// Whether the server is stopping or cut off, so that another may have an answer.
fn is_unavailable(response: &Response<Bytes>) -> bool {
    let texts = ["No cluster leader", "The cluster did not answer"];
    response.status().is_server_error()
        && texts.iter().any(|text| response.body().starts_with(text.as_bytes()))
}

fn decode(response: &Response<Bytes>) -> Result<CatalogReply> {
    match response.status() {
        StatusCode::OK => postcard::from_bytes(response.body()).context("the response is not from quorated"),
        StatusCode::FORBIDDEN => Err(TokenRefused(String::from_utf8_lossy(response.body()).into()).into()),
        StatusCode::NOT_FOUND => bail!("it serves no agents; is it an older release, or itself an agent?"),
        status => bail!("{status}: {:.300}", String::from_utf8_lossy(response.body())),
    }
}
