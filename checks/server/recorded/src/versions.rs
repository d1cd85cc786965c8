//! Stores every version of the model's nodes, because a lagging server answers from a past state.

use crate::event::Stat;
use quorate_model::lock::tree::state::{Kind, Node, Session, parent};
use std::collections::{BTreeMap, BTreeSet};

struct Version {
    zxid: u64,
    /// `None` if the node was deleted.
    node: Option<Node>,
    children: usize,
}

#[derive(Default)]
pub(crate) struct Versions {
    by_path: BTreeMap<String, Vec<Version>>,
    /// The paths of the existing nodes, by their parents and by their owners.
    children: BTreeMap<String, BTreeSet<String>>,
    ephemerals: BTreeMap<Session, BTreeSet<String>>,
}

impl Versions {
    pub(crate) fn node(&self, path: &str, zxid: u64) -> Option<&Node> {
        self.version(path, zxid)?.node.as_ref()
    }

    pub(crate) fn stat(&self, path: &str, zxid: u64) -> Option<Stat> {
        let Version { node: Some(node), children, .. } = self.version(path, zxid)? else { return None };
        Some(Stat {
            created: node.created.0,
            changed: node.changed.0,
            version: node.version,
            owner: owner(node),
            children: *children,
        })
    }

    pub(crate) fn children(&self, path: &str) -> impl Iterator<Item = &String> {
        self.children.get(path).into_iter().flatten()
    }

    pub(crate) fn ephemerals(&self, session: Session) -> impl Iterator<Item = &String> {
        self.ephemerals.get(&session).into_iter().flatten()
    }

    /// Stores the nodes after the entry `zxid`. `None` deletes a node.
    pub(crate) fn store(&mut self, zxid: u64, mut nodes: BTreeMap<String, Option<Node>>) {
        nodes.retain(|path, node| self.node(path, zxid) != node.as_ref());

        // In reverse order a node follows its children, which it counts.
        for (path, node) in nodes.into_iter().rev() {
            if let Some(session) = self.node(&path, zxid).and_then(owner) {
                self.ephemerals.entry(session).or_default().remove(&path);
            }
            if let Some(session) = node.as_ref().and_then(owner) {
                self.ephemerals.entry(session).or_default().insert(path.clone());
            }

            let siblings = self.children.entry(parent(&path).to_owned()).or_default();
            if node.is_some() && path != "/" {
                siblings.insert(path.clone());
            } else {
                siblings.remove(&path);
            }

            let children = self.children.get(&path).map_or(0, BTreeSet::len);
            self.by_path.entry(path).or_default().push(Version { zxid, node, children });
        }
    }

    fn version(&self, path: &str, zxid: u64) -> Option<&Version> {
        let versions = self.by_path.get(path)?;
        versions[..versions.partition_point(|version| version.zxid <= zxid)].last()
    }
}

fn owner(node: &Node) -> Option<Session> {
    match node.kind {
        Kind::Ephemeral(session) => Some(session),
        Kind::Persistent | Kind::Container => None,
    }
}
