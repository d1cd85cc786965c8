//! Forwards one request, and its response.

use crate::{
    access::Entry,
    body::{Content, Outgoing},
    client::Exchange,
    headers::{self, Refusal},
    routes::{Backend, Proxy, Table},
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
use quorate_tower::{Error, HashKey, HostError, Tracked};
use std::{sync::atomic::Ordering::Relaxed, time::Instant};
use tower::{BoxError, Service};

pub(crate) async fn forward(
    proxy: &Proxy,
    mut request: Request<Incoming>,
    exchange: Exchange,
) -> Response<Outgoing> {
    let table = proxy.table();
    let began = Instant::now();
    let is_http2 = request.version() == Version::HTTP_2;
    let mut entry = table.config.access_log.as_ref().map(|_| proxy.log.begin(&request, exchange.client.ip));
    let result = match route(&table, &mut request, &exchange) {
        Ok((backend, upgrade)) => {
            for entry in entry.iter_mut() {
                entry.line.route = Some(backend.name.clone());
            }
            // Without `poll_ready`, the request waits for a free instance within its deadline.
            let call = backend
                .balance
                .clone()
                .call(request.map(|body| Upload::new(body, table.config.body_timeout_ms)));
            let result = match call.await {
                Ok(response) => relay(response, upgrade, &mut entry),
                Err(error) => Err(explain(&error, &mut entry)),
            };
            backend
                .count(result.as_ref().map_or_else(|(status, _)| *status, Response::status), began.elapsed());
            result
        }
        Err(refusal) => {
            proxy.unrouted.fetch_add(1, Relaxed);
            Err(refusal)
        }
    };

    let mut response = result.unwrap_or_else(|(status, text)| {
        entry.iter_mut().for_each(|entry| _ = entry.line.error.get_or_insert_with(|| text.to_owned()));
        let response = Response::builder().status(status).header(CONTENT_TYPE, "text/plain; charset=utf-8");
        response.body(Content::Text(format!("{text}\n"))).expect("the status and the header are valid")
    });

    if proxy.is_draining.load(Relaxed) && !is_http2 {
        response.headers_mut().entry(CONNECTION).or_insert(HeaderValue::from_static("close"));
    }
    for entry in entry.iter_mut() {
        entry.line.status = response.status().as_u16();
    }
    response.map(|content| Outgoing::new(content, exchange, entry))
}

/// Finds a request's route, and rewrites the request for it. Also returns the client's side of a WebSocket.
fn route<'t>(
    table: &'t Table,
    request: &mut Request<Incoming>,
    exchange: &Exchange,
) -> Result<(&'t Backend, Option<OnUpgrade>), Refusal> {
    if exchange.has_two_lengths {
        return Err((StatusCode::BAD_REQUEST, "expected Content-Length or Transfer-Encoding, got both"));
    }

    let authority = headers::validate(request)?;
    let found = table.find(authority.host(), request.uri().path());
    let (route, backend) = found.ok_or((StatusCode::NOT_FOUND, "no route matches this host and path"))?;
    headers::count_hop(request)?;

    let upgrade =
        request.extensions_mut().remove::<OnUpgrade>().filter(|_| headers::is_websocket(request.headers()));
    headers::describe_hop(request, &exchange.client, table.config.trust_forwarded);
    if let Some(value) = route.hash_header.as_ref().and_then(|name| request.headers().get(name)) {
        let key = HashKey::new(value.as_bytes());
        request.extensions_mut().insert(key);
    }

    if upgrade.is_some() {
        headers::set_websocket(request.headers_mut());
    }
    let addressed = headers::address(request, authority, route.http2 && upgrade.is_none());
    addressed.map_err(|_| (StatusCode::BAD_REQUEST, "the request's target is invalid"))?;
    Ok((backend, upgrade))
}

/// Rewrites an instance's response for the client. After an upgrade, a task copies the bytes in both directions.
fn relay(
    mut response: Response<Tracked<Download>>,
    upgrade: Option<OnUpgrade>,
    entry: &mut Option<Entry>,
) -> Result<Response<Content>, Refusal> {
    for entry in entry.iter_mut() {
        entry.line.instance = Some(response.body().get_ref().instance().to_owned());
    }
    if headers::has_unknown_coding(response.headers()) {
        return Err((StatusCode::BAD_GATEWAY, "the instance used a transfer coding other than chunked"));
    }

    let upgrade = upgrade.filter(|_| headers::is_websocket(response.headers()));
    headers::remove_hop_by_hop(response.headers_mut());
    *response.version_mut() = Version::HTTP_11;
    if response.status() != StatusCode::SWITCHING_PROTOCOLS {
        return Ok(response.map(Content::Forwarded));
    }

    let client = upgrade
        .ok_or((StatusCode::BAD_GATEWAY, "the instance switched to a protocol that was not offered"))?;
    let instance = upgrade::on(&mut response);
    headers::set_websocket(response.headers_mut());
    Ok(response.map(|body| {
        tokio::spawn(async move {
            if let Ok((client, instance)) = tokio::try_join!(client, instance) {
                drop(
                    tokio::io::copy_bidirectional(&mut TokioIo::new(client), &mut TokioIo::new(instance))
                        .await,
                );
            }
            // Until here, the WebSocket counts towards its instance's load.
            drop(body);
        });
        Content::Text(String::new())
    }))
}

/// The response for an error. Only the access log gets the details.
fn explain(error: &BoxError, entry: &mut Option<Entry>) -> Refusal {
    for entry in entry.iter_mut() {
        entry.line.error = Some(error.to_string());
    }
    let mut causes = std::iter::successors(error.source(), |error| error.source());

    match (causes.find_map(|cause| cause.downcast_ref()), error.downcast_ref::<Error<HostError>>()) {
        (Some(UploadError::Stalled), _) => (StatusCode::REQUEST_TIMEOUT, "the request's body stalled"),
        (Some(UploadError::Broken(_)), _) => {
            (StatusCode::BAD_REQUEST, "the request's body is malformed or incomplete")
        }
        (_, Some(Error::Refused(_))) => (StatusCode::SERVICE_UNAVAILABLE, "no instance is available"),
        (_, Some(Error::Late(_))) => (StatusCode::GATEWAY_TIMEOUT, "no instance answered in time"),
        _ => (StatusCode::BAD_GATEWAY, "the connection to the instance failed"),
    }
}
