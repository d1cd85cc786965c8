//! The admin API under `/admin/v1/`, and the commands that call it. A file holds both ends of one topic.
//!
//! An error is a status code with a message in plain text, which the command prints.

mod client;
mod guard;
pub(crate) mod members;
mod reply;
pub(crate) mod snapshot;
pub(crate) mod status;

pub(crate) use guard::Access;

use crate::engine::Handle;
use axum::http::StatusCode;
use axum::{Router, middleware};
use std::net::SocketAddr;

/// The routes for the port that listens on `address`. All are behind the guard.
pub(crate) fn routes(access: Access, address: SocketAddr, engine: Handle) -> Router {
    let api = Router::new()
        .merge(snapshot::routes(access))
        .merge(members::routes())
        .merge(status::routes())
        .fallback(async || (StatusCode::NOT_FOUND, "this release of the server has no such admin endpoint"))
        .layer(middleware::from_fn_with_state(access.for_listener(address), guard::guard));
    Router::new().nest(client::PREFIX, api).with_state(engine)
}
