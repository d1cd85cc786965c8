//! Passes a client's request on to a server, with this host in the place of "the agent".

use crate::consul::call::Call;
use crate::consul::input::{self, Input};
use crate::consul::reply::Reply;
use crate::consul::uplink::{Forward, TOKEN, Uplink};
use axum::body::Body;
use axum::http::{Method, Request, header, request::Parts};
use axum::response::Response;
use bytes::Bytes;
use quorate_core::node::Consistency;
use quorate_core::node::timed::RequestKind;
use serde_json::Value;
use std::time::Duration;

pub(super) const CREATE_SESSION: &str = "/v1/session/create";

pub(super) async fn forward(uplink: &Uplink, head: &Parts, call: &Call) -> Result<Response, Reply> {
    let body =
        Bytes::from(if call.path == CREATE_SESSION { with_own_node(call)? } else { call.body.clone() });
    let is_read = call.method == Method::GET;
    let blocks = is_read && call.has("index");

    let request = |wait: Duration| {
        // The first value of a parameter counts.
        let mut target = format!("{}?", head.uri.path());
        if blocks {
            target += &format!("wait={}ms&", wait.as_millis() + 1);
        }
        if call.get("near") == Some("_agent") {
            target += &format!("near={}&", call.settings.node);
        }
        target += head.uri.query().unwrap_or_default();

        let mut request = Request::builder().method(&call.method).uri(target);
        for (name, value) in &head.headers {
            if name == header::ACCEPT
                || name == header::CACHE_CONTROL
                || (name.as_str().starts_with("x-consul-") && name != TOKEN)
            {
                request = request.header(name, value);
            }
        }
        // The caller never gets the rights of the agent's own token.
        if let Some(token) = &call.token {
            request = request.header(TOKEN, token.as_str());
        }
        Ok(request.body(body.clone())?)
    };

    let wait = if blocks { call.blocking()?.wait } else { Duration::ZERO };
    let kind = if is_read && !matches!(call.consistency(), Ok(Consistency::Stale)) {
        RequestKind::Read
    } else if is_read || call.path.starts_with("/v1/session/renew/") {
        RequestKind::Repeatable
    } else {
        RequestKind::Write
    };

    match uplink.forward(Forward { request: &request, wait, kind }).await {
        Ok(response) => Ok(response.map(Body::from)),
        Err(error) => Err(Reply::text(500, format!("No server answers: {error:#}"))),
    }
}

/// The body of a new session, which belongs to this host unless it names a node.
fn with_own_node(call: &Call) -> Result<Vec<u8>, Reply> {
    let body = input::parse(if call.body.is_empty() { b"{}" } else { &call.body })?;
    let node = Input::body(&body).text_or("Node", &call.settings.node)?;

    let mut fields = body.as_object().cloned().unwrap_or_default();
    fields.retain(|key, _| !input::is_named(key, "Node"));
    fields.insert("Node".to_owned(), node.as_str().into());
    Ok(Value::Object(fields).to_string().into_bytes())
}
