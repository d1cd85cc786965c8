//! The HTTP routes of a server that has no cluster yet.

use super::metrics;
use crate::cluster::peers::{Links, Terms};
use crate::config::Config;
use crate::engine::replies::Budget;
use crate::engine::{Health, PeerReport, Role, Status};
use crate::zookeeper::Table;
use axum::Router;
use axum::http::{StatusCode, Uri, header};
use quorate_net::metrics::CONTENT_TYPE;
use tokio::sync::watch;

const TEXT: &str = "text/plain; charset=utf-8";

/// Answers as a server without a leader does. `reason` says what it waits for.
pub(crate) fn routes(config: &Config, reason: watch::Receiver<String>) -> Router {
    let id = config.peers.own_id();
    let page = metrics_page(config);

    Router::new().fallback(move |uri: Uri| async move {
        let reason = reason.borrow().clone();
        let (status, content_type, body) = match uri.path() {
            "/healthz" => (StatusCode::OK, TEXT, "ok\n".to_owned()),
            "/readyz" => (StatusCode::SERVICE_UNAVAILABLE, TEXT, reason + "\n"),
            "/metrics" => (StatusCode::OK, CONTENT_TYPE, page),
            "/v1/status/leader" => (StatusCode::OK, "application/json", "\"\"".to_owned()),
            path if path.starts_with("/v1/") => {
                (StatusCode::INTERNAL_SERVER_ERROR, TEXT, format!("No cluster leader: {reason}"))
            }
            _ => (StatusCode::SERVICE_UNAVAILABLE, TEXT, format!("server {id} is not ready: {reason}\n")),
        };

        // The client's next request may be for the running server.
        (status, [(header::CONTENT_TYPE, content_type), (header::CONNECTION, "close")], body)
    })
}

fn metrics_page(config: &Config) -> String {
    let Config { identity, peers, node, security, .. } = config;
    let unconnected =
        Links::new(peers.clone(), Terms::new(identity, node), identity.node, &peers.initial(identity).into());

    let mut status = Status::default();
    status.id = peers.own_id();
    // Without a vote it is no follower.
    status.role = Role::Observer;
    let peers = unconnected.status();
    let health = Health::judge(&status, &peers, |_| PeerReport::Unknown);
    metrics::render(&status, &health, &peers, &Table::default(), &Budget::default(), &security.credentials)
}
