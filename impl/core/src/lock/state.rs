//! The replicated state: nodes, sessions and their indexes.

mod node;
mod path;

pub use node::{Kind, Node};
pub use path::Path;
pub(super) use path::parent;

use super::message::{Acl, Grant, Limits, Password, SessionId, Zxid};
use crate::pages::{Key, OverlaidPages, Pages};
use crate::work;
use quorate_machine::{NodeId, Weigh};
use serde::{Deserialize, Serialize};
use std::cmp::Ordering;

/// An open session.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Session {
    /// The time without a heartbeat after which the session may expire, in milliseconds.
    pub timeout_ms: u32,
    /// The number of the connection that may write for the session. It is incremented each time the client reconnects.
    pub connection: u32,
    /// The number of log entries that the session has sent. An expiry command with a lower count has no effect.
    pub touches: u64,
    /// The number of ephemeral nodes that the session owns.
    pub ephemerals: u32,
    /// The secret with which a client resumes the session.
    pub password: Password,
}

impl Weigh for Session {
    fn weight(&self) -> u64 {
        48
    }
}

/// An index entry: this session owns this ephemeral node.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Held {
    pub(super) session: SessionId,
    pub(super) path: Path,
}

impl Key for Held {
    fn head(&self) -> u128 {
        self.session.head()
    }
}

impl Weigh for Held {
    fn weight(&self) -> u64 {
        8 + self.path.weight()
    }
}

/// The data tree with its access lists, and the sessions. The state is a pure function of the log.
///
/// Clones and [`view`](quorate_machine::Replicated::view) share their pages with the original.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Tree {
    pub(super) nodes: OverlaidPages<Path, Node>,
    pub(super) sessions: Pages<SessionId, Session>,
    /// Every ephemeral node, by session.
    pub(super) ephemerals: Pages<Held, ()>,
    /// Every container and TTL node. The leader removes these nodes automatically when they expire.
    #[serde(rename = "passing")]
    pub(super) reapable: Pages<Path, ()>,
    /// The term of the leader that proposed the newest entries.
    #[serde(rename = "reign")]
    pub(super) term: u64,
    /// The leader that proposed the newest entries; `None` before the first leader.
    pub(super) leader: Option<NodeId>,
    pub(super) limits: Limits,
}

impl Default for Tree {
    /// A tree with no sessions and only the root node. Every client has all permissions on the root.
    fn default() -> Self {
        let root = Path::try_from("/".to_owned()).expect("the root is a valid path");
        let mut nodes = Pages::default();
        nodes.insert(root, Node::new(Vec::new().into(), Grant::open(), Kind::Persistent, Zxid(0), 0));
        Tree {
            nodes: nodes.into(),
            sessions: Pages::default(),
            ephemerals: Pages::default(),
            reapable: Pages::default(),
            term: 0,
            leader: None,
            limits: Limits::default(),
        }
    }
}

// Accessors.
impl Tree {
    /// The node at a path.
    pub fn node(&self, path: &str) -> Option<&Node> {
        // Counts the lookup, for the tests that bound the work of a request.
        work::step();
        if !path.starts_with('/') {
            return None;
        }
        self.nodes.get(path)
    }

    /// Every node, by parent and then by name.
    pub fn nodes(&self) -> impl Iterator<Item = (&Path, &Node)> {
        self.nodes.iter()
    }

    /// Like [`Tree::nodes`], from the first node that is not before `path` in that order.
    pub fn nodes_from<'t>(&'t self, path: &'t str) -> impl Iterator<Item = (&'t Path, &'t Node)> {
        self.nodes.iter_from(|other| other.order(path))
    }

    /// The children of a node, by name.
    pub fn children<'t>(&'t self, parent: &'t str) -> impl Iterator<Item = (&'t Path, &'t Node)> {
        let after = self.nodes.iter_from(|other| other.order_of_children(parent));
        after.take_while(move |(path, _)| path.is_child_of(parent))
    }

    /// The names of a node's children, in order. Their number and their common prefix are known, so none is parsed.
    pub(crate) fn child_names<'t>(&'t self, parent: &'t str) -> impl Iterator<Item = &'t str> {
        let count = self.nodes.get(parent).map_or(0, |node| node.children as usize);
        let name_start = path::prefix(parent).len() + 1;

        let children = self.nodes.keys_from(|other| other.order_of_children(parent)).take(count);
        let mut names = Vec::with_capacity(count);
        names.extend(children.map(Path::as_str));

        // Only this short loop reads the paths, so that many of their cache misses overlap.
        for name in &mut names {
            *name = &name[name_start..];
        }
        names.into_iter()
    }

    /// Whether a lock name or a watched path is within `Limits::path_bytes`.
    pub(crate) fn name_fits(&self, name: &str) -> bool {
        name.len() <= self.limits.path_bytes as usize
    }

    /// An open session.
    pub fn session(&self, id: SessionId) -> Option<&Session> {
        self.sessions.get(&id)
    }

    /// Every open session.
    pub fn sessions(&self) -> impl Iterator<Item = (SessionId, &Session)> {
        self.sessions.iter().map(|(id, session)| (*id, session))
    }

    /// The ephemeral nodes of a session, by parent and then by name.
    pub fn ephemerals(&self, session: SessionId) -> impl Iterator<Item = &Path> {
        // No entry compares as equal, so the search stops before the session's first one.
        let order = move |held: &Held| match held.session.cmp(&session) {
            Ordering::Equal => Ordering::Greater,
            other => other,
        };
        let held = self.ephemerals.from(order).map(|(held, ())| held);
        held.take_while(move |held| held.session == session).map(|held| &held.path)
    }

    /// The term of the leader that proposed the newest entries.
    pub fn term(&self) -> u64 {
        self.term
    }

    /// The leader that proposed the newest entries; `None` before the first one.
    pub fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    /// The current limits.
    pub fn limits(&self) -> &Limits {
        &self.limits
    }

    /// The container and TTL nodes that have expired by `now_ms`. The leader should propose to remove them.
    pub fn due(&self, now_ms: u64) -> impl Iterator<Item = &Path> {
        let paths = self.reapable.iter().map(|(path, ())| path);
        paths.filter(move |path| self.node(path.as_str()).is_some_and(|node| is_due(node, now_ms)))
    }

    /// Panics if the state is inconsistent. The cost is proportional to the size of the tree.
    ///
    /// # Panics
    /// If an invariant is violated. The message names the inconsistent path or session.
    pub fn check_invariants(&self) {
        if let Err(inconsistency) = self.consistent() {
            panic!("{inconsistency}");
        }
    }

    /// Like [`Self::check_invariants`], without a panic.
    ///
    /// # Errors
    /// A description of the first inconsistency.
    pub fn consistent(&self) -> Result<(), String> {
        self.check_nodes()?;
        self.check_ephemeral_counts()?;

        let has_root = self.node("/").is_some_and(|root| root.kind == Kind::Persistent);
        if !has_root || self.nodes().any(|(_, node)| node.births >= COUNTER_LIMIT) {
            return Err("there is no persistent root, or a counter is about to overflow".to_owned());
        }
        Ok(())
    }

    /// Checks every node against its parent and the indexes.
    fn check_nodes(&self) -> Result<(), String> {
        let mut nodes = self.nodes().filter(|(path, _)| path.as_str() != "/").peekable();
        let mut siblings = 0;
        let mut total = 0_u64;

        while let Some((path, node)) = nodes.next() {
            self.check_indexed(path, node)?;
            siblings += 1;
            total += 1;

            // Siblings are adjacent in the order of paths.
            let is_last_sibling = nodes.peek().is_none_or(|(next, _)| next.parent() != path.parent());
            if is_last_sibling {
                self.check_child_count(path.parent(), siblings)?;
                siblings = 0;
            }
        }

        let recorded: u64 = self.nodes().map(|(_, node)| u64::from(node.children)).sum();
        if recorded != total {
            return Err("a node records children but has none".to_owned());
        }
        Ok(())
    }

    fn check_child_count(&self, parent: &str, children: u32) -> Result<(), String> {
        match self.node(parent) {
            Some(node) if node.children == children => Ok(()),
            Some(node) => Err(format!("{parent} records {} children but has {children}", node.children)),
            None => Err(format!("{parent} has children but does not exist")),
        }
    }

    /// Checks that a node is in the indexes that its kind requires.
    fn check_indexed(&self, path: &Path, node: &Node) -> Result<(), String> {
        if let Kind::Ephemeral(session) = node.kind {
            let is_indexed = self.ephemerals.contains(&Held { session, path: path.clone() });
            if !self.sessions.contains(&session) || !is_indexed || node.children > 0 {
                return Err(format!(
                    "ephemeral node {path:?} has no open session, is not indexed or has children"
                ));
            }
        }

        if node.kind.is_reapable() != self.reapable.contains(path) {
            return Err(format!("{path:?} disagrees with the index of container and TTL nodes"));
        }
        Ok(())
    }

    /// Checks that the sessions, the index and the nodes agree on the number of ephemeral nodes.
    fn check_ephemeral_counts(&self) -> Result<(), String> {
        for (id, session) in self.sessions() {
            let indexed = self.ephemerals(id).count();
            let recorded = session.ephemerals as usize;
            if indexed != recorded || session.touches >= COUNTER_LIMIT {
                return Err(format!("{id:?} records {recorded} ephemeral nodes but has {indexed}"));
            }
        }

        let recorded: u64 = self.sessions().map(|(_, session)| u64::from(session.ephemerals)).sum();
        let existing = self.nodes().filter(|(_, node)| matches!(node.kind, Kind::Ephemeral(_))).count();
        if recorded != existing as u64 || existing != self.ephemerals.len() {
            return Err(format!("sessions record {recorded} ephemeral nodes but the tree has {existing}"));
        }
        Ok(())
    }
}

/// A value that no counter reaches by increments of one. A larger counter indicates corruption.
const COUNTER_LIMIT: u64 = 1 << 62;

/// Whether a container or TTL node has expired by `now_ms`, so that the leader should remove it.
pub(super) fn is_due(node: &Node, now_ms: u64) -> bool {
    node.children == 0
        && match node.kind {
            // A container that has never had a child stays.
            Kind::Container => node.births > 0,
            Kind::Ttl(ttl_ms) => now_ms >= node.changed_ms.saturating_add(ttl_ms),
            Kind::Persistent | Kind::Ephemeral(_) => false,
        }
}

/// The access list to store in a new node. Most lists equal the parent's, and then share the parent's allocation.
pub(super) fn share_with_parent(acl: Acl, parent: &Node) -> Acl {
    if acl == parent.acl { parent.acl.clone() } else { acl }
}
