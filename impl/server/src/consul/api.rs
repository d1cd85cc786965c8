//! What endpoints ask of the node: transactions, reads and blocking queries.

use super::cache::Cache;
use super::call::Call;
use super::reply::{Answer, CONSISTENCY, CONTENT_HASH, INDEX, KNOWN_LEADER, LAST_CONTACT, Reply};
use super::settings::Settings;
use crate::engine::Handle;
use axum::http::HeaderValue;
use quorate_core::balance::catalog::{Found, Member, Operation, Outcome, Query, Record, Refusal};
use quorate_core::node::{CatalogReply, CatalogRequest, Consistency, Server};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::Instant;

/// How long a request waits for a quorum, as in Consul.
const QUORUM_TIMEOUT: Duration = Duration::from_secs(7);
/// The most bytes of all request bodies in progress.
const BODY_BYTES: usize = 256 << 20;
/// A larger or filtered result is encoded on one of `ENCODERS` other threads, so that it does not delay the engine.
const INLINE_ROWS: usize = 128;
const INLINE_BYTES: usize = 1 << 20;
const ENCODERS: usize = 2;

/// Encodes a result. It may depend only on the result and on [`Call::identity`].
pub(super) type Render = fn(&Call, &Found) -> Answer;

pub(super) struct Api {
    pub(super) settings: Arc<Settings>,
    pub(super) member: Member,
    pub(super) engine: Handle,
    pub(super) body_bytes: Semaphore,
    cache: Cache,
    encoders: Arc<Semaphore>,
}

/// A read in progress.
struct Read<'r> {
    api: &'r Api,
    call: &'r Call,
    query: Query,
    consistency: Consistency,
    render: Render,
}

impl Api {
    pub(super) fn new(settings: Settings, member: Member, engine: Handle) -> Api {
        let body_bytes = Semaphore::new(BODY_BYTES);
        let encoders = Semaphore::new(ENCODERS).into();
        Api { settings: settings.into(), member, engine, body_bytes, cache: Cache::default(), encoders }
    }

    async fn call(&self, request: CatalogRequest) -> Option<CatalogReply> {
        self.engine.call(request, Instant::now() + QUORUM_TIMEOUT).await
    }

    /// The members. This server has its advertised address.
    pub(super) fn servers(&self) -> Vec<Server> {
        let own = &self.settings.peers.members[usize::from(self.settings.peers.node.0)];
        let mut servers: Vec<Server> =
            self.engine.links().membership().members().iter().map(|it| it.server.clone()).collect();
        for it in servers.iter_mut().filter(|it| it.id == own.id) {
            it.peer_addr = own.address.to_string();
        }
        servers
    }

    /// The error for a request without a result.
    fn failure(&self, reply: Option<CatalogReply>, remark: &str) -> Reply {
        let text = match (reply, self.engine.not_ready_reason()) {
            (Some(CatalogReply::Unsupported(node)), _) => {
                let id = self.engine.links().id_of(node).unwrap_or_default();
                format!(
                    "The first use of Consul's API needs every voter, but server {id} has not connected or runs an older release"
                )
            }
            (_, Some(obstacle)) => format!("No cluster leader: {obstacle}{remark}"),
            (_, None) => format!("The cluster did not answer in time{remark}"),
        };
        Reply::text(500, text)
    }

    pub(super) async fn execute(
        &self,
        operations: Vec<Operation>,
        consistency: Consistency,
    ) -> Result<Outcome, Reply> {
        match self.call(CatalogRequest::Execute(operations.into(), consistency)).await {
            Some(CatalogReply::Executed(outcome)) => Ok(outcome),
            other => Err(self.failure(other, ". A write may still take effect")),
        }
    }

    /// Executes a transaction, and returns its last record or its first refusal.
    pub(super) async fn write(
        &self,
        operations: Vec<Operation>,
    ) -> Result<Result<Option<Record>, Refusal>, Reply> {
        let outcome = self.execute(operations, Consistency::Default).await?;
        Ok(outcome
            .map(|mut records| Some(records.pop()?.1))
            .map_err(|mut refusals| refusals.swap_remove(0).1))
    }

    /// Answers a read, which blocks if it has the parameter `index`.
    pub(super) async fn read(&self, call: &Call, query: Query, render: Render) -> Answer {
        let consistency = call.consistency()?;
        let (seen, wait) = call.blocking()?;
        let read = Read { api: self, call, query, consistency, render };
        let mut result = read.fetch(seen).await?;
        if result.0 <= seen && result.1.status != 500 {
            result = read.await_change(result, wait).await?;
        }

        let reply = self.with_leader(result.1, consistency).with(INDEX, result.0);
        let mode = match consistency {
            _ if call.path.starts_with("/v1/kv/") || call.path.starts_with("/v1/session/") => {
                return Ok(reply);
            }
            Consistency::Stale => "stale",
            Consistency::Consistent => "consistent",
            _ => "leader",
        };
        Ok(reply.with(CONSISTENCY, HeaderValue::from_static(mode)))
    }

    /// Answers a read of an agent endpoint. It has no index, needs no quorum, and blocks while its result has the `hash`.
    pub(super) async fn read_agent(&self, call: &Call, query: Query, render: Render) -> Answer {
        let read = Read { api: self, call, query, consistency: Consistency::Stale, render };
        let mut result = read.fetch(0).await?;
        if call.value("hash").is_some_and(|hash| result.1.has(&CONTENT_HASH, hash)) {
            result = read.await_change(result, call.blocking()?.1).await?;
        }
        Ok(result.1)
    }

    /// Adds the headers that say how stale a result may be.
    pub(super) fn with_leader(&self, reply: Reply, consistency: Consistency) -> Reply {
        let silence = (consistency == Consistency::Stale).then(|| self.engine.status().silence()).flatten();
        let known = HeaderValue::from_static(if silence.is_none() { "true" } else { "false" });
        reply.with(KNOWN_LEADER, known).with(LAST_CONTACT, silence.unwrap_or_default().as_millis() as u64)
    }

    pub(super) async fn in_background(&self, encode: impl FnOnce() -> Answer + Send + 'static) -> Answer {
        let permit = Arc::clone(&self.encoders).acquire_owned().await;
        let task = tokio::task::spawn_blocking(move || {
            let _permit = permit;
            encode()
        });
        task.await.map_err(|error| Reply::text(500, error.to_string()))?
    }
}

impl Read<'_> {
    async fn fetch(&self, seen: u64) -> Result<(u64, Reply), Reply> {
        let kept = self.api.cache.get(&self.call.identity());
        let query = self.query.clone();
        let cached = kept.as_ref().map_or(0, |(index, _)| *index);
        match (
            self.api.call(CatalogRequest::Read { query, consistency: self.consistency, seen, cached }).await,
            kept,
        ) {
            (Some(CatalogReply::Unchanged), Some(kept)) => Ok(kept),
            (Some(CatalogReply::Found(index, found)), _) => Ok(self.encode(index, found).await),
            (other, _) => Err(self.api.failure(other, "")),
        }
    }

    /// Waits for another response than this one. A change that the request's parameters filter out does not end the wait.
    async fn await_change(
        &self,
        (mut index, reply): (u64, Reply),
        wait: Duration,
    ) -> Result<(u64, Reply), Reply> {
        // The jitter keeps clients that began together from returning together.
        let deadline = Instant::now() + wait.mul_f32(1.0 + fastrand::f32() / 16.0);
        loop {
            let watch = CatalogRequest::Watch(self.query.clone(), self.consistency, index);
            let next = match self.api.engine.call(watch, deadline).await {
                None => return Ok((index, reply)),
                Some(CatalogReply::Found(index, found)) => self.encode(index, found).await,
                Some(_) => self.fetch(index).await?,
            };
            if next.1 != reply || Instant::now() >= deadline {
                return Ok(next);
            }
            index = next.0;
        }
    }

    async fn encode(&self, index: u64, found: Arc<Found>) -> (u64, Reply) {
        let Read { api, call, render, .. } = *self;
        let encode = async {
            let Found { nodes, instances, checks, entries, sessions, .. } = &*found;
            let is_small = nodes.len() + instances.len() + checks.len() + entries.len() + sessions.len()
                <= INLINE_ROWS
                && entries.iter().map(|entry| entry.value.len()).sum::<usize>() <= INLINE_BYTES;
            let (Ok(reply) | Err(reply)) = if is_small && !call.has("filter") {
                render(call, &found)
            } else {
                let call = call.clone();
                Box::pin(api.in_background(move || render(&call, &found))).await
            };
            reply
        };
        (index, api.cache.get_or_encode(&call.identity(), index, encode).await)
    }
}
