//! The table of endpoints.

mod agent;
mod catalog;
mod health;
mod kv;
mod reads;
mod redirect;
mod registration;
mod session;
mod status;
mod txn;

pub(super) use status::member;

use super::api::Api;
use super::call::Call;
use super::reply::{Answer, Reply};
use axum::http::{Method, header};
use quorate_core::catalog::{Query, Status};
use std::pin::Pin;

type Handler = for<'a> fn(&'a Api, &'a Call) -> Pin<Box<dyn Future<Output = Answer> + Send + 'a>>;

struct Endpoint {
    method: Method,
    path: &'static str,
    handler: Handler,
}

impl Endpoint {
    /// Whether the endpoint serves this path below `/v1/`.
    fn matches(&self, path: &str) -> bool {
        let takes_name = self.path.ends_with('/');
        path == self.path.trim_end_matches('/') || (takes_name && path.starts_with(self.path))
    }
}

/// Turns each `METHOD "path" => answer` into an [`Endpoint`].
macro_rules! endpoints {
    (|$api:ident, $call:ident| $($method:ident $path:literal => $answer:expr,)*) => {
        &[$(Endpoint {
            method: Method::$method,
            path: $path,
            handler: |#[allow(unused_variables)] $api, $call| Box::pin(async move { $answer }),
        }),*]
    };
}

/// The paths below `/v1/`. One that ends in a slash takes a name. The first path that fits is used.
static ENDPOINTS: &[Endpoint] = endpoints! { |api, call|
    GET "kv/" => kv::get(api, call).await,
    PUT "kv/" => kv::put(api, call).await,
    DELETE "kv/" => kv::delete(api, call).await,
    PUT "txn" => txn::execute(api, call).await,

    GET "health/service/" => api.read(call, Query::Health(call.required_name("service name")?), health::service).await,
    GET "health/checks/" => api.read(call, Query::Health(call.required_name("service name")?), health::checks).await,
    GET "health/node/" => api.read(call, Query::NodeChecks(call.required_name("node name")?), health::node).await,
    GET "health/state/" => api.read(call, call.required_name("check state").and(Ok(Query::Checks))?, health::state).await,

    GET "catalog/datacenters" => call.json([&call.settings.datacenter]),
    GET "catalog/nodes" => api.read(call, Query::Nodes, catalog::nodes).await,
    GET "catalog/services" => api.read(call, Query::Services, catalog::services).await,
    GET "catalog/service/" => api.read(call, Query::Service(call.required_name("service name")?), catalog::service).await,
    GET "catalog/node/" => catalog::read_node(api, call, catalog::node).await,
    GET "catalog/node-services/" => catalog::read_node(api, call, catalog::node_services).await,
    PUT "catalog/register" => catalog::register(api, call).await,
    PUT "catalog/deregister" => catalog::deregister(api, call).await,

    GET "session/list" => api.read(call, Query::Sessions, session::list).await,
    GET "session/info/" => api.read(call, Query::Session(session::id(call)?), session::list).await,
    GET "session/node/" => api.read(call, call.required_name("node name").and(Ok(Query::Sessions))?, session::of_node).await,
    PUT "session/create" => session::create(api, call).await,
    PUT "session/renew/" => session::renew(api, call).await,
    PUT "session/destroy/" => session::destroy(api, call).await,

    PUT "agent/service/register" => registration::service(api, call).await,
    PUT "agent/service/deregister/" => agent::deregister_service(api, call).await,
    PUT "agent/service/maintenance/" => agent::maintenance(api, call, &call.required_name("service ID")?).await,
    PUT "agent/maintenance" => agent::maintenance(api, call, "").await,
    PUT "agent/check/register" => registration::check(api, call).await,
    PUT "agent/check/deregister/" => agent::deregister_check(api, call).await,
    PUT "agent/check/pass/" => agent::report(api, call, Status::Passing, call.get("note")).await,
    PUT "agent/check/warn/" => agent::report(api, call, Status::Warning, call.get("note")).await,
    PUT "agent/check/fail/" => agent::report(api, call, Status::Critical, call.get("note")).await,
    PUT "agent/check/update/" => agent::update(api, call).await,
    GET "agent/services" => api.read_agent(call, Query::Node(call.node()), agent::services).await,
    GET "agent/checks" => api.read_agent(call, Query::NodeChecks(call.node()), agent::checks).await,
    GET "agent/service/" => api.read_agent(call, Query::Instance(call.node(), call.name.clone()), agent::service).await,
    GET "agent/health/service/id/" => api.read_agent(call, Query::Instance(call.node(), call.required_name("serviceID")?), health::local_service_by_id).await,
    GET "agent/health/service/name/" => api.read_agent(call, Query::Health(call.required_name("service Name")?), health::local_service_by_name).await,

    GET "agent/self" => status::agent_self(api, call),
    GET "agent/members" => status::members(api, call).await,
    PUT "agent/force-leave/" => status::force_leave(api, call).await,
    GET "agent/metrics" => status::metrics(api, call),
    GET "status/leader" => status::leader(api, call),
    GET "status/peers" => status::peers(api, call),
};

/// The method and the path of each endpoint.
pub(super) fn paths() -> Vec<String> {
    ENDPOINTS.iter().map(|endpoint| format!("{} /v1/{}", endpoint.method, endpoint.path)).collect()
}

/// Finds the endpoint by path and method, puts the rest of the path into `call.name`, and runs its
/// handler.
pub(super) async fn dispatch(api: &Api, mut call: Call) -> Answer {
    let rest = call.path.strip_prefix("/v1/").unwrap_or_default();
    let Some(&Endpoint { path, .. }) = ENDPOINTS.iter().find(|endpoint| endpoint.matches(rest)) else {
        return redirect::to_canonical(&call)
            .ok_or_else(|| Reply::text(404, format!("Unknown or unsupported endpoint {}", call.path)));
    };
    call.name = rest.get(path.len()..).unwrap_or_default().into();

    let endpoint = ENDPOINTS.iter().find(|endpoint| endpoint.path == path && endpoint.method == call.method);
    let Some(Endpoint { handler, .. }) = endpoint else { return Ok(list_methods(path, &call.method)) };

    // The agent's endpoints and the list of datacenters are local, so they ignore `dc`.
    if !path.starts_with("agent/") && path != "catalog/datacenters" {
        call.check_datacenter(call.value("dc").or(call.value("datacenter")).unwrap_or_default())?;
    }
    handler(api, &call).await
}

/// The reply to OPTIONS, or to a method that the path does not have.
fn list_methods(path: &str, method: &Method) -> Reply {
    let mut allowed = vec!["OPTIONS"];
    for endpoint in ENDPOINTS {
        if endpoint.path == path {
            allowed.push(endpoint.method.as_str());
        }
    }

    let reply = if method == Method::OPTIONS {
        Reply::done()
    } else {
        Reply::text(405, format!("method {method} not allowed"))
    };
    reply.with(header::ALLOW, allowed.join(","))
}
