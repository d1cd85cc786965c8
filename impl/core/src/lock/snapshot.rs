//! Snapshots of the tree. They are copy-on-write: a snapshot shares its pages with the tree.

use super::{
    message::{Limits, SessionId},
    state::{Held, Kind, Node, Path, Session, Tree},
};
use crate::pages::{OverlaidPages, Page, Pages};
use quorate_machine::NodeId;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::hint::black_box;

/// A chunk of a snapshot. It shares its data with the tree.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Chunk {
    /// The first chunk.
    Head {
        /// The leader term.
        #[serde(rename = "reign")]
        term: u64,
        /// The leader; `None` before the first one.
        leader: Option<NodeId>,
        /// The current limits.
        limits: Limits,
    },
    /// A page of sessions.
    Sessions(Page<SessionId, Session>),
    /// A page of nodes.
    Nodes(#[serde(serialize_with = "encode_nodes", deserialize_with = "decode_nodes")] Page<Path, Node>),
}

/// Encodes a page. Its paths and values are scattered over the heap, so a short loop first loads them, in which the
/// cache misses overlap.
fn encode_nodes<S: Serializer>(page: &Page<Path, Node>, serializer: S) -> Result<S::Ok, S::Error> {
    let ends = |bytes: &[u8]| (bytes.first().copied(), bytes.last().copied());
    for (path, node) in page.entries() {
        black_box((ends(path.as_str().as_bytes()), ends(&node.data)));
    }
    page.serialize(serializer)
}

/// Decodes a page. Neighbours with equal access lists share one, as they do when they are created.
fn decode_nodes<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Page<Path, Node>, D::Error> {
    let mut page = Page::<Path, Node>::deserialize(deserializer)?;

    let mut previous: Option<&Node> = None;
    for node in page.values_mut() {
        match previous {
            Some(previous) if previous.acl == node.acl => node.acl = previous.acl.clone(),
            _ => previous = Some(node),
        }
    }
    Ok(page)
}

impl Tree {
    /// Prepares for a snapshot, so that its chunks share all their pages with the tree.
    pub(crate) fn flatten(&mut self) {
        self.nodes.flatten();
    }

    pub(super) fn chunk_count(&self) -> usize {
        1 + self.sessions.pages() + self.nodes.pages()
    }

    /// The chunk at this index: first the head, then the pages of sessions, then those of nodes.
    pub(super) fn chunk_at(&self, index: usize) -> Chunk {
        if let Some(page_index) = index.checked_sub(1) {
            if let Some(page) = self.sessions.page(page_index) {
                return Chunk::Sessions(page);
            }
            if let Some(page) = self.nodes.page(page_index - self.sessions.pages()) {
                return Chunk::Nodes(page);
            }
        }

        Chunk::Head { term: self.term, leader: self.leader, limits: self.limits }
    }

    /// Rebuilds a tree and its indexes from chunks. The result is validated, because the chunks may come from a
    /// damaged disk.
    pub(super) fn from_chunks(chunks: &[Chunk]) -> Option<Tree> {
        let Some((Chunk::Head { term, leader, limits }, rest)) = chunks.split_first() else { return None };

        let mut sessions = Vec::new();
        let mut nodes = Vec::new();
        for chunk in rest {
            match chunk {
                // All pages of sessions must precede those of nodes.
                Chunk::Sessions(page) if nodes.is_empty() => sessions.push(page.clone()),
                Chunk::Nodes(page) => nodes.push(page.clone()),
                Chunk::Head { .. } | Chunk::Sessions(_) => return None,
            }
        }

        let sessions = Pages::restore(sessions)?;
        let nodes = OverlaidPages::from(Pages::restore(nodes)?);

        let mut ephemerals = Pages::default();
        let mut reapable = Pages::default();
        for (path, node) in nodes.iter() {
            if let Kind::Ephemeral(session) = node.kind {
                ephemerals.insert(Held { session, path: path.clone() }, ());
            }
            if node.kind.is_reapable() {
                reapable.insert(path.clone(), ());
            }
        }

        let tree =
            Tree { nodes, sessions, ephemerals, reapable, term: *term, leader: *leader, limits: *limits };
        tree.consistent().is_ok().then_some(tree)
    }
}
