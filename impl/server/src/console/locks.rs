//! The locks of both APIs: keys that a session holds, and nodes whose ephemeral children follow a lock recipe.

use super::recipes::{Position, is_semaphore_key, is_semaphore_lock};
use super::scan::MAX_EXAMINED;
use super::view::{PREVIEW_BYTES, View, excerpt, page};
use super::visibility::{Survey, Visibility, is_listable, is_readable};
use crate::access::Resource;
use quorate_core::catalog::{Entry, Query};
use quorate_core::lock::{SessionId, Tree};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::time::SystemTime;

/// A node with more children is not examined for its holder.
const MAX_QUEUE: u32 = 5_000;
/// The contenders that a row of the list describes.
const LISTED_CONTENDERS: usize = 3;
/// The most restricted nodes that the list names.
const LISTED_RESTRICTED: usize = 10;

#[derive(Serialize, Default)]
struct Contender {
    session: String,
    name: String,
    /// For ZooKeeper, the address of the client. For Consul, the node of the session. Empty if it is not known.
    host: String,
    holds: bool,
    shared: bool,
    /// Whether the access list of its node hides its name, host, age and token.
    restricted: bool,
    /// For ZooKeeper, the age of the node. For Consul, a lower bound on the time since the key was written.
    age_ms: Option<u64>,
    /// The fencing token. It is text, because JavaScript's numbers have 53 bits.
    token: Option<String>,
}

/// The locks whose name, holder or waiters match the search. `partial` says that there may be more, and `restricted`
/// names nodes whose access lists hide whether they are locks.
pub(super) fn list(view: &View) -> Value {
    let mut held = view.held_entries().filter(|entry| !is_semaphore_key(entry));
    let mut keys = BTreeSet::new();
    for entry in held.by_ref().take(MAX_EXAMINED) {
        if view.finds([&entry.key, &entry.session]) || view.finds(name_and_node(view, entry)) {
            keys.insert(entry.key.as_str());
        }
    }

    let (paths, has_more_nodes) = view.tree().map(|tree| find_queues(view, tree)).unwrap_or_default();
    let consul = keys.into_iter().map(|key| (key, None));
    let zookeeper = paths.iter().map(|path| (path.as_str(), view.tree()));
    let mut list = view.page(consul.chain(zookeeper), |(name, tree)| match tree {
        Some(tree) => json!(queue_row(view, tree, name, 0, LISTED_CONTENDERS)),
        None => json!(of_key(view, name)),
    });

    let of_nodes = view.survey().map_or(Visibility::Hidden, Survey::visibility);
    let restricted =
        view.browsable_tree().and(view.survey()).into_iter().flat_map(|survey| &survey.restricted);

    list["partial"] = json!(has_more_nodes || held.next().is_some());
    list["visibility"] = json!(view.visibility(Resource::Key, "").joined(of_nodes));
    list["restricted"] =
        page(restricted.filter(|path| view.finds([path])), 0, LISTED_RESTRICTED, |path| json!(path));
    list
}

/// The lock on a key, if a session holds it. Consul's contenders do not queue.
pub(super) fn of_key(view: &View, key: &str) -> Option<Value> {
    let entry = view.query(&Query::Entry(key.into())).entries.pop()?;
    if entry.session.is_empty() || is_semaphore_key(&entry) {
        return None;
    }

    let index = entry.indexes.modified;
    let [name, host] = name_and_node(view, &entry);
    let holder = Contender {
        session: entry.session.to_string(),
        name,
        host,
        holds: true,
        shared: false,
        restricted: false,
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
    let tree = view.tree().filter(|tree| is_readable(tree, path) && !is_semaphore_lock(tree, path))?;
    queue_row(view, tree, path, view.offset, view.limit).filter(|lock| lock["queue"]["total"] != 0)
}

/// The parents of the contenders that match the search and that anybody can find, and whether there may be more.
fn find_queues(view: &View, tree: &Tree) -> (BTreeSet<String>, bool) {
    let owners = tree.sessions().filter(|(_, session)| session.ephemerals > 0);
    let ephemerals = owners.flat_map(|(owner, _)| tree.ephemerals(owner).map(move |path| (owner, path)));

    let mut is_lock = BTreeMap::new();
    let mut contenders = ephemerals.filter(|(_, path)| {
        let parent = path.parent();
        let judge = || is_listable(tree, parent) && !is_semaphore_lock(tree, parent);
        Position::parse(path.name()).is_some() && *is_lock.entry(parent).or_insert_with(judge)
    });

    let mut parents = BTreeSet::new();
    for (owner, path) in contenders.by_ref().take(MAX_EXAMINED) {
        if parents.contains(path.parent()) {
            continue;
        }

        let Contender { session, name, host, .. } = describe_node(view, path.as_str(), owner);
        if view.finds([path.parent(), &session, &name, &host]) {
            parents.insert(path.parent().to_owned());
        }
    }
    (parents, contenders.next().is_some())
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
    } else {
        contender.restricted = true;
    }
    contender
}
