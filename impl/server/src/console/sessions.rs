//! The sessions of both APIs.

use super::view::View;
use super::visibility::Visibility;
use crate::access::Resource;
use crate::consul::duration;
use quorate_core::catalog::Query;
use serde_json::{Value, json};

pub(super) fn count(view: &View) -> Value {
    let consul = view.query(&Query::Sessions).sessions.len();
    let zookeeper = view.tree().map_or(0, |tree| tree.session_count());
    json!({ "total": consul + zookeeper, "visibility": visibility(view) })
}

fn visibility(view: &View) -> Visibility {
    view.visibility(Resource::Session, "").joined(Visibility::full_if(view.tree().is_some()))
}

/// The cells of a row are the id, the API, the name, the node or the client's address, and the timeout.
pub(super) fn list(view: &View) -> Value {
    let consul_sessions = view.query(&Query::Sessions).sessions;
    let consul = consul_sessions.iter().map(|session| {
        [&session.id, "Consul", &session.name, &session.node, &session.ttl].map(str::to_owned)
    });

    let zookeeper_sessions = view.tree().into_iter().flat_map(|tree| tree.sessions());
    let zookeeper = zookeeper_sessions.map(|(id, session)| {
        let timeout = duration::format(session.timeout_ms.into());
        let address = view.client_address(id).unwrap_or_default();
        [&format!("{:#x}", id.0), "ZooKeeper", "", &address, &timeout].map(str::to_owned)
    });

    let found = consul.chain(zookeeper).filter(|cells| view.finds(cells));
    let mut list = view.page(found, |cells| json!(cells));
    list["visibility"] = json!(visibility(view));
    list
}
