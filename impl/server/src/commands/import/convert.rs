//! Converts ZooKeeper's nodes and access lists to those of the core.

use super::tree::{Node, Tree};
use anyhow::{Context, Result, anyhow, ensure};
use quorate_core::lock::{self, Acl, Grant, Holder, Kind, Path, Permissions, Zxid};
use quorate_core::node::AclEntry;
use std::collections::BTreeMap;

/// The nodes in the core's form, each with whether its data is null.
pub(super) fn nodes(tree: Tree, drop_unsupported_acls: bool) -> Result<Vec<(Path, lock::Node, bool)>> {
    // Most nodes share a few lists, so each is converted, and warned of, only once.
    let mut converted_acls = BTreeMap::<_, Acl>::new();
    let mut nodes = Vec::new();
    for (path, node) in tree.into_nodes() {
        let entries = node.acl.clone().with_context(|| format!("the access list of {path:?} is missing"))?;
        let acl = if matches!(node.kind, Kind::Ephemeral(_)) {
            // The node is about to be deleted.
            Grant::open()
        } else if let Some(acl) = converted_acls.get(&entries) {
            acl.clone()
        } else {
            let acl = convert_acl(&path, &entries, drop_unsupported_acls)?;
            converted_acls.insert(entries, acl.clone());
            acl
        };

        let path = Path::try_from(path.clone()).map_err(|_| anyhow!("{path:?} is not a valid path"))?;
        let is_null = node.data.is_none();
        nodes.push((path, convert_node(node, acl), is_null));
    }
    Ok(nodes)
}

/// Copies a node's data and stat into the core's fields. ZooKeeper's files hold no count of
/// children, so that is left at 0.
fn convert_node(node: Node, acl: Acl) -> lock::Node {
    lock::Node {
        data: node.data.unwrap_or_else(|| Vec::new().into()),
        acl,
        kind: node.kind,
        created: Zxid(node.czxid),
        changed: Zxid(node.mzxid),
        children_changed: Zxid(node.pzxid),
        created_ms: node.ctime,
        changed_ms: node.mtime,
        births: node.creations.cast_unsigned().into(),
        children: 0,
        version: node.version,
        acl_version: node.aversion,
    }
}

/// Converts an access list. An unsupported entry is an error, unless `drop_unsupported` is set.
/// Dropping never grants more: a list that loses all its entries grants nothing.
fn convert_acl(path: &str, entries: &[AclEntry], drop_unsupported: bool) -> Result<Acl> {
    let mut grants = Vec::new();
    for entry in entries {
        if let Some(grant) = entry.to_grant() {
            grants.push(grant);
            continue;
        }

        let holder = format!("{}:{}", entry.scheme, entry.id);
        let problem = format!("the access list of {path:?} has the unsupported entry {holder:?}");
        ensure!(drop_unsupported, "{problem}. Change it in ZooKeeper, or pass --drop-unsupported-acls");
        tracing::warn!("{problem}; dropping it from every node with this list");
    }

    if grants.is_empty() {
        grants.push(Grant { to: Holder::Anyone, permissions: Permissions(0) });
    }
    Ok(grants.into())
}
