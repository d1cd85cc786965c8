//! The endpoints for monitoring: `/metrics`, `/healthz` and `/readyz`.

mod health;
mod metrics;
pub(crate) mod waiting;

use crate::engine::Handle;
use crate::engine::replies::Budget;
use crate::system::tls::Credentials;
use crate::zookeeper::{self, Port};
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::IntoResponse;
use axum::{Router, routing::get};
use std::sync::Arc;

pub(crate) fn routes(engine: Handle, clients: Arc<Port>, replies: Budget, tls: Vec<Credentials>) -> Router {
    Router::new()
        .route("/metrics", get(move |engine| metrics(engine, clients, replies, tls)))
        // The engine runs on this thread, and the process ends with it. So any answer shows that it lives.
        .route("/healthz", get(async || "ok\n"))
        .route("/readyz", get(readiness))
        .with_state(engine)
}

async fn metrics(
    State(engine): State<Handle>,
    clients: Arc<Port>,
    replies: Budget,
    tls: Vec<Credentials>,
) -> impl IntoResponse {
    let page =
        metrics::render(&engine.status(), &engine.health(), &engine.peers(), &clients.table, &replies, &tls);
    ([(header::CONTENT_TYPE, quorate_net::metrics::CONTENT_TYPE)], page + &zookeeper::metrics_page(&clients))
}

async fn readiness(State(engine): State<Handle>) -> (StatusCode, String) {
    match engine.not_ready_reason() {
        None => (StatusCode::OK, "ready\n".to_owned()),
        Some(reason) => (StatusCode::SERVICE_UNAVAILABLE, reason + "\n"),
    }
}
