//! Finds the locks in the state. For ZooKeeper's clients, a lock is a node whose ephemeral children have the names of a lock recipe.

use quorate_core::catalog::{Catalog, Query};
use quorate_core::lock::{Holder, Permissions, SessionId, Tree};
use quorate_core::node::State;
use quorate_machine::Replicated;
use serde::Serialize;
use std::collections::BTreeMap;

/// How kazoo, Curator and our own client end the names of their nodes, before the sequence number; and whether the lock is shared.
const RECIPES: [(&str, bool); 6] = [
    ("__lock__", false),
    ("__rlock__", true),
    ("lock-", false),
    ("latch-", false),
    ("__WRIT__", false),
    ("__READ__", true),
];

#[derive(Serialize)]
pub(super) struct Lock<'s> {
    pub(super) name: &'s str,
    api: &'static str,
    holders: Vec<String>,
    /// `None` for Consul, whose contenders do not queue.
    waiters: Option<Vec<String>>,
}

pub(super) fn all(state: &State) -> Vec<Lock<'_>> {
    of_consul(state.catalog()).chain(of_zookeeper(state.tree())).collect()
}

/// The keys that a session holds.
fn of_consul(catalog: &Catalog) -> impl Iterator<Item = Lock<'_>> {
    catalog.entries("").filter(|entry| !entry.session.is_empty()).map(|entry| {
        let sessions = catalog.query(&Query::Session(entry.session.clone())).sessions;
        let holders = sessions.iter().map(|session| format!("{} {}", session.id, session.name)).collect();
        Lock { name: &entry.key, api: "Consul", holders, waiters: None }
    })
}

/// A node in the queue of a lock. Contenders sort by their sequence numbers.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Contender<'t> {
    sequence: &'t str,
    is_shared: bool,
    session: SessionId,
}

impl Contender<'_> {
    /// `None` if the node's name belongs to no known recipe.
    fn parse(name: &str, session: SessionId) -> Option<Contender<'_>> {
        let stem = name.trim_end_matches(|c: char| c.is_ascii_digit());
        let &(_, is_shared) = RECIPES.iter().find(|(suffix, _)| stem.ends_with(suffix))?;
        Some(Contender { sequence: &name[stem.len()..], is_shared, session })
    }
}

/// Groups the ephemeral nodes of lock recipes by parent, which is the lock. Only locks whose
/// children anybody may list are shown, because the HTTP port knows no ZooKeeper identities.
fn of_zookeeper(tree: &Tree) -> impl Iterator<Item = Lock<'_>> {
    let mut queues = BTreeMap::<&str, Vec<_>>::new();
    for (session, _) in tree.sessions() {
        for path in tree.ephemerals(session) {
            if let Some(contender) = Contender::parse(path.name(), session) {
                queues.entry(path.parent()).or_default().push(contender);
            }
        }
    }

    queues.retain(|path, _| is_public(tree, path));
    queues.into_iter().map(|(path, queue)| lock_from_queue(path, queue))
}

fn is_public(tree: &Tree, path: &str) -> bool {
    let Some(node) = tree.node(path) else { return false };
    node.acl.iter().any(|grant| grant.to == Holder::Anyone && grant.permissions.0 & Permissions::READ.0 != 0)
}

/// The lock is held by the readers at the front of the queue, or else by the first writer.
fn lock_from_queue<'t>(name: &'t str, mut queue: Vec<Contender>) -> Lock<'t> {
    queue.sort_unstable();
    let readers = queue.iter().take_while(|contender| contender.is_shared).count();
    let (holders, waiters) = queue.split_at(readers.max(1));

    let session_id = |contender: &Contender| format!("{:#x}", contender.session.0);
    Lock {
        name,
        api: "ZooKeeper",
        holders: holders.iter().map(session_id).collect(),
        waiters: Some(waiters.iter().map(session_id).collect()),
    }
}
