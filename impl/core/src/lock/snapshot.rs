//! Snapshots of the tree. They are copy-on-write: a snapshot shares its pages with the tree.

use super::{
    message::{Limits, SessionId},
    state::{Held, Kind, Node, Path, Session, Tree},
};
use crate::pages::{Page, Pages};
use quorate_machine::NodeId;
use serde::{Deserialize, Serialize};

/// A chunk of a snapshot. It shares a page with the tree, so nothing is copied.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Chunk {
    /// The first chunk.
    Head {
        /// The leader term.
        reign: u64,
        /// The leader; `None` before the first one.
        leader: Option<NodeId>,
        /// The current limits.
        limits: Limits,
    },
    /// A page of sessions.
    Sessions(Page<SessionId, Session>),
    /// A page of nodes.
    Nodes(Page<Path, Node>),
}

impl Tree {
    pub(super) fn parts(&self) -> usize {
        1 + self.sessions.pages() + self.nodes.pages()
    }

    pub(super) fn part(&self, at: usize) -> Chunk {
        let sessions = self.sessions.pages();
        let session = at.checked_sub(1).and_then(|at| self.sessions.page(at)).map(Chunk::Sessions);
        let node = || at.checked_sub(1 + sessions).and_then(|at| self.nodes.page(at)).map(Chunk::Nodes);
        session.or_else(node).unwrap_or(Chunk::Head {
            reign: self.reign,
            leader: self.leader,
            limits: self.limits,
        })
    }

    /// Rebuilds a tree and its indexes from chunks. The result is validated, because the chunks may come from a
    /// damaged disk.
    pub(super) fn join(parts: &[Chunk]) -> Option<Tree> {
        let Some((Chunk::Head { reign, leader, limits }, rest)) = parts.split_first() else { return None };
        let mut sessions = Vec::new();
        let mut nodes = Vec::new();
        for part in rest {
            match part {
                Chunk::Sessions(page) if nodes.is_empty() => sessions.push(page.clone()),
                Chunk::Nodes(page) => nodes.push(page.clone()),
                Chunk::Head { .. } | Chunk::Sessions(_) => return None,
            }
        }

        let sessions = Pages::restore(sessions)?;
        let nodes = Pages::restore(nodes)?;
        let mut ephemerals = Pages::default();
        let mut passing = Pages::default();

        for (path, node) in Pages::iter(&nodes) {
            let node: &Node = node;
            if let Kind::Ephemeral(session) = node.kind {
                ephemerals.insert(Held { session, path: path.clone() }, ());
            }
            if node.kind.is_reapable() {
                passing.insert(Path::clone(path), ());
            }
        }

        let tree =
            Tree { nodes, sessions, ephemerals, passing, reign: *reign, leader: *leader, limits: *limits };
        tree.consistent().ok().map(|()| tree)
    }
}
