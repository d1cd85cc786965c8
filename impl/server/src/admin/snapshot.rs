//! `quorated snapshot save`: streams a copy of the state, which shares its pages, while the server goes on.

use super::Access;
use super::reply::{ApiError, Reply};
use crate::access::is_public;
use crate::engine::Handle;
use crate::http::Remote;
use crate::storage::backup::{Backup, Output};
use anyhow::Result;
use axum::http::{Method, StatusCode, Uri, header};
use axum::response::IntoResponse;
use axum::{Router, extract::State, routing::get};
use bytes::Bytes;
use hyper::body::{Body, Frame};
use quorate_core::catalog::{Check, Definition, Query};
use quorate_core::lock::{self, Grant, Holder, Permissions};
use quorate_core::node::{self, AclEntry, ClientRequest, ConnectRequest, ConnectResponse, Message};
use quorate_machine::{Connection, Replicated};
use std::io;
use std::path::Path;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::{Duration, SystemTime};

const QUORUM_TIMEOUT: Duration = Duration::from_secs(30);

const NEEDS_TOKEN: &str = "so a backup needs the admin token. Put a token into a file, \
    start the server with --admin-token-file FILE, and pass --token-file FILE to this command";

pub(super) fn routes(access: Access) -> Router<Handle> {
    // The guard has admitted the caller, so it has shown the token if there is one.
    let has_token = matches!(access, Access::Token(_));
    Router::new().route("/snapshot", get(move |State(engine), uri| stream_backup(engine, uri, has_token)))
}

/// `GET /snapshot`: streams a backup. Without `?stale`, a quorum must first confirm that this
/// server is up to date.
async fn stream_backup(engine: Handle, uri: Uri, has_token: bool) -> Reply {
    let is_stale = uri.query() == Some("stale");
    if !is_stale {
        confirm_up_to_date(&engine).await?;
    }

    let mut state = match engine.state().await {
        Some(state) if state.applied().0 > 0 => state,
        _ => return Err(ApiError::unavailable("this server has no data")),
    };

    // Secrets need no setting, so only a backup's own state shows whether it has any.
    if !has_token && let Some(secret) = find_secret(&state) {
        return Err(ApiError::new(StatusCode::FORBIDDEN, format!("{secret}, {NEEDS_TOKEN}")));
    }
    state.erase_passwords();

    let unix_time = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
    let generation = engine.links().generation();
    let pieces = Backup { unix_time, server: engine.status().id, is_stale, generation, state }.encode();
    let body = axum::body::Body::new(Pieces { pieces, must_yield: false });
    Ok(([(header::CONTENT_TYPE, "application/octet-stream")], body).into_response())
}

/// Describes a part of the state that a restore needs, and that no client without credentials can read.
fn find_secret(state: &node::State) -> Option<&'static str> {
    let nodes = || state.tree().nodes().filter(|_| !state.skips_acl()).map(|(_, node)| node);
    if !nodes().all(is_public) {
        return Some("some znodes are not readable by everybody");
    }
    if nodes().any(hides_a_digest) {
        return Some("some access lists hold the digests of passwords");
    }

    let checks = state.catalog().query(&Query::Checks).checks;
    let has_credentials = checks.iter().any(|(_, check)| hides_credentials(check));
    has_credentials.then_some("some health checks send headers, a body or a password")
}

/// Only a caller with the permission `ADMIN` sees the digests in an access list.
fn hides_a_digest(node: &lock::Node) -> bool {
    let shows_all =
        |grant: &Grant| grant.to == Holder::Anyone && grant.permissions.0 & Permissions::ADMIN.0 != 0;
    node.acl.iter().any(AclEntry::is_password_digest) && !node.acl.iter().any(shows_all)
}

/// Consul's API does not show the definition of a check that a server runs.
fn hides_credentials(check: &Check) -> bool {
    let Definition { headers, body, http, .. } = &*check.definition;
    check.defined.is_some() && (!headers.is_empty() || !body.is_empty() || http.contains('@'))
}

/// Fails unless this server executes every acknowledged write within [`QUORUM_TIMEOUT`].
async fn confirm_up_to_date(engine: &Handle) -> Result<(), ApiError> {
    let has_caught_up = tokio::time::timeout(QUORUM_TIMEOUT, catch_up(engine)).await.unwrap_or(false);
    if has_caught_up {
        return Ok(());
    }

    let reason = engine.not_ready_reason().unwrap_or_else(|| "the cluster did not answer".to_owned());
    Err(ApiError::unavailable(format!(
        "no quorum confirms that this server is up to date: {reason}. To take its state as it is, pass --stale"
    )))
}

struct CloseOnDrop<'h> {
    engine: &'h Handle,
    connection: Connection,
}

impl Drop for CloseOnDrop<'_> {
    fn drop(&mut self) {
        self.engine.send(Message::Closed(self.connection));
    }
}

/// Opens and closes a session, and returns whether that has succeeded. It goes through the log, so this server has then
/// executed every write that was acknowledged before.
async fn catch_up(engine: &Handle) -> bool {
    let (connection, mut messages) = engine.open();
    let _guard = CloseOnDrop { engine, connection };

    let mut password = [0; 16];
    if getrandom::fill(&mut password).is_err() {
        return false;
    }

    // Without a session id, the request opens a new session.
    let request = ConnectRequest::new(None, password, QUORUM_TIMEOUT.as_millis() as u32);
    engine.send(Message::Connect(connection, request));
    let Some(Message::Connected(_, ConnectResponse::Open { .. })) = messages.recv().await else {
        return false;
    };

    engine.send(Message::Call { on: connection, xid: 0, request: ClientRequest::Close });
    messages.recv().await.is_some()
}

/// A body that lets the engine run between two pieces.
struct Pieces<I> {
    pieces: I,
    must_yield: bool,
}

impl<I: Iterator<Item = Vec<u8>> + Unpin> Body for Pieces<I> {
    type Data = Bytes;
    type Error = io::Error;

    /// Encodes the next piece, but yields to the runtime first if the last call returned one.
    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<io::Result<Frame<Bytes>>>> {
        if self.must_yield {
            self.must_yield = false;
            // Unlike a plain wake-up, this lets the runtime poll its sockets first.
            let yield_now = std::pin::pin!(tokio::task::yield_now());
            std::task::ready!(yield_now.poll(cx));
        }

        self.must_yield = true;
        Poll::Ready(self.pieces.next().map(|piece| Ok(Frame::data(piece.into()))))
    }
}

/// Downloads a backup, and returns its summary.
pub(crate) async fn save(remote: &Remote, path: &Path, is_stale: bool) -> Result<String> {
    let mut output = Output::create(path)?;

    let endpoint = if is_stale { "/snapshot?stale" } else { "/snapshot" };
    let mut body = remote.send(Method::GET, endpoint, None).await?;
    while let Some(chunk) = remote.with_timeout(body.chunk()).await? {
        output.write(&chunk)?;
    }
    output.finish()
}
