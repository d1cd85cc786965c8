//! Consul's API on an application host. The endpoints for its own instances and checks are those of a server, on the host's agent. Every
//! other request goes to a server.
//!
//! | file | what it holds |
//! |---|---|
//! | `forward.rs` | the requests that go to a server |
//! | `directory.rs`, `hcl.rs` | reading configuration directories |
//! | `files.rs`, `dialect.rs` | the definitions in them |
//! | `gateway.rs` | the servers' routes for agents |
//! | `scopes.rs` | the scopes of the callers' tokens |

mod dialect;
mod directory;
mod files;
mod forward;
pub(super) mod gateway;
mod hcl;
mod scopes;

pub(crate) use directory::{Directory, Item};
pub(crate) use files::check_definitions;
pub(crate) use scopes::MAX_AGE as SCOPE_MAX_AGE;

use super::api::Api;
use super::call::Call;
use super::input::{self, Input};
use super::reply::{Answer, REASON, Reply};
use super::settings::VERSION;
use super::{Settings, endpoints, refusal, render};
use crate::access::{Access, Denial, Level, Resource, Scope};
use crate::consul::uplink::{Forward, ServiceTokens, TOKEN, Uplink};
use crate::engine::Handle;
use anyhow::{Result, ensure};
use axum::Router;
use axum::extract::{Request, State};
use axum::http::Method;
use axum::response::{IntoResponse, Response};
use axum::routing::{any, get};
use quorate_core::catalog::{Member, Name, Operation, Record, Refusal};
use quorate_core::node::SyncStatus;
use quorate_core::node::timed::RequestKind;
use scopes::Scopes;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Mutex, Notify, mpsc, oneshot, watch};

/// The beginnings of the paths that concern only this host.
const LOCAL: [&str; 4] =
    ["/v1/agent/service", "/v1/agent/check", "/v1/agent/maintenance", "/v1/agent/health/"];

const REGISTER_SERVICE: &str = "/v1/agent/service/register";
const REGISTER_CHECK: &str = "/v1/agent/check/register";

/// The endpoints about the agent itself. A GET needs `agent:read`, and any other method `agent:write`.
static OWN: [(Method, &str, Own); 4] = [
    (Method::GET, "/v1/agent/self", Own::Describe),
    (Method::GET, "/v1/agent/metrics", Own::Metrics),
    (Method::PUT, "/v1/agent/reload", Own::Reload),
    (Method::PUT, "/v1/agent/leave", Own::Leave),
];

#[derive(Clone, Copy)]
enum Own {
    Describe,
    Metrics,
    Reload,
    Leave,
}

/// How long a client waits for its registration to reach the catalog. It is durable on this host in any case.
const SYNC_TIMEOUT: Duration = Duration::from_secs(5);

/// A request to the task that runs the agent.
pub(crate) enum Control {
    /// The registrations and the tokens of all definition files, and where the outcome goes.
    Declare(Vec<Operation>, ServiceTokens, oneshot::Sender<Result<(), Refusal>>),
    /// Precedes a registration of this service.
    Token {
        service: Name,
        token: Name,
    },
    Leave,
    /// The process is about to end. The reply comes once the data directory is in its plainest form, or takes no writes.
    Close(oneshot::Sender<()>),
}

/// The part of the configuration that a reload replaces.
pub(crate) struct Reloadable {
    pub(crate) directory: Directory,
    pub(crate) token: Option<Name>,
    /// The token of callers that send none.
    pub(crate) default_token: Option<Name>,
    /// See [`Access::agent_dns_scope`].
    pub(crate) dns_token: Option<Name>,
    /// Whether Consul's `down_policy` is `deny`.
    pub(crate) denies_in_outage: bool,
}

/// Reads it from the disk.
type Loader = Arc<dyn Fn() -> Result<Reloadable> + Send + Sync>;

/// An agent's standing with the servers.
#[derive(Clone, PartialEq)]
pub(crate) struct Standing {
    pub(crate) sync: SyncStatus,
    /// Why the last call has failed.
    pub(crate) failure: String,
    /// Why the data directory takes no writes.
    pub(crate) disk_failure: Option<String>,
    pub(crate) token: TokenStanding,
    /// Whether a service is published with a token of its own.
    pub(crate) has_service_tokens: bool,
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
            SyncStatus::Refused(refusal @ Refusal::Reserved(_)) => Some(format!(
                "{}. After a renaming, this ends with the old node's timeout. Otherwise a live node has this agent's name, or a copy of its data directory",
                refusal::text(refusal)
            )),
            SyncStatus::Refused(refusal) => Some(refusal::text(refusal)),
            _ => Some(format!("this agent's token lacks service:write for {}", self.token.blocked.as_ref()?)),
        }
    }
}

/// The ways to the task that runs the host's agent.
pub(crate) struct AgentChannels {
    pub(crate) requests: Handle,
    pub(crate) control: mpsc::Sender<Control>,
    pub(crate) standing: watch::Receiver<Standing>,
}

pub(crate) struct HostApi {
    api: Api,
    agent: AgentChannels,
    uplink: Arc<Uplink>,
    /// Locked during a reload.
    load: Mutex<Loader>,
    /// The records with which the agent has started.
    stored: Vec<Record>,
    default_token: watch::Sender<Option<Name>>,
    denies_in_outage: watch::Sender<bool>,
    /// Signalled once a client has made the agent leave.
    pub(crate) stop: Notify,
    scopes: Scopes,
}

impl HostApi {
    pub(crate) fn new(
        settings: Settings,
        member: Member,
        agent: AgentChannels,
        uplink: Arc<Uplink>,
        load: Loader,
        stored: Vec<Record>,
    ) -> HostApi {
        let api = Api::new(settings, member, agent.requests.clone());
        HostApi {
            api,
            agent,
            uplink,
            load: load.into(),
            stored,
            default_token: watch::Sender::new(None),
            denies_in_outage: watch::Sender::new(false),
            stop: Notify::new(),
            scopes: Scopes::default(),
        }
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

    pub(crate) async fn reload(&self) -> Result<()> {
        let guard = self.load.lock().await;
        let load = Arc::clone(&guard);
        self.apply(tokio::task::spawn_blocking(move || load()).await??).await?;
        tracing::info!("reloaded the definition files and the tokens; other settings need a restart");
        Ok(())
    }

    /// Applies all definitions and tokens, or none.
    pub(crate) async fn apply(&self, new: Reloadable) -> Result<()> {
        ensure!(
            new.token.is_some() == self.uplink.token().is_some(),
            "adding or removing the agent's token needs a restart"
        );

        let files::Definitions { operations, tokens, references } =
            files::read(new.directory, &self.stored, &self.api).await?;
        let (sender, outcome) = oneshot::channel();
        self.agent.control.send(Control::Declare(operations, tokens, sender)).await?;
        outcome.await?.map_err(|refusal| files::explain(&refusal, &references))?;

        self.uplink.set_tokens(new.token, new.dns_token);
        self.denies_in_outage.send_replace(new.denies_in_outage);
        self.default_token.send_replace(new.default_token);
        Ok(())
    }

    /// Removes this host from the catalog. The agent must stop afterwards.
    pub(crate) async fn leave(&self) -> Result<()> {
        self.agent.control.send(Control::Leave).await?;

        let mut standing = self.agent.standing.clone();
        let left = standing.wait_for(|standing| standing.sync == SyncStatus::Left);
        ensure!(
            matches!(tokio::time::timeout(SYNC_TIMEOUT, left).await, Ok(Ok(_))),
            "no server has confirmed the leave. The agent stops; once its host has failed, run `consul force-leave`"
        );
        Ok(())
    }

    /// Waits until the catalog has this host's registrations, unless it cannot get them now.
    async fn wait_for_sync(&self) {
        let mut standing = self.agent.standing.clone();
        let synced = standing.wait_for(|standing| standing.sync != SyncStatus::Pending);
        let _ = tokio::time::timeout(SYNC_TIMEOUT, synced).await;
    }

    async fn scope_of(&self, token: Option<&str>, is_inherited: bool) -> Result<Arc<Scope>, Denial> {
        let access =
            self.uplink.token().map_or(Access::Open, |own| Access::Token(blake3::hash(own.as_bytes())));
        let fallback = access.scope_of(token);
        let TokenStanding { is_unscoped, was_unscoped, .. } = self.agent.standing.borrow().token;
        if is_unscoped {
            return fallback;
        }

        let extends_cache = !*self.denies_in_outage.borrow();
        let may_presume = match token {
            // An agent without a token of its own cannot tell a wrong one.
            Some(_) => !is_inherited && self.uplink.token().is_some(),
            // The servers would apply a caller's changes with the tokens of the services.
            None => fallback.is_err() || !self.agent.standing.borrow().has_service_tokens,
        };
        let needs_server = !(was_unscoped || (may_presume && extends_cache));
        let unverified = if needs_server { Err(Denial::Unverified) } else { fallback.clone() };
        self.scopes.resolve(&self.uplink, token, fallback, unverified, extends_cache).await
    }

    async fn has_same_scope(&self, call: &Call) -> bool {
        let scope = self.scope_of(call.token.as_deref(), call.inherits_token).await;
        scope.is_ok_and(|scope| scope.digest() == call.scope.digest())
    }

    /// Refuses a registration while the servers refuse the agent's token. If that cannot write the service, the caller's is kept for it.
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

        let service = Input::body(&input::parse(&call.body)?).text("Name")?;
        let may_write = |scope: &Scope| scope.require(Resource::Service, &service, Level::Write).is_ok();
        let own = self.scope_of(self.uplink.token().as_deref(), false).await;
        // Without a server, the agent presumes that its own token has all rights.
        let is_covered = standing.token.was_accepted && own.is_ok_and(|own| may_write(&own));

        if !is_covered && call.token != self.uplink.token() && may_write(&call.scope) {
            let token = call.token.clone().unwrap_or_default();
            super::ensure(
                service.len() + token.len() <= 512,
                400,
                "The name and the token exceed 512 bytes",
            )?;
            let _ = self.agent.control.send(Control::Token { service, token }).await;
        }
        Ok(())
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

        call.scope = self.scope_of(call.token.as_deref(), call.inherits_token).await?;
        endpoints::dispatch(&self.api, call).await
    }

    async fn serve_own(&self, endpoint: Own, call: &Call) -> Answer {
        call.require_agent(if call.method == Method::GET { Level::Read } else { Level::Write })?;
        match endpoint {
            Own::Describe => self.describe(call).await,
            Own::Metrics => self.metrics(call),
            Own::Leave => {
                // The agent stops even if the client does not wait.
                let _stop = NotifyOnDrop(&self.stop);
                self.leave().await.map_err(|error| Reply::text(500, format!("{error:#}")))?;
                Ok(Reply::done())
            }
            Own::Reload => {
                self.reload().await.map_err(|error| Reply::text(500, format!("{error:#}")))?;
                Ok(Reply::done())
            }
        }
    }

    /// `None` unless a server answers within a second.
    async fn leader_addr(&self) -> Option<String> {
        let token = self.uplink.token().unwrap_or_default();
        let request = |_| {
            Ok(Request::get("/v1/status/leader").header(TOKEN, token.as_str()).body(bytes::Bytes::new())?)
        };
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

struct NotifyOnDrop<'n>(&'n Notify);

impl Drop for NotifyOnDrop<'_> {
    fn drop(&mut self) {
        self.0.notify_one();
    }
}

async fn serve(State(host): State<Arc<HostApi>>, request: Request) -> Result<Response, Reply> {
    let (head, mut body) = request.into_parts();
    let call = Call::parse(&head, &host.api.settings)?;
    let token = call.token.clone().or_else(|| host.default_token.borrow().clone());
    let is_inherited = call.token.is_none();
    let own = OWN.iter().find(|(method, path, _)| *method == call.method && *path == call.path);
    let is_local = LOCAL.iter().any(|prefix| call.path.starts_with(prefix));

    let scope = match host.scope_of(token.as_deref(), is_inherited).await {
        // Clients retry after this status, but take 403 for a lasting refusal.
        Err(Denial::Unverified) if own.is_none() && !is_local => {
            return Err(Reply::text(500, "No server answers"));
        }
        scope => call.or_public(scope)?,
    };
    // A browser is judged by the token that it has sent itself.
    let mut call = call.admit(&head, scope)?;
    call.token = token;
    call.inherits_token = is_inherited;
    let _memory = super::read_body_in_time(&host.api, &mut body, &mut call).await?;

    let mut reply = if let Some(&(_, _, endpoint)) = own {
        host.serve_own(endpoint, &call).await?
    } else if is_local {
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
        let standing = host.agent.standing.borrow();
        if standing.disk_failure.is_some() {
            reply = reply.with(REASON, "In effect, but not yet stored on this host: see /readyz");
        } else if !matches!(standing.sync, SyncStatus::Current | SyncStatus::Left) {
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
        None if let Some(cause) = &standing.disk_failure => Reply::text(
            200,
            format!("ready, but new registrations fail: cannot write to the data directory: {cause}\n"),
        ),
        None => Reply::text(200, "ready\n"),
    }
}
