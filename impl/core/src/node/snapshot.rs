//! Splits the replicated state into snapshot chunks, and restores it from them.
//!
//! [`Chunk`] is a stored format, and its encoding is positional. Never reorder or change a variant or a
//! field: append a new variant.
//!
//! The chunks come in this order: the *head* (the small parts of the state), the tree, the paths of the
//! znodes whose data is null, the catalog, the history, the policy, and the membership. The last five may be
//! absent.

use super::history::History;
use super::membership::Membership;
use super::policy::Policy;
use super::state::{Head, State};
use crate::catalog::{self, Catalog};
use crate::lock::{self, Path, Tree};
use crate::pages::{Page, Pages};
use crate::paxos::Snapshot;
use quorate_machine::Replicated;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// One chunk of a snapshot. It shares its memory with the state.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Chunk(ChunkKind);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum ChunkKind {
    Head(Arc<Head>),
    Tree(lock::Chunk),
    NullData(Page<Path, ()>),
    Catalog(catalog::Chunk),
    /// The last chunk of a snapshot. It is absent in configuration 0.
    Membership(Arc<Membership>),
    History(Arc<History>),
    Policy(Arc<Policy>),
}

impl Chunk {
    /// The membership stored in a snapshot's chunks; `None` for configuration 0.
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

    fn chunks_before_membership(&self) -> u32 {
        self.chunks_before_policy() + u32::from(!self.policy.is_empty())
    }

    /// The number of chunks before the policy chunk. A snapshot has a chunk for the history hash only in
    /// format 1 and later.
    fn chunks_before_policy(&self) -> u32 {
        self.chunks_before_history() + u32::from(self.format() > 0)
    }

    /// The number of chunks before the history chunk. An unused catalog has no chunks, so that releases
    /// without a catalog can read the snapshot.
    fn chunks_before_history(&self) -> u32 {
        let catalog_chunks = if self.catalog.is_used() { Catalog::chunks(&self.catalog) } else { 0 };
        self.chunks_before_catalog() + catalog_chunks
    }

    fn chunks_before_catalog(&self) -> u32 {
        self.chunks_before_null_data() + self.null_data.pages() as u32
    }

    fn chunks_before_null_data(&self) -> u32 {
        1 + Tree::chunks(&self.tree)
    }

    /// The chunk at `index`, which must be less than [`State::chunks`].
    pub(super) fn chunk(&self, index: u32) -> Chunk {
        let null_data_start = self.chunks_before_null_data();
        let catalog_start = self.chunks_before_catalog();

        let kind = if index == 0 {
            ChunkKind::Head(Arc::new(self.head.clone()))
        } else if index < null_data_start {
            ChunkKind::Tree(Tree::chunk(&self.tree, index - 1))
        } else if let Some(page) = self.null_data.page((index - null_data_start) as usize) {
            ChunkKind::NullData(page)
        } else if let Some(membership) = &self.membership
            && index == self.chunks_before_membership()
        {
            ChunkKind::Membership(Arc::clone(membership))
        } else if index == self.chunks_before_policy() {
            ChunkKind::Policy(Arc::new(self.policy.clone()))
        } else if index == self.chunks_before_history() {
            ChunkKind::History(Arc::new(self.history.clone()))
        } else {
            ChunkKind::Catalog(Catalog::chunk(&self.catalog, index - catalog_start))
        };
        Chunk(kind)
    }

    /// The state of a snapshot; `None` if its chunks are incomplete or contradict each other.
    pub(super) fn restore(snapshot: &Snapshot<Chunk>) -> Option<State> {
        let (Chunk(ChunkKind::Head(head)), rest) = snapshot.chunks.split_first()? else { return None };

        let mut tree = Vec::new();
        let mut null_data = Vec::new();
        let mut catalog = Vec::new();
        let mut history = History::default();
        let mut policy = Policy::default();
        for Chunk(chunk) in rest {
            match chunk {
                ChunkKind::Head(_) => return None,
                ChunkKind::Tree(chunk) => tree.push(chunk.clone()),
                ChunkKind::NullData(page) => null_data.push(page.clone()),
                ChunkKind::Catalog(chunk) => catalog.push(chunk.clone()),
                ChunkKind::History(stored) => history = History::clone(stored),
                ChunkKind::Policy(stored) => policy = Policy::clone(stored),
                // `Chunk::membership` reads the membership below.
                ChunkKind::Membership(_) => {}
            }
        }

        let state = State {
            head: Head::clone(head),
            tree: Tree::restore(&tree)?,
            null_data: Pages::restore(null_data)?,
            catalog: if catalog.is_empty() { Catalog::default() } else { Catalog::restore(&catalog)? },
            membership: Chunk::membership(&snapshot.chunks).cloned(),
            history,
            policy,
        };

        let configuration = state.membership.as_ref().map_or(0, |membership| membership.number);
        let is_consistent = state.applied() == snapshot.upto && state.configuration() == configuration;
        is_consistent.then_some(state)
    }
}
