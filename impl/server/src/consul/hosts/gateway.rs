//! The routes by which a server takes the heartbeats, inventories, updates and DNS reads of hosts' agents, and resolves the
//! tokens of their callers.

use crate::access::{Access, Level, Rejection, Resource, Scope};
use crate::consul::api::{Api, QUORUM_TIMEOUT};
use crate::consul::call::Call;
use crate::consul::reply::{Answer, Reply, ensure};
use crate::consul::uplink::{BLOCKED, DNS_TOKEN, SCOPE_DIGEST, ServiceTokens};
use axum::body::HttpBody;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use quorate_core::catalog::{HostChanges, Operation, Record, Target, Transaction};
use quorate_core::node::timed::INVENTORY_TIMEOUT_MS;
use quorate_core::node::{CatalogReply, CatalogRequest, Consistency};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Room for the largest inventory, with the longest output for each check.
const MAX_BYTES: u64 = 32 << 20;
const MAX_TOKEN_BYTES: usize = 4 << 20;

pub(in crate::consul) async fn serve(State(api): State<Arc<Api>>, request: Request) -> Answer {
    let (head, body) = request.into_parts();
    let call = Call::authorize(&head, &api.settings)?;

    let length = body.size_hint().exact().filter(|length| *length <= MAX_BYTES);
    let length =
        length.ok_or_else(|| Reply::text(413, format!("Expected a Content-Length up to {MAX_BYTES}")))?;
    let Ok(_memory) = api.body_bytes.try_acquire_many(length as u32) else {
        return Err(Reply::text(429, "Too many request bodies are in progress"));
    };
    let read = tokio::time::timeout(api.settings.body_timeout, axum::body::to_bytes(body, length as usize));
    let Ok(Ok(bytes)) = read.await else { return Err(Reply::text(408, "The request body did not arrive")) };

    let datacenter = &api.settings.datacenter;
    ensure(
        call.get("dc") == Some(datacenter),
        400,
        format_args!("The agent needs --datacenter {datacenter}"),
    )?;

    let (request, rest) = postcard::take_from_bytes(&bytes).map_err(|_| unknown_request())?;
    ensure(rest.len() <= MAX_TOKEN_BYTES, 413, "The tokens of the services exceed 4 MiB")?;
    let host_scope = with_service_tokens(&api, &call.scope, postcard::from_bytes(rest).unwrap_or_default());

    // The node trusts its other requests to come from its own program.
    let reply = match request {
        CatalogRequest::HostHeartbeat { ref node, .. } | CatalogRequest::HostHeartbeatAt { ref node, .. } => {
            call.scope.require(Resource::Node, node, Level::Write)?;
            encode(&api, api.request(request).await)?
        }
        CatalogRequest::HostUpdate { ref node, ref changes, .. } => {
            call.scope.require(Resource::Node, node, Level::Write)?;
            if may_write(&host_scope, changes) {
                commit(&api, request).await?
            } else {
                // The agent then sends its inventory, of which it may write a part.
                encode(&api, Some(CatalogReply::HostVersion(None)))?
            }
        }
        CatalogRequest::Read { query, cached, .. } => {
            let deadline = Instant::now() + QUORUM_TIMEOUT;
            let limit = api.settings.access.explicit_dns_scope();
            let token = head.headers.get(DNS_TOKEN).and_then(|token| token.to_str().ok());
            let scope = api.settings.access.agent_dns_scope(&call.scope, token);
            let scope = limit.unwrap_or_else(Scope::all).intersection(scope);
            encode(&api, scope.read_for_dns(&api.engine, query, cached, deadline).await)?
        }
        CatalogRequest::Execute(transaction, consistency) => {
            sync_host(&api, &host_scope, transaction, consistency).await?
        }
        _ => return Err(unknown_request()),
    };
    Ok(if has_scopes(&api) { reply.with(SCOPE_DIGEST, host_scope.digest()) } else { reply })
}

/// The agent's scope, and the right to each service whose own token may write it.
fn with_service_tokens(api: &Api, own: &Arc<Scope>, mut tokens: ServiceTokens) -> Arc<Scope> {
    tokens.retain(|(service, token)| {
        let scope = api.settings.access.scope_of(Some(token.as_str()).filter(|token| !token.is_empty()));
        scope.is_ok_and(|scope| scope.require(Resource::Service, service, Level::Write).is_ok())
    });
    if tokens.is_empty() || own.is_unrestricted() {
        return Arc::clone(own);
    }
    own.with_services(tokens.iter().map(|(service, _)| service.as_str())).into()
}

/// Stores the part of an inventory that the agent's token may write. A host that leaves then deletes its node.
async fn sync_host(
    api: &Api,
    scope: &Scope,
    mut transaction: Transaction,
    consistency: Consistency,
) -> Answer {
    let ([Operation::SyncHost(inventory, _)]
    | [Operation::SyncHost(inventory, _), Operation::Delete(Target::Node(_), None)]) =
        &mut transaction.operations[..]
    else {
        return Err(unknown_request());
    };
    let blocked = scope.trim_inventory(Arc::make_mut(inventory));

    if let Err(mut rejections) =
        api.check_access(scope, &mut transaction.operations, Consistency::Default).await?
    {
        return Err(match rejections.swap_remove(0) {
            (_, Rejection::Denied(denial)) => denial.into(),
            (_, Rejection::Refused(refusal)) => refusal.into(),
        });
    }

    let reply = commit(api, CatalogRequest::Execute(transaction, consistency)).await?;
    if blocked.is_empty() {
        return Ok(reply);
    }
    let names: Vec<String> = blocked.iter().map(|name| format!("{name:?}")).collect();
    Ok(reply.with(BLOCKED, format!("{:.300}", names.join(", "))))
}

/// Whether the scope covers the services of an update. The node verifies the service that a check claims to have.
fn may_write(scope: &Scope, changes: &HostChanges) -> bool {
    let allows = |service| scope.require(Resource::Service, service, Level::Write).is_ok();
    changes.written.iter().all(|record| match record {
        Record::Service(service) => allows(&service.name),
        Record::Check(check) => check.service.is_empty() || allows(&check.service_name),
        _ => false,
    })
}

async fn commit(api: &Api, request: CatalogRequest) -> Answer {
    let deadline = Instant::now() + Duration::from_millis(INVENTORY_TIMEOUT_MS);
    encode(api, api.engine.call(request, deadline).await)
}

fn encode(api: &Api, reply: Option<CatalogReply>) -> Answer {
    let reply = reply.ok_or_else(|| api.failure(None, ""))?;
    let bytes = postcard::to_vec(&reply).map_err(|error| Reply::text(500, error.to_string()))?;
    Ok(Reply::text(200, bytes))
}

fn unknown_request() -> Reply {
    Reply::text(400, "Not a request of an agent; upgrade the servers first")
}

fn has_scopes(api: &Api) -> bool {
    matches!(api.settings.access, Access::Scoped(_))
}

/// The scope of the request's own token. A server without scopes answers like a release without this route.
pub(in crate::consul) async fn scope(State(api): State<Arc<Api>>, head: Parts) -> Answer {
    ensure(has_scopes(&api), 404, "This server has no --acl-file")?;
    let call = Call::authorize(&head, &api.settings)?;
    call.json(&call.scope)
}
