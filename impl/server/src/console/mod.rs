//! The page `/ui`. Its files are static, and it polls `/ui/state`, which shows this server's own copy of the state, as
//! far as the request's token may read it.
//!
//! | file | what it holds |
//! |---|---|
//! | `files.rs`, `page/` | the static files |
//! | `view.rs`, `scan.rs` | one request; paging by offset, and by key with bounded work |
//! | `visibility.rs` | whether an empty answer means "none" or "hidden" |
//! | `members.rs`, `hosts.rs`, `services.rs`, `sessions.rs`, `keys.rs`, `znodes.rs` | the rows of each topic |
//! | `locks.rs`, `recipes.rs`, `timeline.rs` | locks; recognising those of ZooKeeper's clients; dating those of Consul's |

mod files;
mod hosts;
mod keys;
mod locks;
mod members;
mod recipes;
mod scan;
mod services;
mod sessions;
mod timeline;
mod view;
mod visibility;
mod znodes;

pub(crate) use files::static_routes;

use crate::consul::{Answer, Api, Call, Reply};
use crate::zookeeper::Table;
use axum::{Router, http::request::Parts, routing::get};
use members::Members;
use serde_json::{Value, json};
use std::sync::Arc;
use view::{Shared, View};

/// The page's files, and `GET /ui/state`.
pub(crate) fn routes(api: Arc<Api>, connections: Table) -> Router {
    let shared = Arc::new(Shared::new(connections));
    tokio::spawn(shared.timeline.clone().follow(api.engine.clone()));
    static_routes().route("/ui/state", get(move |head| serve(api, shared, head)))
}

/// Builds the data on another thread, so that it does not delay the engine.
async fn serve(api: Arc<Api>, shared: Arc<Shared>, head: Parts) -> Answer {
    let call = Call::authorize(&head, &api.settings)?;
    let state = api.engine.state().await.ok_or_else(|| Reply::text(503, "The server is stopping"))?;
    let members = Members::observe(&api);

    api.in_background(move || {
        let view = View::new(&call, &state, &shared)?;
        let mut data = select(&view, &members)?;
        data["node"] = json!(call.settings.node);
        data["datacenter"] = json!(call.settings.datacenter);
        data["operator"] = json!(view.is_operator());
        data["obstacle"] = json!(members.not_ready_reason(&view));
        call.json(data)
    })
    .await
}

/// The data that the parameter `view` names. Without it, the first rows of each table.
fn select(view: &View, members: &Members) -> Result<Value, Reply> {
    Ok(match view.call.value("view") {
        None => json!({
            "members": members.list(view),
            "hosts": hosts::list(view),
            "services": services::list(view),
            "keys": keys::flat_list(view),
            "sessions": sessions::list(view),
            "locks": locks::list(view),
        }),
        Some("overview") => json!({
            "members": members.list(view),
            "quota_problem": members.reached_quota(),
            "hosts": hosts::list(view),
            "services": services::list(view),
            "locks": locks::list(view),
            "counts": {
                "keys": keys::count(view),
                "znodes": znodes::count(view),
                "sessions": sessions::count(view),
            },
        }),
        Some("members") => json!({ "members": members.list(view) }),
        Some("hosts") => json!({ "hosts": hosts::list(view) }),
        Some("host") => json!({ "host": hosts::one(view), "visibility": hosts::visibility(view) }),
        Some("services") => json!({ "services": services::list(view) }),
        Some("service") => {
            json!({ "service": services::one(view), "visibility": services::visibility(view) })
        }
        Some("locks") => json!({ "locks": locks::list(view) }),
        Some("sessions") => json!({ "sessions": sessions::list(view) }),
        Some("keys") => json!({
            "item": keys::one(view),
            "lock": locks::of_key(view, view.path),
            "children": keys::browse(view),
            "visibility": keys::visibility(view),
        }),
        Some("znodes") => json!({
            "item": znodes::one(view),
            "lock": locks::of_znode(view, view.path),
            "children": znodes::browse(view),
            "visibility": znodes::visibility(view),
            "refusal": view.znode_refusal,
        }),
        Some(other) => {
            let views = "overview, members, hosts, host, services, service, locks, sessions, keys or znodes";
            return Err(Reply::text(400, format!("Expected the view {views}, got {other:?}")));
        }
    })
}
