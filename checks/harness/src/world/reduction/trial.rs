//! Decides when a search on a lossy or FIFO network begins to drop dead messages.
//!
//! The local graph delivers each message any number of times, so it is infinite for a machine that counts on getting it
//! once. A search therefore begins unreduced, and spends a fixed share of its work on attempts to build the graph. When one
//! succeeds, the search starts again. Work is counted in steps, so the result depends on no clock and on no thread.

use super::local::Reduction;
use quorate_flat::Map;
use quorate_machine::{Machine, RequestId};

/// A search with fewer transitions is not worth a second start.
const FIRST_ATTEMPT: u64 = 20_000;

/// The factor by which a search grows between two attempts.
const GROWTH: u64 = 4;

/// An attempt may take this many local steps, and one more for every few transitions of the search.
const FREE_STEPS: u64 = 8_000;
const TRANSITIONS_PER_STEP: u64 = 8;

/// How often a graph is rebuilt because the search found a step missing from it.
const MAX_REPAIRS: u8 = 4;

pub(crate) struct Trial<M: Machine> {
    /// The number of transitions at which the next attempt is due; `None` if there is to be none.
    due: Option<u64>,
    max_steps: usize,
    repairs: u8,
    /// The graph with which the search is about to start again.
    pub(crate) graph: Option<Reduction<M>>,
    /// The requests that unscripted clients have sent, by digest.
    pub(crate) requests: Map<u128, (RequestId, M::Request)>,
}

impl<M: Machine> Default for Trial<M> {
    fn default() -> Self {
        Trial { due: Some(FIRST_ATTEMPT), max_steps: 0, repairs: 0, graph: None, requests: Map::new() }
    }
}

impl<M: Machine> Trial<M> {
    /// The number of local steps for an attempt, if one is due. An attempt with `limit` steps is the last.
    pub(crate) fn attempt(&mut self, transitions: u64, limit: usize) -> Option<usize> {
        self.due.filter(|due| transitions >= *due)?;
        self.max_steps = (FREE_STEPS + transitions / TRANSITIONS_PER_STEP).min(limit as u64) as usize;
        self.due = (self.max_steps < limit).then(|| transitions * GROWTH);
        Some(self.max_steps)
    }

    /// The number of local steps for a graph that includes the missing ones, unless there were too many repairs.
    pub(crate) fn repair(&mut self, is_free: bool) -> Option<usize> {
        self.repairs += u8::from(!is_free);
        if self.repairs > MAX_REPAIRS {
            self.give_up();
            return None;
        }
        Some(self.max_steps)
    }

    pub(crate) fn give_up(&mut self) {
        self.due = None;
    }
}
