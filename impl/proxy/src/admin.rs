//! The admin port: `/ui`, `/metrics`, `/health` and `/ready`.

use crate::{metrics, routes::Proxy, ui};
use http::{Method, Request, Response, StatusCode, header};
use std::sync::atomic::Ordering::Relaxed;

/// Answers a request on the admin port. `/health` and `/ready` fail during a shutdown.
pub(crate) fn respond<B>(proxy: &Proxy, request: &Request<B>) -> Response<String> {
    if !matches!(*request.method(), Method::GET | Method::HEAD) {
        return plain_text(StatusCode::METHOD_NOT_ALLOWED, "expected GET or HEAD");
    }

    if let Some(file) = ui::file(request.uri().path()) {
        return response(StatusCode::OK, file.content_type, file.text.to_owned());
    }

    match request.uri().path() {
        path @ ("/" | "/ui" | "/ui/") => {
            response(StatusCode::OK, "text/html; charset=utf-8", ui::render(proxy, path))
        }
        "/metrics" => response(StatusCode::OK, quorate_net::metrics::CONTENT_TYPE, metrics::render(proxy)),
        "/health" | "/ready" if proxy.is_stopping.load(Relaxed) => {
            plain_text(StatusCode::SERVICE_UNAVAILABLE, "draining")
        }
        "/health" => plain_text(StatusCode::OK, "ok"),
        "/ready" => readiness(proxy),
        _ => plain_text(StatusCode::NOT_FOUND, "expected /ui, /metrics, /health or /ready"),
    }
}

/// The proxy is ready once every route has a list. Sick instances do not count: another proxy would have the same.
fn readiness(proxy: &Proxy) -> Response<String> {
    let table = proxy.table();
    let Some(route) = table.routes.iter().find(|route| !route.backend.instances().has_list) else {
        return plain_text(StatusCode::OK, "ok");
    };

    let cause = route.registry_error().unwrap_or_else(|| "the registry has not answered yet".to_owned());
    let line = format!("route {} has no list of instances: {cause}", route.backend.name);
    plain_text(StatusCode::SERVICE_UNAVAILABLE, &line)
}

fn plain_text(status: StatusCode, line: &str) -> Response<String> {
    response(status, "text/plain; charset=utf-8", format!("{line}\n"))
}

fn response(status: StatusCode, content_type: &str, body: String) -> Response<String> {
    Response::builder()
        .status(status)
        .header(header::CONTENT_TYPE, content_type)
        .header(header::ALLOW, "GET, HEAD")
        .header(header::CONTENT_SECURITY_POLICY, quorate_net::console::POLICY)
        .body(body)
        .expect("the status and the headers are valid")
}
