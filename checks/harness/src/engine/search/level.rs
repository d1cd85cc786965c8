//! Hands the states of one breadth-first level to the threads.
//!
//! A level ends when its last thread does. So the shares shrink towards the end, as in guided self-scheduling
//! (Polychronopoulos and Kuck, 1987).

use crate::engine::store::frontier::{Chunk, Queue};
use crate::engine::store::visited::LinkRule;
use std::collections::VecDeque;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

/// No chunk is split into fewer states than this.
const MIN_SHARE: usize = 4;

const UNPOISONED: &str = "expected an unpoisoned lock: no model code runs under it";

/// The work queues and settings of one level, shared by all threads.
pub(crate) struct Level<T> {
    /// For every thread, the chunks assigned to it that no thread has taken yet.
    queues: Vec<Mutex<VecDeque<Chunk<T>>>>,
    /// The number of states in all queues.
    waiting: AtomicUsize,
    /// The rule that selects which parent link to keep when a new state is reached more than once.
    pub(crate) link_rule: LinkRule,
    /// Whether to generate successors in this level. If not, only the claims are evaluated.
    pub(crate) expand: bool,
}

impl<T: Queue> Level<T> {
    /// Distributes the chunks among `thread_count` threads. Each chunk goes to the thread that produced it.
    pub(crate) fn new(chunks: Vec<Chunk<T>>, thread_count: usize, link_rule: LinkRule, expand: bool) -> Self {
        let waiting = AtomicUsize::new(chunks.iter().map(Chunk::len).sum());
        let mut queues: Vec<VecDeque<Chunk<T>>> =
            std::iter::repeat_with(VecDeque::new).take(thread_count).collect();
        for chunk in chunks {
            queues[chunk.owner % thread_count].push_back(chunk);
        }
        Level { queues: queues.into_iter().map(Mutex::new).collect(), waiting, link_rule, expand }
    }

    /// The next states for a thread: from the front of its own queue, or else from the back of another's.
    pub(super) fn take(&self, number: usize) -> Option<Chunk<T>> {
        let thread_count = self.queues.len();
        let share = match thread_count {
            1 => usize::MAX,
            _ => (self.waiting.load(Relaxed) / (2 * thread_count)).max(MIN_SHARE),
        };

        let taken = (0..thread_count).find_map(|ahead| {
            let mut queue = self.queues[(number + ahead) % thread_count].lock().expect(UNPOISONED);
            let index = if ahead == 0 { 0 } else { queue.len().checked_sub(1)? };
            let chunk = queue.get_mut(index)?;
            if chunk.len() > share { Some(chunk.split_front(share)) } else { queue.remove(index) }
        })?;
        self.waiting.fetch_sub(taken.len(), Relaxed);
        Some(taken)
    }

    /// The chunks that no thread took.
    pub(crate) fn rest(self) -> impl Iterator<Item = Chunk<T>> {
        self.queues.into_iter().flat_map(|queue| queue.into_inner().expect(UNPOISONED))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::store::frontier::Frontier;

    #[test]
    fn shares_shrink_and_hand_out_each_state_once_with_its_id_and_rank() {
        let mut chunk = Chunk::<VecDeque<u32>>::new();
        for state in 0..200 {
            chunk.push(state, 1_000 + state);
        }
        let level = Level::new(Frontier::in_order(vec![chunk]).chunks, 2, LinkRule::Least { fresh: 0 }, true);

        let shares = Vec::from_iter([0, 1].into_iter().cycle().map_while(|thread| level.take(thread)));
        assert_eq!(shares[0].len(), 50);
        assert!(shares.is_sorted_by(|earlier, later| earlier.len() >= later.len()));
        assert!(shares.iter().all(|share| share.kept == share.ranks));
        assert!(shares.into_iter().flat_map(|share| share.ids).eq(1_000..1_200));
    }
}
