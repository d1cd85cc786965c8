//! The state as chunks.
//!
//! [`Chunk`] is a stored format, and its encoding is positional. Never reorder or change a variant or a field: append a new variant.

use super::membership::Membership;
use super::state::{Head, State};
use crate::balance::catalog::{self, Catalog};
use crate::lock::{self, Path, Tree};
use crate::pages::{Page, Pages};
use crate::paxos::Snapshot;
use quorate_machine::Replicated;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A part of a snapshot. It shares its memory with the state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Chunk(ChunkKind);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum ChunkKind {
    Head(Arc<Head>),
    Tree(lock::Chunk),
    NullData(Page<Path, ()>),
    Catalog(catalog::Chunk),
    /// The last chunk, in every configuration but 0.
    Membership(Arc<Membership>),
}

impl Chunk {
    /// The configuration of a snapshot; `None` for configuration 0.
    pub(super) fn membership(chunks: &[Chunk]) -> Option<&Arc<Membership>> {
        match chunks.last() {
            Some(Chunk(ChunkKind::Membership(membership))) if membership.is_valid() => Some(membership),
            _ => None,
        }
    }
}

impl State {
    pub(super) fn chunks(&self) -> u32 {
        self.chunks_before_membership() + u32::from(self.membership.is_some())
    }

    /// An unused catalog has no chunks, so that releases without a catalog can read the snapshot.
    fn chunks_before_membership(&self) -> u32 {
        self.chunks_before_catalog() + if self.catalog.is_used() { Catalog::chunks(&self.catalog) } else { 0 }
    }

    fn chunks_before_catalog(&self) -> u32 {
        1 + Tree::chunks(&self.tree) + self.null_data.pages() as u32
    }

    /// The chunk at this index, which is below [`State::chunks`].
    pub(super) fn chunk(&self, at: u32) -> Chunk {
        if let Some(membership) = self.membership.as_ref().filter(|_| at == self.chunks_before_membership()) {
            return Chunk(ChunkKind::Membership(Arc::clone(membership)));
        }
        if let Some(at) = at.checked_sub(self.chunks_before_catalog()) {
            return Chunk(ChunkKind::Catalog(Catalog::chunk(&self.catalog, at)));
        }
        let Some(at) = at.checked_sub(1) else { return Chunk(ChunkKind::Head(Arc::new(self.head.clone()))) };

        let page = at.checked_sub(Tree::chunks(&self.tree)).and_then(|at| self.null_data.page(at as usize));
        Chunk(page.map_or_else(|| ChunkKind::Tree(Tree::chunk(&self.tree, at)), ChunkKind::NullData))
    }

    /// The state of a snapshot; `None` if its chunks are incomplete or contradict each other.
    pub(super) fn restore(snapshot: &Snapshot<Chunk>) -> Option<State> {
        let (Chunk(ChunkKind::Head(head)), rest) = snapshot.chunks.split_first()? else { return None };
        let mut tree = Vec::new();
        let mut null_data = Vec::new();
        let mut catalog = Vec::new();

        for Chunk(chunk) in rest {
            match chunk {
                ChunkKind::Head(_) => return None,
                ChunkKind::Tree(chunk) => tree.push(chunk.clone()),
                ChunkKind::NullData(page) => null_data.push(page.clone()),
                ChunkKind::Catalog(chunk) => catalog.push(chunk.clone()),
                ChunkKind::Membership(_) => {}
            }
        }

        let state = State {
            head: Head::clone(head),
            tree: Tree::restore(&tree)?,
            null_data: Pages::restore(null_data)?,
            catalog: if catalog.is_empty() { Catalog::default() } else { Catalog::restore(&catalog)? },
            membership: Chunk::membership(&snapshot.chunks).cloned(),
        };
        let configuration = state.membership.as_ref().map_or(0, |membership| membership.number);
        (state.applied() == snapshot.upto && state.configuration() == configuration).then_some(state)
    }
}
