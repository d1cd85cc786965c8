//! The operations on a tree that the node machine needs, and the counts for its metrics.

use super::{Acl, Kind, Limits, Node, Path, SessionId, Tree, Zxid};

impl Tree {
    /// Adds an empty node that has always existed. Its parent counts it as a child, but not as a creation, so the parent's sequence
    /// numbers still begin at 0.
    ///
    /// # Panics
    /// If the path is invalid.
    pub(crate) fn preinstall(&mut self, path: &str, acl: Acl, acl_version: i32) {
        let path = Path::try_from(path.to_owned()).expect("a preinstalled node has a valid path");
        self.nodes.update(path.parent(), |parent| parent.children += 1);
        let node = Node::new(Vec::new().into(), acl, Kind::Persistent, Zxid(0), 0);
        self.nodes.insert(path, Node { acl_version, ..node });
    }

    pub(crate) fn set_limits(&mut self, limits: Limits) {
        self.limits = limits;
    }

    pub(crate) fn set_timeout(&mut self, session: SessionId, timeout_ms: u32) {
        self.sessions.update(&session, |session| session.timeout_ms = timeout_ms);
    }

    /// The containers and the TTL nodes.
    pub(crate) fn reapable(&self) -> impl Iterator<Item = &Path> {
        self.reapable.iter().map(|(path, ())| path)
    }

    /// The approximate size of the nodes and the sessions, in bytes.
    pub(crate) fn weight(&self) -> u64 {
        self.nodes.weight() + self.sessions.weight()
    }

    /// The number of nodes, including the root.
    pub fn node_count(&self) -> usize {
        self.nodes.len()
    }

    /// The number of open sessions.
    pub fn session_count(&self) -> usize {
        self.sessions.len()
    }

    /// The number of ephemeral nodes.
    pub fn ephemeral_count(&self) -> usize {
        self.ephemerals.len()
    }
}
