//! The locks of both APIs: keys that a session holds, and nodes whose ephemeral children follow a lock recipe.

use super::recipes::Position;
use super::scan::MAX_EXAMINED;
use super::view::{PREVIEW_BYTES, View, excerpt, is_discoverable, is_readable, page};
use quorate_core::catalog::{Entry, Query};
use quorate_core::lock::{SessionId, Tree};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::time::SystemTime;

/// A node with more children is not examined for its holder.
const MAX_QUEUE: u32 = 5_000;
/// The contenders that a row of the list describes.
const LISTED_CONTENDERS: usize = 3;

#[derive(Serialize, Default)]
struct Contender {
    session: String,
    name: String,
    /// For ZooKeeper, the address of the client. For Consul, the node of the session. Empty if it is not known.
    host: String,
    holds: bool,
    shared: bool,
    /// For ZooKeeper, the age of the node. For Consul, a lower bound on the time since the key was written.
    age_ms: Option<u64>,
    /// The fencing token. It is text, because JavaScript's numbers have 53 bits.
    token: Option<String>,
}

/// The locks whose name, holder or waiters match the search. `partial` says that there may be more.
pub(super) fn list(view: &View) -> Value {
    let mut held = view.unfiltered_catalog().held_entries();
    let mut keys = BTreeSet::new();
    for entry in held.by_ref().take(MAX_EXAMINED) {
        let is_match = view.finds([&entry.key, &entry.session]) || view.finds(name_and_node(view, entry));
        if is_match && view.call.scope.reads_key(&entry.key) {
            keys.insert(entry.key.as_str());
        }
    }

    let paths = view.tree().map(|tree| find_queues(view, tree)).unwrap_or_default();
    let consul = keys.into_iter().map(|key| (key, None));
    let zookeeper = paths.iter().map(|path| (path.as_str(), view.tree()));
    let mut list = view.page(consul.chain(zookeeper), |(name, tree)| match tree {
        Some(tree) => json!(queue_row(view, tree, name, 0, LISTED_CONTENDERS)),
        None => json!(of_key(view, name)),
    });

    let has_more_nodes = view.tree().is_some_and(|tree| tree.ephemeral_count() > MAX_EXAMINED);
    list["partial"] = json!(has_more_nodes || held.next().is_some());
    list
}

/// The lock on a key, if a session holds it. Consul's contenders do not queue.
pub(super) fn of_key(view: &View, key: &str) -> Option<Value> {
    let entry =
        view.query(&Query::Entry(key.into())).entries.pop().filter(|entry| !entry.session.is_empty())?;
    let index = entry.indexes.modified;
    let [name, host] = name_and_node(view, &entry);
    let holder = Contender {
        session: entry.session.to_string(),
        name,
        host,
        holds: true,
        shared: false,
        age_ms: Some(view.shared.timeline.age_of(index).as_millis() as u64),
        token: Some(index.to_string()),
    };

    Some(json!({
        "name": key,
        "api": "Consul",
        "holders": [format!("{} {}", holder.session, holder.name)],
        "waiters": null,
        "queue": { "total": 1, "rows": [holder] },
    }))
}

/// Those of the session that holds a key; empty if the token may not read the session.
fn name_and_node(view: &View, entry: &Entry) -> [String; 2] {
    let session = view.query(&Query::Session(entry.session.clone())).sessions.pop();
    session
        .map(|session| [excerpt(session.name.as_bytes(), PREVIEW_BYTES), session.node.to_string()])
        .unwrap_or_default()
}

/// The lock at a node, if it is one, with the requested page of its queue.
pub(super) fn of_znode(view: &View, path: &str) -> Option<Value> {
    let tree = view.tree().filter(|tree| is_readable(tree, path))?;
    queue_row(view, tree, path, view.offset, view.limit).filter(|lock| lock["queue"]["total"] != 0)
}

/// The parents of the contenders that match the search, and that anybody can find.
fn find_queues(view: &View, tree: &Tree) -> BTreeSet<String> {
    let owners = tree.sessions().filter(|(_, session)| session.ephemerals > 0);
    let ephemerals = owners.flat_map(|(owner, _)| tree.ephemerals(owner).map(move |path| (owner, path)));

    let mut parents = BTreeSet::new();
    for (owner, path) in ephemerals.take(MAX_EXAMINED) {
        if Position::parse(path.name()).is_none() || parents.contains(path.parent()) {
            continue;
        }

        let Contender { session, name, host, .. } = describe_node(view, path.as_str(), owner);
        if view.finds([path.parent(), &session, &name, &host]) && is_discoverable(tree, path.as_str()) {
            parents.insert(path.parent().to_owned());
        }
    }
    parents
}

/// The lock is held by the readers at the front of the queue, or else by the first writer.
fn queue_row(view: &View, tree: &Tree, lock: &str, offset: usize, limit: usize) -> Option<Value> {
    let mut queue = Vec::new();
    if tree.node(lock)?.children <= MAX_QUEUE {
        for (path, node) in tree.children(lock) {
            if let Some(owner) = node.stat().owner
                && let Some(position) = Position::parse(path.name())
            {
                queue.push((position, owner, path));
            }
        }
    }
    queue.sort_unstable_by_key(|(position, ..)| *position);

    let readers = queue.iter().take_while(|(position, ..)| position.is_shared).count();
    let sessions: Vec<String> = queue.iter().map(|(_, owner, _)| format!("{:#x}", owner.0)).collect();
    let (holders, waiters) = sessions.split_at(readers.max(1).min(queue.len()));

    let contenders = page(queue.iter().enumerate(), offset, limit, |(index, (position, owner, path))| {
        let holds = index < holders.len();
        json!(Contender { holds, shared: position.is_shared, ..describe_node(view, path.as_str(), *owner) })
    });
    Some(
        json!({ "name": lock, "api": "ZooKeeper", "holders": holders, "waiters": waiters, "queue": contenders }),
    )
}

/// A recipe keeps its client's name in the node's data, and takes the zxid of its creation as the fencing token.
fn describe_node(view: &View, path: &str, owner: SessionId) -> Contender {
    let mut contender = Contender { session: format!("{:#x}", owner.0), ..Contender::default() };
    if let Some(tree) = view.browsable_tree()
        && is_readable(tree, path)
        && let Some(node) = tree.node(path)
    {
        let now_ms = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64;
        contender.name = excerpt(&node.data, PREVIEW_BYTES);
        contender.host = view.client_address(owner).unwrap_or_default();
        contender.age_ms = Some(now_ms.saturating_sub(node.created_ms));
        contender.token = Some(node.created.0.to_string());
    }
    contender
}
