//! Consul's HTTP API. Endpoints translate between JSON and the requests of the node's agent. Status codes and error
//! texts are those of Consul 1.7, since clients match on them.
//!
//! | file | what it holds |
//! |---|---|
//! | `settings.rs`, `call.rs`, `reply.rs`, `refusal.rs` | the settings; a request with its parameters; a response; errors |
//! | `input.rs`, `duration.rs`, `definitions.rs` | reading JSON bodies into the catalog's records |
//! | `rounded.rs` | indexes that a client has printed with an exponent |
//! | `extras.rs` | the fields that are stored as metadata |
//! | `object.rs`, `render.rs`, `selectors.rs` | writing records as JSON, and filtering them |
//! | `api.rs`, `cache.rs` | transactions, reads and blocking queries; encoded results |
//! | `endpoints/` | one file for each group of endpoints |
//! | `hosts/` | the API on an application host |
//! | `uplink/` | how that host reaches the servers |

mod api;
mod cache;
mod call;
mod definitions;
pub(crate) mod duration;
mod endpoints;
mod extras;
pub(crate) mod hosts;
mod input;
mod object;
mod refusal;
pub(crate) mod render;
mod reply;
mod rounded;
mod selectors;
mod settings;
pub(crate) mod uplink;

pub(crate) use api::Api;
pub(crate) use call::Call;
pub(crate) use reply::{Answer, Reply, ensure};
pub(crate) use settings::{SERVER_SERVICE, Settings};

use crate::access::{Access, Denial};
use axum::Router;
use axum::body::{Body, HttpBody};
use axum::extract::{Request, State};
use axum::routing::{any, get, put};
use http_body_util::BodyExt;
use std::sync::Arc;
use tokio::sync::SemaphorePermit;

/// The largest body, as in Consul.
const MAX_BODY_BYTES: u64 = 512 << 10;
/// A body that is too large is still read up to this length, because many clients read no response before they have sent everything.
const MAX_DRAINED_BYTES: u64 = 32 * MAX_BODY_BYTES;

/// The routes of the API, and those for the hosts' agents.
pub(crate) fn routes(api: Arc<Api>) -> Router {
    if let Access::Closed = api.settings.access {
        tracing::warn!("{}", Denial::Closed);
    }
    tracing::trace!(routes = ?endpoints::paths(), "serving Consul's API");

    Router::new()
        .route("/v1/{*path}", any(serve))
        .route(uplink::PATH, put(hosts::gateway::serve))
        .route(uplink::SCOPE_PATH, get(hosts::gateway::scope))
        .with_state(api)
}

/// Authorises a request, reads its body within the timeout, and passes it to its endpoint.
async fn serve(State(api): State<Arc<Api>>, request: Request) -> Answer {
    let (head, mut body) = request.into_parts();
    let mut call = Call::authorize(&head, &api.settings)?;

    // The permit is held until the request is answered.
    let _memory = read_body_in_time(&api, &mut body, &mut call).await?;

    if let Access::Scoped(file) = &api.settings.access {
        if call.may_block() {
            let change = file.wait_for_change(call.token.as_deref(), &call.scope);
            // The box keeps the futures of other requests small.
            if let Some(answer) = Box::pin(dispatch_until(&api, &call, change)).await {
                return answer;
            }
            call.stop_blocking();
        }
        // The file may also have changed while the body arrived.
        call.scope = call.or_public(api.settings.access.scope_of(call.token.as_deref()))?;
    }
    endpoints::dispatch(&api, call).await
}

/// Answers a blocking query; `None` if its scope changes first.
async fn dispatch_until(api: &Api, call: &Call, scope_change: impl Future<Output = ()>) -> Option<Answer> {
    tokio::select! {
        biased;
        () = scope_change => None,
        answer = endpoints::dispatch(api, call.clone()) => Some(answer),
    }
}

async fn read_body_in_time<'a>(
    api: &'a Api,
    body: &mut Body,
    call: &mut Call,
) -> Result<Option<SemaphorePermit<'a>>, Reply> {
    if body.is_end_stream() {
        return Ok(None);
    }

    let limit = api.settings.body_timeout;
    let read = tokio::time::timeout(limit, read_body(api, body, &mut call.body)).await;
    read.map_err(|_| Reply::text(408, format!("The request body did not arrive within {limit:?}")))?
}

/// Reads the body, and returns its share of the memory for all bodies.
async fn read_body<'a>(
    api: &'a Api,
    body: &mut Body,
    bytes: &mut Vec<u8>,
) -> Result<Option<SemaphorePermit<'a>>, Reply> {
    let declared = body.size_hint().lower();
    let mut length = 0;
    let mut memory = None;

    while declared.max(length) <= MAX_DRAINED_BYTES
        && let Some(frame) = body.frame().await
    {
        let frame =
            frame.map_err(|error| Reply::text(400, format!("Cannot read the request body: {error}")))?;
        let data = frame.into_data().unwrap_or_default();
        length += data.len() as u64;
        // An oversized body is read and discarded, because many clients would otherwise miss the
        // error.
        if declared.max(length) > MAX_BODY_BYTES {
            continue;
        }

        let Ok(mut permit) = api.body_bytes.try_acquire_many(data.len() as u32) else {
            return Err(Reply::text(429, "Too many request bodies are in progress"));
        };
        if let Some(earlier) = memory {
            permit.merge(earlier);
        }
        memory = Some(permit);
        bytes.extend_from_slice(&data);
    }

    let size = declared.max(length);
    if size > MAX_BODY_BYTES {
        let text = format!("Request body({size} bytes) too large, max size: {MAX_BODY_BYTES} bytes");
        return Err(Reply::text(413, text));
    }
    Ok(memory)
}
