//! How a host's agent reaches the servers' HTTP ports. The core's `HostAgent` says which server is healthy.

mod flight;
mod pool;

pub(crate) use pool::Pool;

use crate::http::Remote;
use anyhow::{Context, Result, anyhow, bail};
use axum::http::{HeaderName, Request, Response, StatusCode, header};
use bytes::Bytes;
use flight::Flight;
use quorate_core::catalog::Name;
use quorate_core::node::timed::{Next, RequestKind, Route};
use quorate_core::node::{CatalogReply, CatalogRequest};
use std::ops::ControlFlow::{Break, Continue};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

/// Where a server takes an agent's own requests, in postcard's encoding.
pub(crate) const PATH: &str = "/agents/v1/call";
/// Where a server returns the scope of a token.
pub(crate) const SCOPE_PATH: &str = "/agents/v1/scope";

pub(crate) const TOKEN: HeaderName = HeaderName::from_static("x-consul-token");
/// The token for a DNS read, if that is not the agent's own.
pub(crate) const DNS_TOKEN: HeaderName = HeaderName::from_static("x-quorate-dns-token");
/// The headers of a [`Receipt`].
pub(crate) const SCOPE_DIGEST: HeaderName = HeaderName::from_static("x-quorate-scope");
pub(crate) const BLOCKED: HeaderName = HeaderName::from_static("x-quorate-blocked");

pub(crate) struct Uplink {
    /// The configured servers, and then the fallbacks.
    servers: watch::Sender<Vec<Arc<Pool>>>,
    configured: usize,
    token: watch::Sender<Option<Name>>,
    dns_token: watch::Sender<Option<Name>>,
    datacenter: String,
    route: watch::Sender<Route>,
}

/// The names of services, each with a token that may write it. They follow a request.
pub(crate) type ServiceTokens = Vec<(Name, Name)>;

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

/// The context of an error that is a server's own answer.
#[derive(Debug, thiserror::Error)]
#[error("{address}")]
pub(crate) struct Answered {
    address: String,
    pub(crate) status: StatusCode,
}

/// A request for any server. It carries its own token.
pub(crate) struct Forward<'f> {
    /// Builds it from what is left of the wait.
    pub(crate) request: &'f (dyn Fn(Duration) -> Result<Request<Bytes>> + Sync),
    /// The time for which it may block.
    pub(crate) wait: Duration,
    pub(crate) kind: RequestKind,
}

impl Uplink {
    /// The servers get a random order, so that agents spread over them, also after a failure.
    pub(crate) fn new(mut servers: Vec<Remote>, token: Option<Name>, datacenter: String) -> Uplink {
        let token = watch::Sender::new(token);
        fastrand::shuffle(&mut servers);
        let route = watch::Sender::new(Route::new(servers.len()));
        let configured = servers.len();
        let servers = watch::Sender::new(servers.into_iter().map(Pool::new).map(Arc::new).collect());
        Uplink { servers, configured, token, dns_token: watch::Sender::new(None), datacenter, route }
    }

    /// The agent's own token.
    pub(crate) fn token(&self) -> Option<Name> {
        self.token.borrow().clone()
    }

    pub(crate) fn set_tokens(&self, token: Option<Name>, dns_token: Option<Name>) {
        self.dns_token.send_replace(dns_token);
        self.token.send_replace(token);
    }

    pub(crate) fn servers(&self) -> usize {
        self.servers.borrow().len()
    }

    pub(crate) fn set_fallbacks(&self, fallbacks: impl Iterator<Item = Remote>) {
        self.servers.send_modify(|servers| {
            servers.splice(self.configured.., fallbacks.map(Pool::new).map(Arc::new));
            fastrand::shuffle(&mut servers[self.configured..]);
        });
    }

    /// The index wraps around, because the list may have shrunk.
    pub(crate) fn pool(&self, server: usize) -> Arc<Pool> {
        let servers = self.servers.borrow();
        Arc::clone(&servers[server % servers.len()])
    }

    pub(crate) fn preferred(&self) -> Arc<Pool> {
        self.pool(self.route.borrow().preferred)
    }

    /// The address of the server that gets the clients' requests.
    pub(crate) fn preferred_address(&self) -> String {
        self.preferred().remote.address().to_string()
    }

    /// Applies the route to the clients' requests, including those in flight.
    pub(crate) fn follow(&self, route: Route) {
        if *self.route.borrow() == route {
            return;
        }

        let preferred = route.preferred;
        if self.route.send_replace(route).preferred != preferred {
            tracing::info!(server = %self.preferred_address(), "moved to another server");
        }
    }

    /// Sends a request of the agent itself to one server.
    pub(crate) async fn call(
        &self,
        pool: &Pool,
        request: &CatalogRequest,
        tokens: &ServiceTokens,
    ) -> Result<Receipt> {
        let request = with_host(self.encode(&(request, tokens))?, pool)?;
        let response = pool.send(pool.take().await?, request).await?;
        let reply = decode(&response).with_context(|| Answered {
            address: pool.remote.address().to_string(),
            status: response.status(),
        })?;

        let text =
            |name| Some(String::from_utf8_lossy(response.headers().get(name)?.as_bytes()).into_owned());
        Ok(Receipt { reply, scope_digest: text(SCOPE_DIGEST), blocked: text(BLOCKED) })
    }

    /// Sends a read of the catalog to any server.
    pub(crate) async fn read(&self, request: &CatalogRequest) -> Result<CatalogReply> {
        let forward = Forward {
            request: &|_| self.encode(request),
            wait: Duration::ZERO,
            kind: RequestKind::Repeatable,
        };
        decode(&self.forward(forward).await?)
    }

    /// Makes the attempts that the core's `Forwarding` asks for.
    pub(crate) async fn forward(&self, forward: Forward<'_>) -> Result<Response<Bytes>> {
        let mut flight = Flight::begin(forward.kind, forward.wait, self.route.subscribe());

        loop {
            let pool = &self.pool(flight.plan.server());
            let request = (forward.request)(Duration::from_millis(flight.plan.wait_ms()))?;

            let (next, result) = match flight.attempt(pool, with_host(request, pool)?).await {
                Continue(Ok(response)) if !is_unavailable(&response) => return Ok(response),
                Continue(result) => (flight.plan.failed(result.is_ok(), flight.now_ms()), result),
                Break(next) => (next, Err(anyhow!("{}: no answer in time", pool.remote.address()))),
            };

            if flight.plan.may_take_effect() {
                return result.map_err(|error| anyhow!("{error:#}. A write may still take effect"));
            }
            if next == Next::Fail {
                return result;
            }
        }
    }

    fn encode(&self, request: &impl serde::Serialize) -> Result<Request<Bytes>> {
        let mut head = Request::put(format!("{PATH}?dc={}", self.datacenter));
        if let Some(token) = self.token() {
            head = head.header(TOKEN, token.as_str());
        }
        if let Some(token) = &*self.dns_token.borrow() {
            head = head.header(DNS_TOKEN, token.as_str());
        }
        Ok(head.body(postcard::to_vec(request)?.into())?)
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
