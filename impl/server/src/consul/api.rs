//! What endpoints ask of the node: transactions, reads and blocking queries. Each passes through its caller's scope.

use super::cache::{Cache, Fetched};
use super::call::{Blocking, Call};
use super::reply::{Answer, CONSISTENCY, CONTENT_HASH, INDEX, KNOWN_LEADER, LAST_CONTACT, REASON, Reply};
use super::settings::Settings;
use crate::access::{Owners, Rejection, Scope, View};
use crate::engine::Handle;
use axum::http::HeaderValue;
use quorate_core::catalog::{Found, Member, Operation, Query, Record, Refusal, Transaction};
use quorate_core::node::timed::QUORUM_TIMEOUT_MS;
use quorate_core::node::{BlockingRead, CatalogReply, CatalogRequest, Consistency, Server};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::time::Instant;

pub(super) const QUORUM_TIMEOUT: Duration = Duration::from_millis(QUORUM_TIMEOUT_MS);
/// The most bytes of all request bodies in progress.
const BODY_BYTES: usize = 256 << 20;
/// A larger or filtered result is encoded on one of `ENCODERS` other threads, so that it does not delay the engine.
const INLINE_ROWS: usize = 128;
const INLINE_BYTES: usize = 1 << 20;
const ENCODERS: usize = 2;

/// Encodes a result. It may depend only on the result and on [`Call::cache_key`].
pub(super) type Render = fn(&Call, &Found) -> Answer;

/// The records of a transaction, or else why it was not executed. Each comes with the position of its operation.
type Outcome = Result<Vec<(u32, Record)>, Rejections>;
pub(super) type Rejections = Vec<(u32, Rejection)>;

pub(crate) struct Api {
    pub(crate) settings: Arc<Settings>,
    pub(super) member: Member,
    pub(crate) engine: Handle,
    pub(super) body_bytes: Semaphore,
    cache: Cache,
    encoders: Arc<Semaphore>,
}

/// A read in progress.
struct Read<'r> {
    api: &'r Api,
    call: &'r Call,
    view: View,
    render: Render,
}

impl Api {
    pub(crate) fn new(settings: impl Into<Arc<Settings>>, member: Member, engine: Handle) -> Api {
        let body_bytes = Semaphore::new(BODY_BYTES);
        let encoders = Semaphore::new(ENCODERS).into();
        Api { settings: settings.into(), member, engine, body_bytes, cache: Cache::default(), encoders }
    }

    /// Sends a request to the node, and waits for its reply; `None` after the timeout. It checks no access.
    pub(super) async fn request(&self, request: CatalogRequest) -> Option<CatalogReply> {
        self.engine.call(request, Instant::now() + QUORUM_TIMEOUT).await
    }

    /// The members. This server has its advertised address.
    pub(crate) fn servers(&self) -> Vec<Server> {
        let this_server = self.settings.this_server();
        let membership = self.engine.links().membership();

        let mut servers: Vec<Server> =
            membership.members().iter().map(|member| member.server.clone()).collect();
        for server in &mut servers {
            if server.id == this_server.id {
                server.peer_addr = this_server.address.to_string();
            }
        }
        servers
    }

    /// The error for a request that the node refused, or did not answer in time (`None`). `remark`
    /// is appended if the outcome is unknown.
    pub(super) fn failure(&self, reply: Option<CatalogReply>, remark: &str) -> Reply {
        let text = match (reply, self.engine.not_ready_reason()) {
            (Some(CatalogReply::Unsupported(node)), _) => {
                let id = self.engine.links().id_of(node).unwrap_or_default();
                format!("The first use of Consul's API needs every voter, but server {id} has not connected")
            }
            (_, Some(reason)) => format!("No cluster leader: {reason}{remark}"),
            (_, None) => format!("The cluster did not answer in time{remark}"),
        };
        Reply::text(500, text)
    }

    /// The readable part of the current result of a query.
    pub(super) async fn fetch(
        &self,
        scope: &Scope,
        query: Query,
        consistency: Consistency,
    ) -> Result<Arc<Found>, Reply> {
        match self.request(CatalogRequest::Read { query, consistency, seen: 0, cached: 0 }).await {
            Some(CatalogReply::Found(_, found)) => Ok(scope.visible(found, View::Catalog)),
            other => Err(self.failure(other, "")),
        }
    }

    /// Reads the records that a transaction names, and lets the scope decide. The outer error means that the cluster
    /// did not answer.
    pub(super) async fn check_access(
        &self,
        scope: &Scope,
        operations: &mut [Operation],
        mut consistency: Consistency,
    ) -> Result<Result<(), Rejections>, Reply> {
        if scope.is_unrestricted() {
            return Ok(Ok(()));
        }

        let mut owners = Owners::default();
        for query in Owners::queries(operations) {
            let found = self.fetch(&Scope::all(), query, consistency).await?;
            owners.add(&found);
            // The first read has brought this server up to date.
            consistency = Consistency::Stale;
        }
        Ok(scope.check_transaction(operations, owners))
    }

    /// Executes the operations as one transaction. An error means that the cluster gave no outcome.
    pub(super) async fn execute(
        &self,
        call: &Call,
        mut transaction: Transaction,
        consistency: Consistency,
    ) -> Result<Outcome, Reply> {
        // A caller must not get a write decided on old owners by asking for `stale`.
        let lookup = if transaction.is_read_only() { consistency } else { Consistency::Default };
        if let Err(rejections) = self.check_access(&call.scope, &mut transaction.operations, lookup).await? {
            return Ok(Err(rejections));
        }

        match self.request(self.request_for(transaction.operations, consistency)).await {
            Some(CatalogReply::Executed(Ok(mut records))) => {
                records.retain(|(_, record)| call.scope.reads_record(record));
                Ok(Ok(records))
            }
            Some(CatalogReply::Executed(Err(refusals))) => {
                let rejection = |(position, refusal)| (position, Rejection::Refused(refusal));
                Ok(Err(refusals.into_iter().map(rejection).collect()))
            }
            other => Err(self.failure(other, ". A write may still take effect")),
        }
    }

    /// A report to one of this node's TTL checks has a request of its own, since it often needs no log entry.
    fn request_for(&self, operations: Vec<Operation>, consistency: Consistency) -> CatalogRequest {
        match &operations[..] {
            [Operation::Report { node, check, defined: None, status, output }]
                if *node == self.settings.node =>
            {
                CatalogRequest::Report { check: check.clone(), status: *status, output: output.clone() }
            }
            _ => CatalogRequest::Execute(operations.into(), consistency),
        }
    }

    /// Executes a transaction, and returns its last record or its first refusal.
    ///
    /// The outer error means that the cluster did not answer, or that the caller lacks a right.
    pub(super) async fn write(
        &self,
        call: &Call,
        operations: Vec<Operation>,
    ) -> Result<Result<Option<Record>, Refusal>, Reply> {
        match self.execute(call, operations.into(), Consistency::Default).await? {
            Ok(mut records) => {
                let last_record = records.pop().map(|(_, record)| record);
                Ok(Ok(last_record))
            }
            Err(mut rejections) => match rejections.swap_remove(0) {
                (_, Rejection::Refused(refusal)) => Ok(Err(refusal)),
                (_, Rejection::Denied(denial)) => Err(denial.into()),
            },
        }
    }

    /// Answers a read, which blocks if it has the parameter `index`.
    pub(super) async fn read(&self, call: &Call, mut query: Query, render: Render) -> Answer {
        let consistency = call.consistency()?;
        let blocking = call.blocking()?;
        call.scope.check_query(&query, View::Catalog)?;
        let concealed = call.scope.conceal(&mut query);

        // A selection could reveal the properties of nodes.
        let lists_names =
            query == Query::Services && call.value("filter").is_none() && !call.has("node-meta");
        let view = if lists_names { View::Names } else { View::Catalog };
        let read = Read { api: self, call, view, render };
        let fetched = read.run_for_client(query, consistency, blocking).await?;

        let mut reply = self.with_leader(fetched.reply, consistency).with(INDEX, fetched.index);
        if let Some(denial) = concealed {
            reply = reply.with(REASON, denial.to_string());
        }

        // Consul does not report the consistency mode on these endpoints.
        if call.path.starts_with("/v1/kv/") || call.path.starts_with("/v1/session/") {
            return Ok(reply);
        }

        let mode = match consistency {
            Consistency::Stale => "stale",
            Consistency::Consistent => "consistent",
            _ => "leader",
        };
        Ok(reply.with(CONSISTENCY, HeaderValue::from_static(mode)))
    }

    /// Answers a read of an agent endpoint from this server's own state. Such a read has no index:
    /// it blocks while the content hash of its result equals the parameter `hash`.
    pub(super) async fn read_agent(&self, call: &Call, query: Query, render: Render) -> Answer {
        call.scope.check_query(&query, View::Agent)?;
        if matches!(query, Query::Instance(..)) && !call.scope.is_unrestricted() {
            let found = self.fetch(&Scope::all(), query.clone(), Consistency::Stale).await?;
            call.scope.check_instances(&found)?;
        }

        let read = Read { api: self, call, view: View::Agent, render };
        let after = |seen| BlockingRead::new(query.clone(), Consistency::Stale, seen);

        let mut fetched = read.run(after(0), Duration::ZERO).await?;
        if let Some(hash) = call.value("hash")
            && fetched.reply.has_header(&CONTENT_HASH, hash)
        {
            let mut blocking = after(fetched.index);
            blocking.receive(fetched.index, fetched.reply);
            fetched = read.run(blocking, call.blocking()?.wait).await?;
        }
        Ok(fetched.reply)
    }

    /// Adds the headers that say how stale a result may be.
    pub(super) fn with_leader(&self, reply: Reply, consistency: Consistency) -> Reply {
        let silence = if consistency == Consistency::Stale { self.engine.status().silence() } else { None };
        let knows_leader = HeaderValue::from_static(if silence.is_none() { "true" } else { "false" });
        let last_contact_ms = silence.unwrap_or_default().as_millis() as u64;
        reply.with(KNOWN_LEADER, knows_leader).with(LAST_CONTACT, last_contact_ms)
    }

    /// Runs `encode` on another thread, once an encoder is free.
    pub(crate) async fn in_background(&self, encode: impl FnOnce() -> Answer + Send + 'static) -> Answer {
        let permit = Arc::clone(&self.encoders).acquire_owned().await;
        let task = tokio::task::spawn_blocking(move || {
            let _permit = permit;
            encode()
        });
        task.await.map_err(|error| Reply::text(500, error.to_string()))?
    }
}

impl Read<'_> {
    /// Returns at once only if the result is certainly newer than the client's. Otherwise it waits for a change.
    async fn run_for_client(
        &self,
        query: Query,
        consistency: Consistency,
        Blocking { seen, seen_at_most, wait }: Blocking,
    ) -> Result<Fetched, Reply> {
        let mut read = BlockingRead::new(query.clone(), consistency, seen);
        if seen < seen_at_most {
            // The box keeps the futures of other queries small.
            let current = Box::pin(self.run(read.clone(), Duration::ZERO)).await?;
            if current.index > seen_at_most || current.reply.is_server_error() {
                return Ok(current);
            }

            read = BlockingRead::new(query, consistency, current.index);
            read.receive(current.index, current.reply);
        }
        self.run(read, wait).await
    }

    /// Passes the requests of a read to the node, and the encoded results back, until the read returns or its wait is over.
    async fn run(&self, mut read: BlockingRead<Reply>, wait: Duration) -> Result<Fetched, Reply> {
        // The jitter keeps clients that began together from returning together.
        let deadline = Instant::now() + wait.mul_f32(1.0 + fastrand::f32() / 16.0);

        while !read.is_watching() || Instant::now() < deadline {
            let mut cached = None;
            let reply = if read.is_watching() {
                self.api.engine.call(read.request(0), deadline).await
            } else {
                cached = self.api.cache.get(&self.call.cache_key());
                self.api.request(read.request(cached.as_ref().map_or(0, |cached| cached.index))).await
            };

            let fetched = match (reply, cached) {
                (Some(CatalogReply::Unchanged), Some(cached)) => cached,
                (Some(CatalogReply::Found(index, found)), _) => self.encode(index, found).await,
                (Some(CatalogReply::Interrupted), _) if read.is_watching() => {
                    read.interrupt();
                    continue;
                }
                (None, _) => break,
                (refusal, _) => return Err(self.api.failure(refusal, "")),
            };

            // No change of the catalog repairs an invalid filter.
            if fetched.reply.is_server_error() {
                return Ok(fetched);
            }
            if let Some((index, reply)) = read.receive(fetched.index, fetched.reply) {
                return Ok(Fetched { index, reply });
            }
        }

        let (index, reply) = read.time_out().ok_or_else(|| self.api.failure(None, ""))?;
        Ok(Fetched { index, reply })
    }

    /// Encodes a result, unless the cache has it.
    async fn encode(&self, index: u64, found: Arc<Found>) -> Fetched {
        let reply =
            self.api.cache.get_or_encode(&self.call.cache_key(), index, self.render_reply(found)).await;
        Fetched { index, reply }
    }

    /// Encodes a result. A large or filtered one goes to another thread, so that it does not delay
    /// the engine.
    async fn render_reply(&self, found: Arc<Found>) -> Reply {
        let Read { render, view, .. } = *self;
        let answer = if is_small(&found) && !self.call.has("filter") {
            render(self.call, &self.call.scope.visible(found, view))
        } else {
            let call = self.call.clone();
            // The box keeps the future of a waiting query small.
            Box::pin(self.api.in_background(move || render(&call, &call.scope.visible(found, view)))).await
        };

        // An error, such as a missing key, is cached and watched like any other result.
        answer.unwrap_or_else(|error| error)
    }
}

/// Whether a result can be encoded without delaying the engine.
fn is_small(found: &Found) -> bool {
    let Found { nodes, instances, checks, entries, sessions, .. } = found;
    let rows = nodes.len() + instances.len() + checks.len() + entries.len() + sessions.len();
    if rows > INLINE_ROWS {
        return false;
    }

    let value_bytes: usize = entries.iter().map(|entry| entry.value.len()).sum();
    value_bytes <= INLINE_BYTES
}
