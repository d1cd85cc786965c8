//! Forwards one request, and its response.

use crate::{
    access::{Entry, Failure},
    backend::Backend,
    body::{Content, Outgoing},
    client::Exchange,
    errors::is_internal_error,
    grpc,
    headers::{self, Refusal},
    routes::{Proxy, Route, Table},
    upload::{Upload, UploadError},
    upstream::Download,
};
use http::{
    HeaderValue, Request, Response, StatusCode, Version,
    header::{CONNECTION, CONTENT_TYPE},
};
use hyper::{
    body::Incoming,
    upgrade::{self, OnUpgrade},
};
use hyper_util::rt::TokioIo;
use quorate_tower::{Error, FailedAttempt, GrpcTimeout, HashKey, HostError, Tracked};
use std::{
    error::Error as _,
    sync::{Arc, atomic::Ordering::Relaxed},
    time::{Duration, Instant},
};

/// Sends a request to an instance of its route, or refuses it. Either way it is counted and logged.
pub(crate) async fn forward(
    proxy: &Proxy,
    mut request: Request<Incoming>,
    exchange: Exchange,
) -> Response<Outgoing> {
    let table = proxy.table();
    let began = Instant::now();
    let is_http2 = request.version() == Version::HTTP_2;
    let is_grpc = is_http2 && headers::is_grpc(request.headers());
    let is_logged = table.config.access_log.is_some();
    let mut entry = is_logged.then(|| proxy.log.begin(&request, exchange.client.ip));

    let result = match route_request(&table, &mut request, &exchange) {
        Ok(Routed { route, upgrade }) => {
            let backend = &route.backend;
            if let Some(entry) = &mut entry {
                entry.line.route = Some(backend.name.clone());
            }

            let body_timeout = if is_grpc && route.config.http2 {
                honour_deadline(&table, route, &mut request, &exchange)
            } else {
                table.config.body_timeout()
            };

            let (head, body) = request.into_parts();
            let target = head.uri.clone();
            let (upload, _unanswered) = Upload::new(body, &exchange.client, body_timeout);
            let on_failure = |attempt| record_failure(backend, attempt, &mut entry);

            let result = match backend.balance.send(Request::from_parts(head, upload), on_failure).await {
                Ok(response) => relay(response, backend, upgrade, &mut entry),
                Err(error) => Err(refusal_for_error(&error, &mut entry)),
            };

            match &result {
                Ok(response) if is_internal_error(response.status().as_u16()) => {
                    backend.errors.record_internal(&target)
                }
                Ok(_) => {}
                Err(refusal) => backend.errors.record_own(refusal.status),
            }
            backend.record_response(status_of(&result), began.elapsed());
            result
        }
        Err(refusal) => {
            proxy.unrouted.fetch_add(1, Relaxed);
            Err(refusal)
        }
    };

    if let Some(entry) = &mut entry {
        entry.line.status = status_of(&result).as_u16();
    }

    let mut response = result.unwrap_or_else(|refusal| refuse(&refusal, is_grpc, &mut entry));
    // During a shutdown, an HTTP/1 client must not reuse the connection. HTTP/2 has no such header.
    if proxy.is_draining.load(Relaxed) && !is_http2 {
        response.headers_mut().entry(CONNECTION).or_insert(HeaderValue::from_static("close"));
    }

    Outgoing::respond(response, exchange, entry)
}

/// Extends the timeouts that have their defaults to the deadline of a gRPC call. Returns the timeout for its body.
fn honour_deadline(
    table: &Table,
    route: &Route,
    call: &mut Request<Incoming>,
    exchange: &Exchange,
) -> Duration {
    let body_timeout = table.config.body_timeout();
    let Some(timeout) = GrpcTimeout::of(call.headers()) else { return body_timeout };

    if !route.config.limits_calls() {
        call.extensions_mut().insert(timeout);
    }
    if table.config.body_timeout_ms.is_some() || timeout.duration <= body_timeout {
        return body_timeout;
    }

    exchange.allow_pauses_for(timeout.duration);
    timeout.duration
}

fn record_failure(backend: &Backend, attempt: FailedAttempt, entry: &mut Option<Entry>) {
    backend.log_failure(&attempt.host, &attempt.cause);
    if let Some(entry) = entry {
        entry.line.instance = Some(attempt.host.clone());
        entry.line.failures.push(Failure { instance: attempt.host, cause: attempt.cause });
    }
}

struct Routed<'t> {
    route: &'t Route,
    /// The client's side of a WebSocket.
    upgrade: Option<OnUpgrade>,
}

/// Finds a request's route, and rewrites the request for it.
fn route_request<'t>(
    table: &'t Table,
    request: &mut Request<Incoming>,
    exchange: &Exchange,
) -> Result<Routed<'t>, Refusal> {
    if exchange.has_two_lengths {
        return Err(Refusal::new(
            StatusCode::BAD_REQUEST,
            "expected Content-Length or Transfer-Encoding, got both",
        ));
    }

    let authority = headers::validate(request)?;
    let Some(route) = table.find(&authority, request.uri().path()) else {
        return Err(Refusal::new(StatusCode::NOT_FOUND, "no route matches this host and path"));
    };
    headers::decrement_max_forwards(request)?;

    let is_websocket = headers::is_websocket(request.headers());
    let upgrade = request.extensions_mut().remove::<OnUpgrade>().filter(|_| is_websocket);
    headers::remove_client_hop(request.headers_mut());
    headers::add_forwarding_headers(request, &exchange.client, table.config.trust_forwarded);
    headers::join_cookies(request);

    if let Some(name) = &route.config.hash_header
        && let Some(value) = request.headers().get(name)
    {
        let key = HashKey::new(value.as_bytes());
        request.extensions_mut().insert(key);
    }

    if upgrade.is_some() {
        headers::set_websocket(request.headers_mut());
    }

    let invalid_target = |_| Refusal::new(StatusCode::BAD_REQUEST, "the request's target is invalid");
    if route.config.strip_prefix {
        headers::strip_prefix(request, &route.config.prefix).map_err(invalid_target)?;
    }

    // A WebSocket needs HTTP/1.1.
    let converted = if route.config.http2 && upgrade.is_none() {
        headers::convert_to_http2(request, authority, route.config.tls.is_some())
    } else {
        headers::convert_to_http1(request, &authority)
    };
    converted.map_err(invalid_target)?;

    Ok(Routed { route, upgrade })
}

/// Rewrites an instance's response for the client. After an upgrade, a task copies the bytes in both directions.
fn relay(
    mut response: Response<Tracked<Download>>,
    backend: &Arc<Backend>,
    upgrade: Option<OnUpgrade>,
    entry: &mut Option<Entry>,
) -> Result<Response<Content>, Refusal> {
    if let Some(entry) = entry {
        entry.line.instance = Some(response.body().get_ref().instance().to_owned());
    }
    if headers::has_unknown_coding(response.headers()) {
        return Err(Refusal::new(
            StatusCode::BAD_GATEWAY,
            "the instance used a transfer coding other than chunked",
        ));
    }

    let upgrade = upgrade.filter(|_| headers::is_websocket(response.headers()));
    headers::remove_hop_by_hop(response.headers_mut());
    *response.version_mut() = Version::HTTP_11;
    if response.status() != StatusCode::SWITCHING_PROTOCOLS {
        return Ok(response.map(|body| Content::Forwarded(body, Arc::clone(backend))));
    }

    let Some(client) = upgrade else {
        return Err(Refusal::new(
            StatusCode::BAD_GATEWAY,
            "the instance switched to a protocol that was not offered",
        ));
    };
    let instance = upgrade::on(&mut response);
    headers::set_websocket(response.headers_mut());

    let (head, body) = response.into_parts();
    tokio::spawn(tunnel(client, instance, body));
    Ok(Response::from_parts(head, Content::Text(String::new())))
}

/// Copies the bytes of a WebSocket in both directions. `body` is that of the instance's response.
async fn tunnel(client: OnUpgrade, instance: OnUpgrade, body: Tracked<Download>) {
    if let Ok((client, instance)) = tokio::try_join!(client, instance) {
        let _ = tokio::io::copy_bidirectional(&mut TokioIo::new(client), &mut TokioIo::new(instance)).await;
    }

    // Until here, the WebSocket counts towards its instance's load.
    drop(body);
}

/// What the client learns of the balancer's error. Only the logs get the details.
fn refusal_for_error(error: &Error<HostError>, entry: &mut Option<Entry>) -> Refusal {
    if let Some(entry) = entry {
        entry.line.error = Some(error.to_string());
    }

    let mut causes = std::iter::successors(error.source(), |error| (*error).source());
    if let Some(upload_error) = causes.find_map(|cause| cause.downcast_ref::<UploadError>()) {
        return match upload_error {
            UploadError::Stalled => Refusal::new(StatusCode::REQUEST_TIMEOUT, "the request's body stalled"),
            UploadError::Broken(_) => {
                Refusal::new(StatusCode::BAD_REQUEST, "the request's body is malformed or incomplete")
            }
        };
    }

    match error {
        Error::Refused(_) => Refusal::new(StatusCode::SERVICE_UNAVAILABLE, "no instance is available"),
        Error::Late(_) => Refusal::new(StatusCode::GATEWAY_TIMEOUT, "no instance answered in time"),
        _ => Refusal::new(StatusCode::BAD_GATEWAY, "the connection to the instance failed"),
    }
}

/// The proxy's own response. Its reason is logged, unless the entry has a more detailed error.
fn refuse(refusal: &Refusal, is_grpc: bool, entry: &mut Option<Entry>) -> Response<Content> {
    if let Some(entry) = entry
        && entry.line.error.is_none()
    {
        entry.line.error = Some(refusal.reason.to_owned());
    }

    if is_grpc {
        return grpc::refuse(refusal).map(Content::Text);
    }
    Response::builder()
        .status(refusal.status)
        .header(CONTENT_TYPE, "text/plain; charset=utf-8")
        .body(Content::Text(format!("{}\n", refusal.reason)))
        .expect("the status and the header are valid")
}

fn status_of(result: &Result<Response<Content>, Refusal>) -> StatusCode {
    match result {
        Ok(response) => response.status(),
        Err(refusal) => refusal.status,
    }
}
