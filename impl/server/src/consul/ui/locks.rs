//! Finds the locks in the state. For ZooKeeper's clients, a lock is a node whose ephemeral children have the names of a lock recipe.

use quorate_core::balance::catalog::{Catalog, Query};
use quorate_core::lock::{Holder, Permissions, Tree};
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

fn of_consul(catalog: &Catalog) -> impl Iterator<Item = Lock<'_>> {
    catalog.entries("").filter(|entry| !entry.session.is_empty()).map(|entry| {
        let sessions = catalog.query(&Query::Session(entry.session.clone())).sessions;
        let holders = sessions.iter().map(|session| format!("{} {}", session.id, session.name)).collect();
        Lock { name: &entry.key, api: "Consul", holders, waiters: None }
    })
}

/// Only locks whose children anybody may list are shown, because the HTTP port knows no ZooKeeper identities.
fn of_zookeeper(tree: &Tree) -> impl Iterator<Item = Lock<'_>> {
    let mut queues = BTreeMap::<&str, Vec<_>>::new();
    for (session, _) in tree.sessions() {
        for path in tree.ephemerals(session) {
            let stem = path.name().trim_end_matches(|c: char| c.is_ascii_digit());
            if let Some((_, is_shared)) = RECIPES.iter().find(|(end, _)| stem.ends_with(end)) {
                queues.entry(path.parent()).or_default().push((
                    &path.name()[stem.len()..],
                    *is_shared,
                    session,
                ));
            }
        }
    }

    let is_public = |path: &str| {
        let mut grants = tree.node(path).into_iter().flat_map(|node| node.acl.iter());
        grants.any(|grant| grant.to == Holder::Anyone && grant.permissions.0 & Permissions::READ.0 != 0)
    };

    queues.into_iter().filter(move |(path, _)| is_public(path)).map(|(name, mut queue)| {
        queue.sort_unstable();
        let readers = queue.iter().take_while(|(_, is_shared, _)| *is_shared).count();
        let mut holders: Vec<String> =
            queue.iter().map(|(.., session)| format!("{:#x}", session.0)).collect();
        Lock { name, api: "ZooKeeper", waiters: Some(holders.split_off(readers.max(1))), holders }
    })
}
