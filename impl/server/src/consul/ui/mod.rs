//! The page `/ui`. Its files are static, and it polls `/ui/state`, which needs the API's token and shows this server's own copy of the state.

mod locks;

use super::api::Api;
use super::call::Call;
use super::render;
use super::reply::{Answer, Reply};
use super::settings::SERVER_SERVICE;
use axum::http::{header, request::Parts};
use axum::{Router, extract, routing::get};
use quorate_core::catalog::{Catalog, Entry, Instance, Query, Status};
use quorate_core::node::State;
use quorate_machine::Replicated;
use serde_json::{Value, json};
use std::sync::Arc;

/// The most rows of a list, and the most bytes of a value, that are shown.
const MAX_ROWS: usize = 200;
const MAX_VALUE_BYTES: usize = 200;

const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; frame-ancestors 'none'";

/// Serves the page's static files, which need no token.
pub(super) fn routes() -> Router {
    let page = ("text/html; charset=utf-8", include_str!("page.html"));
    let files = [
        ("/ui", page),
        ("/ui/", page),
        ("/ui/page.css", ("text/css", include_str!("page.css"))),
        ("/ui/page.js", ("text/javascript; charset=utf-8", include_str!("page.js"))),
    ];

    let mut router = Router::new();
    for (path, (content_type, text)) in files {
        let headers = [(header::CONTENT_TYPE, content_type), (header::CONTENT_SECURITY_POLICY, POLICY)];
        router = router.route(path, get((headers, text)));
    }
    router
}

/// `GET /ui/state`: the page's tables, narrowed by the parameter `search`. They are built on
/// another thread, since that walks the whole state.
pub(super) async fn state(extract::State(api): extract::State<Arc<Api>>, head: Parts) -> Answer {
    let call = Call::authorize(&head, &api.settings)?;
    let state = api.engine.state().await.ok_or_else(|| Reply::text(503, "The server is stopping"))?;
    let members = members(&api, state.catalog());
    let not_ready_reason = api.engine.not_ready_reason();

    api.in_background(move || {
        let search = Search(call.get("search").unwrap_or_default().to_lowercase());
        let keys = state.catalog().entries("").filter(|entry| search.finds([&entry.key]));
        let mut locks = locks::all(&state);
        locks.retain(|lock| search.finds([lock.name]));

        call.json(json!({
            "node": call.settings.node,
            "datacenter": call.settings.datacenter,
            "obstacle": not_ready_reason,
            "members": members,
            "services": services(state.catalog(), &search),
            "keys": page(keys, |entry| key(entry)),
            "sessions": sessions(&state, &search),
            "locks": page(locks.iter(), |lock| json!(lock)),
        }))
    })
    .await
}

/// The text of the search box, in lower case.
struct Search(String);

impl Search {
    fn finds(&self, texts: impl IntoIterator<Item: AsRef<str>>) -> bool {
        self.0.is_empty() || texts.into_iter().any(|text| text.as_ref().to_lowercase().contains(&self.0))
    }
}

/// The first rows of a list, and its length.
fn page<T>(mut items: impl Iterator<Item = T>, row: impl Fn(T) -> Value) -> Value {
    let rows: Vec<Value> = items.by_ref().take(MAX_ROWS).map(row).collect();
    json!({ "total": rows.len() + items.count(), "rows": rows })
}

/// The table of servers. A server's node in the catalog is found by the `server_id` in its
/// metadata.
fn members(api: &Api, catalog: &Catalog) -> Value {
    let status = api.engine.status();
    let peers = api.engine.peers();
    let servers = catalog.query(&Query::Service(SERVER_SERVICE.into())).instances;

    page(api.servers().into_iter(), |member| {
        let id = member.id.to_string();
        let id_meta = ("server_id".into(), id.as_str().into());
        let instance = servers.iter().find(|instance| instance.service.meta.contains(&id_meta));
        let peer = peers.iter().find(|peer| peer.id == member.id);
        let role = if status.leader == Some(member.id) {
            "leader"
        } else if member.is_voter {
            "follower"
        } else {
            "observer"
        };

        json!({
            "id": id,
            "address": member.peer_addr,
            "node": instance.map(|instance| &instance.node.name),
            "role": role,
            "own": member.id == status.id,
            "problem": peer.and_then(|peer| peer.problem.as_ref()),
        })
    })
}

/// The table of services that have an instance that matches the search. Names ignore letter case.
fn services(catalog: &Catalog, search: &Search) -> Value {
    let all = catalog.query(&Query::Services).instances;
    let mut names: Vec<String> =
        all.iter().map(|instance| instance.service.name.to_ascii_lowercase()).collect();
    names.sort_unstable();
    names.dedup();

    let services = names.iter().map(|name| matching_instances(catalog, name, search));
    page(services.filter(|instances| !instances.is_empty()), |instances| service_row(&instances))
}

/// The instances of a service that the search finds, the least healthy first.
fn matching_instances(catalog: &Catalog, name: &str, search: &Search) -> Vec<Instance> {
    let mut instances = catalog.query(&Query::Health(name.into())).instances;
    instances.retain(|instance| {
        let service = &instance.service;
        search.finds(&service.tags)
            || search.finds([&service.name, &service.id, &instance.node.name, instance.address()])
    });
    instances.sort_by_key(|instance| std::cmp::Reverse(instance.status()));
    instances
}

/// A service with its instances, of which there must be at least one, and their counts by status.
fn service_row(instances: &[Instance]) -> Value {
    let count = |status| instances.iter().filter(|instance| instance.status() == status).count();
    json!({
        "name": instances[0].service.name,
        "instances": page(instances.iter(), instance_row),
        "passing": count(Status::Passing),
        "warning": count(Status::Warning),
        "critical": count(Status::Critical),
    })
}

/// An instance, with the truncated output of each check that does not pass.
fn instance_row(instance: &Instance) -> Value {
    let failing = instance.checks.iter().filter(|check| check.status != Status::Passing);
    let problems = failing.map(|check| {
        let text = [&check.output, &check.notes].into_iter().find(|text| !text.is_empty());
        format!("{}: {:.MAX_VALUE_BYTES$}", check.name, text.map_or("no result yet", |text| text))
    });

    json!({
        "id": instance.service.id,
        "node": instance.node.name,
        "address": instance.address(),
        "port": instance.service.port,
        "tags": instance.service.tags,
        "status": render::status(instance.status()),
        "weight": instance.weight(),
        "problems": problems.collect::<Vec<_>>(),
    })
}

fn key(entry: &Entry) -> Value {
    let (start, rest) = entry.value.split_at(entry.value.len().min(MAX_VALUE_BYTES));
    let value = String::from_utf8_lossy(start) + if rest.is_empty() { "" } else { "…" };
    json!({ "key": entry.key, "value": value, "bytes": entry.value.len(), "index": entry.indexes.modified })
}

/// The sessions of both APIs. The cells of a row are the id, the API, the name, the node and the timeout.
fn sessions(state: &State, search: &Search) -> Value {
    let consul_sessions = state.catalog().query(&Query::Sessions).sessions;
    let consul = consul_sessions.iter().map(|session| {
        [&session.id, "Consul", &session.name, &session.node, &session.ttl].map(str::to_owned)
    });
    let zookeeper = state.tree().sessions().map(|(id, session)| {
        let timeout = super::duration::format(session.timeout_ms.into());
        [&format!("{:#x}", id.0), "ZooKeeper", "", "", &timeout].map(str::to_owned)
    });

    page(consul.chain(zookeeper).filter(|cells| search.finds(cells)), |cells| json!(cells))
}
