//! `quorated snapshot save`: streams a copy of the state, which shares its pages, while the server goes on.

use super::client::Remote;
use super::reply::Answer;
use crate::backup::Backup;
use crate::engine::Handle;
use axum::http::{Method, StatusCode, Uri, header};
use axum::response::IntoResponse;
use axum::{Router, extract::State, routing::get};
use bytes::Bytes;
use http_body_util::BodyExt;
use hyper::body::{Body, Frame};
use quorate_core::node::{ClientRequest, ConnectRequest, ConnectResponse, Message};
use quorate_machine::Connection;
use std::io::{self, Write};
use std::path::Path;
use std::pin::Pin;
use std::task::{Context, Poll};
use std::time::{Duration, SystemTime};

const QUORUM_TIMEOUT: Duration = Duration::from_secs(30);

pub(super) fn routes() -> Router<Handle> {
    Router::new().route("/snapshot", get(stream))
}

async fn stream(State(engine): State<Handle>, uri: Uri) -> Answer {
    let unavailable = |message: String| (StatusCode::SERVICE_UNAVAILABLE, message);
    let is_stale = uri.query() == Some("stale");
    if !is_stale && tokio::time::timeout(QUORUM_TIMEOUT, catch_up(&engine)).await != Ok(Some(())) {
        let reason = engine.not_ready_reason().unwrap_or_else(|| "the cluster did not answer".to_owned());
        return Err(unavailable(format!(
            "no quorum confirms that this server is up to date: {reason}. If the quorum is lost for good, pass --stale"
        )));
    }

    let state = engine.state().await.filter(|state| state.applied().0 > 0);
    let state = state.ok_or_else(|| unavailable("this server has no data".to_owned()))?;
    let unix_time = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs();
    let pieces = Backup { unix_time, server: engine.status().id, is_stale, state }.encode();
    let body = axum::body::Body::new(Pieces { pieces, must_yield: false });
    Ok(([(header::CONTENT_TYPE, "application/octet-stream")], body).into_response())
}

/// Closes a client connection when it is dropped.
struct Client<'h>(&'h Handle, Connection);

impl Drop for Client<'_> {
    fn drop(&mut self) {
        self.0.send(Message::Closed(self.1));
    }
}

/// Opens and closes a session. That goes through the log, so this server has then executed every write that was acknowledged before.
async fn catch_up(engine: &Handle) -> Option<()> {
    let (on, mut messages) = engine.open();
    let mut password = [0; 16];
    let _client = Client(engine, on);
    getrandom::fill(&mut password).ok()?;
    engine.send(Message::Connect(on, ConnectRequest::new(None, password, QUORUM_TIMEOUT.as_millis() as u32)));
    let Message::Connected(_, ConnectResponse::Open { .. }) = messages.recv().await? else { return None };
    engine.send(Message::Call { on, xid: 0, request: ClientRequest::Close });
    messages.recv().await.map(drop)
}

/// A body that lets the engine run between two pieces.
struct Pieces<I> {
    pieces: I,
    must_yield: bool,
}

impl<I: Iterator<Item = Vec<u8>> + Unpin> Body for Pieces<I> {
    type Data = Bytes;
    type Error = io::Error;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<io::Result<Frame<Bytes>>>> {
        if std::mem::take(&mut self.must_yield) {
            // Unlike a plain wake-up, this lets the runtime poll its sockets first.
            std::task::ready!(std::pin::pin!(tokio::task::yield_now()).poll(cx));
        }
        self.must_yield = true;
        Poll::Ready(self.pieces.next().map(|piece| Ok(Frame::data(piece.into()))))
    }
}

/// The file gets its name only once it is durable and verified.
pub(crate) async fn save(remote: &Remote, path: &Path, is_stale: bool) -> Result<String, String> {
    let explain = |error: io::Error| format!("cannot write {}: {error}", path.display());
    if path.symlink_metadata().is_ok() {
        return Err(format!("{} exists; a backup overwrites nothing", path.display()));
    }

    let dir = path.parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let mut file = tempfile::NamedTempFile::with_prefix_in(".quorated-backup-", dir).map_err(explain)?;
    let mut body =
        remote.send(Method::GET, if is_stale { "/snapshot?stale" } else { "/snapshot" }, None).await?;
    while let Some(frame) = remote.wait(async { body.frame().await.transpose() }).await? {
        file.write_all(&frame.into_data().unwrap_or_default()).map_err(explain)?;
    }

    file.as_file().sync_all().map_err(explain)?;
    let backup = Backup::read(file.path()).map_err(|error| format!("{error:#}"))?;
    file.persist_noclobber(path).map_err(|failure| explain(failure.error))?;
    std::fs::File::open(dir).and_then(|dir| dir.sync_all()).map_err(explain)?;
    Ok(backup.to_string())
}
