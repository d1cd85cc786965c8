//! `quorated status`: whether one server is ready, and its role.

use super::reply::{Reply, json};
use crate::engine::Handle;
use crate::http::Remote;
use anyhow::{Result, bail};
use axum::{Router, extract::State, http::Method, routing::get};
use serde::{Deserialize, Serialize};

#[derive(Serialize, Deserialize)]
struct Report {
    id: u64,
    version: String,
    role: String,
    leader: Option<u64>,
    zxid: u64,
    /// Whether the server is a voter that does not vote.
    #[serde(default)]
    lacks_vote: bool,
    /// The reason why the server is not ready.
    problem: Option<String>,
    /// A problem despite which it is ready.
    warning: Option<String>,
    /// The name of the cause of either.
    cause: Option<String>,
}

pub(super) fn routes() -> Router<Handle> {
    Router::new().route("/status", get(report))
}

/// `GET /status`: this server's role and readiness.
async fn report(State(engine): State<Handle>) -> Reply {
    let status = engine.status();
    let health = engine.health();
    let problem = health.problem.as_ref();

    json(&Report {
        id: status.id,
        version: env!("CARGO_PKG_VERSION").to_owned(),
        role: status.role.name().to_owned(),
        leader: status.leader,
        zxid: status.zxid,
        lacks_vote: status.is_voter && !status.is_admitted,
        problem: health.not_ready_reason().map(str::to_owned),
        warning: problem.filter(|problem| problem.cause.is_warning()).map(|problem| problem.text.clone()),
        cause: problem.map(|problem| problem.cause.name().to_owned()),
    })
}

/// Fetches and formats a server's status. Fails if the server is not ready.
pub(crate) async fn run(remote: &Remote) -> Result<String> {
    let Report { id, version, role, zxid, lacks_vote, problem, warning, .. } =
        remote.call(Method::GET, "/status", None).await?;
    if let Some(problem) = problem {
        bail!("server {id} is not ready: {problem}");
    }

    let warning = match warning {
        Some(text) => format!("warning: {text}\n"),
        None if lacks_vote => "warning: it does not vote; see `quorated member list`\n".to_owned(),
        None => String::new(),
    };
    Ok(format!("server {id} is ready: {role}, zxid {zxid:#x}, version {version}\n{warning}"))
}
