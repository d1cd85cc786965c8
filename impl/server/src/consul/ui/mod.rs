//! The page `/ui`. Its files are static, and it polls `/ui/state`, which needs the API's token and shows this server's own copy of the state.

mod locks;

use super::api::Api;
use super::call::Call;
use super::render;
use super::reply::{Answer, Reply};
use super::settings::SERVER_SERVICE;
use axum::http::{header, request::Parts};
use axum::{Router, extract, routing::get};
use quorate_core::balance::catalog::{Catalog, Entry, Instance, Query, Status};
use quorate_core::node::State;
use quorate_machine::Replicated;
use serde_json::{Value, json};
use std::sync::Arc;

/// The most rows of a list, and the most bytes of a value, that are shown.
const MAX_ROWS: usize = 200;
const MAX_VALUE_BYTES: usize = 200;

const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src data:; frame-ancestors 'none'";

pub(super) fn routes() -> Router {
    let page = ("text/html; charset=utf-8", include_str!("page.html"));
    let files = [
        ("/ui", page),
        ("/ui/", page),
        ("/ui/page.css", ("text/css", include_str!("page.css"))),
        ("/ui/page.js", ("text/javascript; charset=utf-8", include_str!("page.js"))),
    ];

    files.into_iter().fold(Router::new(), |routes, (path, (kind, text))| {
        routes.route(
            path,
            get(([(header::CONTENT_TYPE, kind), (header::CONTENT_SECURITY_POLICY, POLICY)], text)),
        )
    })
}

pub(super) async fn state(extract::State(api): extract::State<Arc<Api>>, head: Parts) -> Answer {
    let call = Call::authorize(&head, &api.settings)?;
    let state = api.engine.state().await.ok_or_else(|| Reply::text(503, "The server is stopping"))?;
    let members = members(&api, state.catalog());
    let obstacle = api.engine.not_ready_reason();

    api.in_background(move || {
        let search = Search(call.get("search").unwrap_or_default().to_lowercase());
        let keys = state.catalog().entries("").filter(|entry| search.finds([&entry.key]));
        call.json(json!({
            "node": call.settings.node, "datacenter": call.settings.datacenter, "obstacle": obstacle, "members": members,
            "services": services(state.catalog(), &search),
            "keys": page(keys, |entry| key(entry)),
            "sessions": sessions(&state, &search),
            "locks": page(locks::all(&state).iter().filter(|lock| search.finds([lock.name])), |lock| json!(lock)),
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

fn members(api: &Api, catalog: &Catalog) -> Value {
    let status = api.engine.status();
    let peers = api.engine.peers();
    let servers = catalog.query(&Query::Service(SERVER_SERVICE.into())).instances;
    page(api.servers().into_iter(), |member| {
        let id = member.id.to_string();
        let node =
            servers.iter().find(|it| it.service.meta.contains(&("server_id".into(), id.as_str().into())));
        let role = if member.is_voter { "follower" } else { "observer" };

        json!({
            "id": id, "address": member.peer_addr, "node": node.map(|it| &it.node.name),
            "role": if status.leader == Some(member.id) { "leader" } else { role },
            "own": member.id == status.id,
            "problem": peers.iter().find(|peer| peer.id == member.id).and_then(|peer| peer.problem.as_ref()),
        })
    })
}

fn services(catalog: &Catalog, search: &Search) -> Value {
    let all = catalog.query(&Query::Services).instances;
    let mut names: Vec<String> = all.iter().map(|it| it.service.name.to_ascii_lowercase()).collect();
    names.sort_unstable();
    names.dedup();

    let matching = names.into_iter().map(|name| {
        let mut instances = catalog.query(&Query::Health(name.into())).instances;
        instances.retain(|it| {
            search.finds(it.service.tags.iter().chain([
                &it.service.name,
                &it.service.id,
                &it.node.name,
                it.address(),
            ]))
        });
        instances.sort_by_key(|it| std::cmp::Reverse(it.status()));
        instances
    });

    page(matching.filter(|instances| !instances.is_empty()), |instances| {
        let count = |status| instances.iter().filter(|it| it.status() == status).count();
        json!({
            "name": instances[0].service.name, "instances": page(instances.iter(), instance),
            "passing": count(Status::Passing), "warning": count(Status::Warning), "critical": count(Status::Critical),
        })
    })
}

fn instance(it: &Instance) -> Value {
    let failing = it.checks.iter().filter(|check| check.status != Status::Passing);
    let problems = failing.map(|check| {
        let text = [&check.output, &check.notes].into_iter().find(|text| !text.is_empty());
        format!("{}: {:.MAX_VALUE_BYTES$}", check.name, text.map_or("no result yet", |text| text))
    });
    json!({
        "id": it.service.id, "node": it.node.name, "address": it.address(), "port": it.service.port, "tags": it.service.tags,
        "status": render::status(it.status()), "weight": it.weight(), "problems": problems.collect::<Vec<_>>(),
    })
}

fn key(entry: &Entry) -> Value {
    let (start, rest) = entry.value.split_at(entry.value.len().min(MAX_VALUE_BYTES));
    let value = String::from_utf8_lossy(start) + if rest.is_empty() { "" } else { "…" };
    json!({ "key": entry.key, "value": value, "bytes": entry.value.len(), "index": entry.indexes.modified })
}

fn sessions(state: &State, search: &Search) -> Value {
    let consul = state.catalog().query(&Query::Sessions).sessions;
    let consul = consul.iter().map(|it| [&it.id, "Consul", &it.name, &it.node, &it.ttl].map(str::to_owned));
    let zookeeper = state.tree().sessions().map(|(id, it)| {
        [&format!("{:#x}", id.0), "ZooKeeper", "", "", &super::duration::format(it.timeout_ms.into())]
            .map(str::to_owned)
    });
    page(consul.chain(zookeeper).filter(|cells| search.finds(cells)), |cells| json!(cells))
}
