//! Consul's API on an application host. The endpoints for its own instances and checks are those of a server, on the host's agent. Every
//! other request goes to a server.
//!
//! | file | what it holds |
//! |---|---|
//! | `forward.rs` | the requests that go to a server |
//! | `files.rs`, `hcl.rs` | service definition files |
//! | `gateway.rs` | the servers' routes for agents |
//! | `scopes.rs` | the scopes of the callers' tokens |

mod files;
mod forward;
pub(super) mod gateway;
mod hcl;
mod scopes;

pub(crate) use files::check_definitions;

use super::api::Api;
use super::call::Call;
use super::input::{self, Input};
use super::reply::{Answer, REASON, Reply};
use super::settings::VERSION;
use super::{Settings, endpoints, refusal, render};
use crate::access::{Denial, Level, Resource, Scope};
use crate::consul::uplink::{Forward, TOKEN, Uplink};
use crate::engine::Handle;
use anyhow::Result;
use axum::Router;
use axum::extract::{Request, State};
use axum::http::Method;
use axum::response::{IntoResponse, Response};
use axum::routing::{any, get};
use quorate_core::catalog::{Member, Operation, Refusal};
use quorate_core::node::SyncStatus;
use quorate_core::node::timed::RequestKind;
use scopes::Scopes;
use serde_json::json;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot, watch};

/// The beginnings of the paths that concern only this host.
const LOCAL: [&str; 4] =
    ["/v1/agent/service", "/v1/agent/check", "/v1/agent/maintenance", "/v1/agent/health/"];

const REGISTER_SERVICE: &str = "/v1/agent/service/register";
const REGISTER_CHECK: &str = "/v1/agent/check/register";

/// The endpoints about the agent itself. A GET needs `agent:read`, and any other method `agent:write`.
static OWN: [(Method, &str, Own); 3] = [
    (Method::GET, "/v1/agent/self", Own::Describe),
    (Method::GET, "/v1/agent/metrics", Own::Metrics),
    (Method::PUT, "/v1/agent/reload", Own::Reload),
];

#[derive(Clone, Copy)]
enum Own {
    Describe,
    Metrics,
    Reload,
}

/// How long a client waits for its registration to reach the catalog. It is durable on this host in any case.
const SYNC_TIMEOUT: Duration = Duration::from_secs(5);

/// The registrations of all definition files, and where the outcome goes.
pub(crate) type Declaration = (Vec<Operation>, oneshot::Sender<Result<(), Refusal>>);

/// An agent's standing with the servers.
#[derive(Clone, PartialEq)]
pub(crate) struct Standing {
    pub(crate) sync: SyncStatus,
    /// Why the last call has failed.
    pub(crate) failure: String,
    pub(crate) token: TokenStanding,
}

/// What the servers have last said about the agent's own token.
#[derive(Clone, PartialEq, Default)]
pub(crate) struct TokenStanding {
    /// Whether a server has accepted it since the agent's start.
    pub(crate) was_accepted: bool,
    pub(crate) refusal: Option<String>,
    /// The services of this host that it may not write.
    pub(crate) blocked: Option<String>,
    /// Whether the servers are known to have no scopes.
    pub(crate) is_unscoped: bool,
    /// Whether they had none at the last contact, which may have been before the agent's start.
    pub(crate) was_unscoped: bool,
}

impl Standing {
    /// Why the catalog does not follow this host; `None` if it does.
    pub(crate) fn problem(&self) -> Option<String> {
        match &self.sync {
            SyncStatus::CutOff => Some(match &self.token.refusal {
                Some(refusal) => format!("the servers refuse this agent's --http-token-file: {refusal}"),
                None => format!("no server takes this agent: {}", self.failure),
            }),
            SyncStatus::Refused(refusal) => Some(refusal::text(refusal)),
            _ => Some(format!("this agent's token lacks service:write for {}", self.token.blocked.as_ref()?)),
        }
    }
}

/// The ways to the task that runs the host's agent.
pub(crate) struct AgentChannels {
    pub(crate) requests: Handle,
    pub(crate) declarations: mpsc::Sender<Declaration>,
    pub(crate) standing: watch::Receiver<Standing>,
}

pub(crate) struct HostApi {
    api: Api,
    agent: AgentChannels,
    uplink: Arc<Uplink>,
    config_dirs: Vec<PathBuf>,
    scopes: Scopes,
}

impl HostApi {
    pub(crate) fn new(
        settings: Settings,
        member: Member,
        agent: AgentChannels,
        uplink: Arc<Uplink>,
        config_dirs: Vec<PathBuf>,
    ) -> HostApi {
        let api = Api::new(settings, member, agent.requests.clone());
        HostApi { api, agent, uplink, config_dirs, scopes: Scopes::default() }
    }

    pub(crate) fn routes(self: Arc<Self>) -> Router {
        let mut routes = endpoints::paths();
        routes.extend(OWN.iter().map(|(method, path, _)| format!("{method} {path}")));
        tracing::trace!(?routes, "serving Consul's API");

        Router::new()
            .route("/v1/{*path}", any(serve))
            .route("/ui/state", get(serve))
            .route("/healthz", get(async || "ok\n"))
            .route("/readyz", get(readiness))
            .with_state(self)
    }

    /// Applies all definition files, or none.
    pub(crate) async fn reload(&self) -> Result<()> {
        let files::Definitions { operations, references } = files::read(&self.config_dirs, &self.api).await?;
        let (sender, outcome) = oneshot::channel();
        self.agent.declarations.send((operations, sender)).await?;

        outcome.await?.map_err(|refusal| files::explain(&refusal, &references))
    }

    /// Waits until the catalog has this host's registrations, unless it cannot get them now.
    async fn wait_for_sync(&self) {
        let mut standing = self.agent.standing.clone();
        let synced = standing.wait_for(|standing| standing.sync != SyncStatus::Pending);
        let _ = tokio::time::timeout(SYNC_TIMEOUT, synced).await;
    }

    async fn scope_of(&self, token: Option<&str>) -> Result<Arc<Scope>, Denial> {
        let fallback = self.api.settings.access.scope_of(token);
        let TokenStanding { is_unscoped, was_unscoped, .. } = self.agent.standing.borrow().token;
        if is_unscoped {
            return fallback;
        }

        // An agent without a token of its own cannot tell a wrong one.
        let needs_server = token.is_some() && self.uplink.token().is_none() && !was_unscoped;
        let unverified = if needs_server { Err(Denial::Unverified) } else { fallback.clone() };
        self.scopes.resolve(&self.uplink, token, fallback, unverified).await
    }

    async fn has_same_scope(&self, call: &Call) -> bool {
        let scope = self.scope_of(call.token.as_deref()).await;
        scope.is_ok_and(|scope| scope.digest() == call.scope.digest())
    }

    /// Refuses a registration that the agent's own token cannot bring into the catalog.
    async fn check_own_token(&self, call: &Call) -> Result<(), Reply> {
        // A new agent has yet to learn whether the servers take it.
        if !self.agent.standing.borrow().token.was_accepted {
            self.wait_for_sync().await;
        }
        let standing = self.agent.standing.borrow().clone();
        if standing.sync == SyncStatus::CutOff && standing.token.refusal.is_some() {
            return Err(Reply::text(
                403,
                format!("Permission denied: {}", standing.problem().unwrap_or_default()),
            ));
        }
        if call.path != REGISTER_SERVICE || standing.token.is_unscoped {
            return Ok(());
        }

        let name = Input::body(&input::parse(&call.body)?).text("Name")?;
        let scope = self.scope_of(self.uplink.token()).await;
        match scope.and_then(|scope| scope.require(Resource::Service, &name, Level::Write)) {
            Err(denial) if !name.is_empty() => {
                Err(Reply::text(403, format!("{denial} (this agent's --http-token-file)")))
            }
            _ => Ok(()),
        }
    }

    /// Answers a request about this host's instances and checks.
    async fn serve_local(&self, mut call: Call) -> Answer {
        if call.method == Method::PUT && [REGISTER_SERVICE, REGISTER_CHECK].contains(&call.path.as_str()) {
            self.check_own_token(&call).await?;
        }

        if call.may_block() {
            let scope_change = async {
                while self.has_same_scope(&call).await {
                    tokio::time::sleep(scopes::MAX_AGE).await;
                }
            };
            if let Some(answer) = super::dispatch_until(&self.api, &call, scope_change).await
                && self.has_same_scope(&call).await
            {
                return answer;
            }
            call.stop_blocking();
        }

        call.scope = self.scope_of(call.token.as_deref()).await?;
        endpoints::dispatch(&self.api, call).await
    }

    async fn serve_own(&self, endpoint: Own, call: &Call) -> Answer {
        call.require_agent(if call.method == Method::GET { Level::Read } else { Level::Write })?;
        match endpoint {
            Own::Describe => self.describe(call).await,
            Own::Metrics => self.metrics(call),
            Own::Reload => {
                self.reload().await.map_err(|error| Reply::text(500, format!("{error:#}")))?;
                Ok(Reply::done())
            }
        }
    }

    /// `None` unless a server answers within a second.
    async fn leader_addr(&self) -> Option<String> {
        let token = self.uplink.token().unwrap_or_default();
        let request =
            |_| Ok(Request::get("/v1/status/leader").header(TOKEN, token).body(bytes::Bytes::new())?);
        let forward = Forward { request: &request, wait: Duration::ZERO, kind: RequestKind::Repeatable };
        let response =
            tokio::time::timeout(Duration::from_secs(1), self.uplink.forward(forward)).await.ok()?.ok()?;
        serde_json::from_slice(response.body()).ok()
    }

    /// `GET /v1/agent/self`
    async fn describe(&self, call: &Call) -> Answer {
        let leader = self.leader_addr().await.unwrap_or_default();
        let node = &self.api.member.node;
        call.json(json!({
            "Config": {
                "Datacenter": call.settings.datacenter,
                "PrimaryDatacenter": call.settings.datacenter,
                "NodeName": node.name,
                "NodeID": node.id,
                "Server": false,
                "Version": VERSION,
                "Revision": concat!("quorated ", env!("CARGO_PKG_VERSION")),
            },
            "DebugConfig": {},
            "Coord": null,
            "Member": endpoints::member(call, node, None, true),
            "Stats": {
                "consul": {
                    "server": "false",
                    "leader_addr": leader,
                    "known_servers": self.uplink.servers().to_string(),
                    "current_server": self.uplink.preferred_address(),
                },
            },
            "Meta": render::map(&node.meta),
        }))
    }

    /// `GET /v1/agent/metrics`
    fn metrics(&self, call: &Call) -> Answer {
        let ready = u64::from(self.agent.standing.borrow().problem().is_none());
        if call.get("format") == Some("prometheus") {
            let mut page = quorate_net::metrics::Page::new("quorate");
            page.scalars("ready", "Whether a server takes this agent.").add(&[], ready);
            return Ok(Reply::text(200, page.encode()));
        }

        let gauge = json!({ "Name": "quorate.ready", "Value": ready, "Labels": {} });
        call.json(json!({ "Gauges": [gauge], "Points": [], "Counters": [], "Samples": [] }))
    }
}

async fn serve(State(host): State<Arc<HostApi>>, request: Request) -> Result<Response, Reply> {
    let (head, mut body) = request.into_parts();
    let call = Call::parse(&head, &host.api.settings)?;
    let scope = host.scope_of(call.token.as_deref()).await?;
    let mut call = call.admit(&head, scope)?;
    let _memory = super::read_body_in_time(&host.api, &mut body, &mut call).await?;

    let own = OWN.iter().find(|(method, path, _)| *method == call.method && *path == call.path);
    let mut reply = if let Some(&(_, _, endpoint)) = own {
        host.serve_own(endpoint, &call).await?
    } else if LOCAL.iter().any(|prefix| call.path.starts_with(prefix)) {
        Box::pin(host.serve_local(call)).await?
    } else {
        // A session needs its node and its checks in the catalog.
        if call.path == forward::CREATE_SESSION {
            host.wait_for_sync().await;
        }
        return forward::forward(&host.uplink, &head, &call).await;
    };

    if head.method == Method::PUT {
        host.wait_for_sync().await;
        if host.agent.standing.borrow().sync != SyncStatus::Current {
            reply = reply.with(REASON, "Stored on this host, but not yet in the catalog: see /readyz");
        }
    }
    Ok(reply.into_response())
}

async fn readiness(State(host): State<Arc<HostApi>>) -> Reply {
    host.wait_for_sync().await;

    let standing = host.agent.standing.borrow();
    match standing.problem() {
        Some(problem) => Reply::text(503, problem + "\n"),
        None if standing.sync == SyncStatus::Pending => {
            Reply::text(503, "the catalog lacks this host's changes\n")
        }
        None => Reply::text(200, "ready\n"),
    }
}
