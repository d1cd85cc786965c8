//! The states of one breadth-first level, stored in chunks. A thread takes one chunk at a time, and frees it
//! after processing it.
//!
//! * The *table* maps the fingerprint of each state found to a numeric *id*.
//! * A state's *link* packs its parent and the index of the action taken there into one number.
//! * A state's *rank* is its place in the order in which a single thread would find its level.

use super::visited::Table;
use std::collections::VecDeque;

/// The number of states per chunk. It is large enough to amortize the cost of taking a chunk, and small enough
/// that memory is freed steadily while a level is processed.
pub(crate) const CHUNK: usize = 256;

/// The states of a chunk, first in, first out.
pub(crate) trait Queue: Default + Send {
    /// One state, in the form in which the search stores it.
    type Item;

    fn push(&mut self, item: Self::Item);
    fn pop(&mut self) -> Option<Self::Item>;
}

impl<T: Send> Queue for VecDeque<T> {
    type Item = T;

    #[inline]
    fn push(&mut self, item: T) {
        if self.capacity() == 0 {
            self.reserve_exact(CHUNK);
        }
        self.push_back(item);
    }

    #[inline]
    fn pop(&mut self) -> Option<T> {
        self.pop_front()
    }
}

/// A batch of states from one level; the unit of work for a thread.
pub(crate) struct Chunk<K> {
    /// The states.
    pub(crate) kept: K,
    /// The ids of the states.
    pub(crate) ids: Vec<u32>,
    /// The rank of each state: its position in the order in which a single thread would have found the level's
    /// states.
    pub(crate) ranks: Vec<u32>,
    /// The number of the thread that produced the chunk. The same thread should free it, which is faster with most
    /// allocators.
    pub(crate) owner: usize,
}

impl<K: Queue> Chunk<K> {
    pub(crate) fn new() -> Self {
        Chunk { kept: K::default(), ids: Vec::with_capacity(CHUNK), ranks: Vec::new(), owner: 0 }
    }

    pub(crate) fn len(&self) -> usize {
        self.ids.len()
    }

    pub(crate) fn push(&mut self, kept: K::Item, id: u32) {
        self.kept.push(kept);
        self.ids.push(id);
    }

    /// Removes the first `count` states of a ranked chunk.
    pub(crate) fn split_front(&mut self, count: usize) -> Self {
        let mut kept = K::default();
        // A level that is rebuilt has only ids.
        for state in std::iter::from_fn(|| self.kept.pop()).take(count) {
            kept.push(state);
        }

        let ids = self.ids.drain(..count).collect();
        let ranks = self.ranks.drain(..count).collect();
        Chunk { kept, ids, ranks, owner: self.owner }
    }
}

/// The states of one breadth-first level.
pub(crate) struct Frontier<K> {
    /// The chunks, in the order in which they were produced.
    pub(crate) chunks: Vec<Chunk<K>>,
    /// The state ids, indexed by rank.
    pub(crate) order: Vec<u32>,
    /// Whether the chunks hold the states by ascending rank.
    pub(crate) in_order: bool,
}

impl<K: Queue> Frontier<K> {
    pub(crate) fn len(&self) -> usize {
        self.chunks.iter().map(Chunk::len).sum()
    }

    /// A level whose chunks were produced in order by one thread.
    pub(crate) fn in_order(mut chunks: Vec<Chunk<K>>) -> Self {
        let mut order = Vec::with_capacity(chunks.iter().map(Chunk::len).sum());
        for chunk in &mut chunks {
            let first = order.len() as u32;
            chunk.ranks = (first..first + chunk.ids.len() as u32).collect();
            order.extend_from_slice(&chunk.ids);
        }
        Frontier { chunks, order, in_order: true }
    }

    /// Builds a level from chunks that several threads produced; the level's ids start at `fresh`. On entry,
    /// each state's parent link holds (parent's rank, action index). That pair does not depend on thread
    /// timing, so sorting by it gives deterministic ranks. Each link is then rewritten to its final form,
    /// (parent's id, action index).
    /// `parents` holds the ids of the previous level, by rank.
    pub(crate) fn ranked(mut chunks: Vec<Chunk<K>>, table: &Table, parents: &[u32], fresh: u32) -> Self {
        // A counting sort by parent. The states are almost sorted by parent already, so memory is read nearly
        // sequentially.
        let mut ends = vec![0_u32; parents.len()];
        let ids = || chunks.iter().flat_map(|chunk| chunk.ids.iter().copied());
        for id in ids() {
            let (parent, _) = unlink(table.link(id));
            ends[parent as usize] += 1;
        }

        let mut size = 0;
        for end in &mut ends {
            // Prefix sum: replace each parent's child count by the index of its first child. The next loop
            // advances that index past the parent's last child.
            let child_count = *end;
            *end = size;
            size += child_count;
        }

        // A child is packed with its action in the high half, so that siblings sort by action.
        let mut children = vec![0_u64; size as usize];
        for id in ids() {
            let (parent, action) = unlink(table.link(id));
            children[ends[parent as usize] as usize] = link(action, id);
            ends[parent as usize] += 1;
        }

        let mut order = Vec::with_capacity(children.len());
        let mut rank_of = vec![0_u32; (table.next_id() - fresh) as usize];
        for (end, parent) in ends.into_iter().zip(parents) {
            let siblings = &mut children[order.len()..end as usize];
            siblings.sort_unstable();
            for child in siblings {
                let (action, id) = unlink(*child);
                rank_of[(id - fresh) as usize] = order.len() as u32;
                order.push(id);
                table.set_link(id, link(*parent, action));
            }
        }

        for chunk in &mut chunks {
            chunk.ranks = chunk.ids.iter().map(|id| rank_of[(id - fresh) as usize]).collect();
        }
        Frontier { chunks, order, in_order: false }
    }

    /// Sorts the level's states by rank, so that a single thread can process them in order.
    pub(crate) fn sorted(self) -> Self {
        if self.in_order {
            return self;
        }

        let mut slots: Vec<Option<K::Item>> =
            std::iter::repeat_with(|| None).take(self.order.len()).collect();
        for mut chunk in self.chunks {
            for rank in chunk.ranks {
                slots[rank as usize] = chunk.kept.pop();
            }
        }

        let mut chunks = vec![Chunk::<K>::new()];
        for (kept, id) in slots.into_iter().zip(&self.order) {
            if chunks.last().is_none_or(|chunk| chunk.len() == CHUNK) {
                chunks.push(Chunk::new());
            }
            let chunk = chunks.last_mut().expect("expected the chunk that was just pushed");

            // A level that is rebuilt has only ids.
            if let Some(kept) = kept {
                chunk.kept.push(kept);
            }
            chunk.ids.push(*id);
        }
        Frontier::in_order(chunks)
    }
}

/// Packs a parent link: the number of the parent state, and the index of the action taken in the parent.
pub(crate) fn link(from: u32, action: u32) -> u64 {
    u64::from(from) << 32 | u64::from(action)
}

/// Unpacks a parent link into the number of the parent state and the action index.
pub(crate) fn unlink(link: u64) -> (u32, u32) {
    ((link >> 32) as u32, link as u32)
}
