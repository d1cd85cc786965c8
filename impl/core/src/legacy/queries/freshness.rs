//! How stale this server's state may be, and the queries that wait for fresher state.
//!
//! Once a command that this server proposed is applied, the local state includes every command that was
//! acknowledged anywhere before the proposal. If queries need fresher state than that, one no-op is proposed
//! for all of them.

use super::BlockingQuery;
use quorate_machine::Connection;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A query that has not been answered yet.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct PendingQuery {
    pub(super) ask: BlockingQuery,
    /// When the query times out.
    pub(super) until_ms: Option<u64>,
}

/// Tracks the staleness of the local state.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Freshness {
    /// The state includes every command that was acknowledged before this time.
    since_ms: Option<u64>,
    /// The sequence number of the no-op command that is in flight to confirm freshness, if any.
    running: Option<u64>,
    /// The queries that the no-op in flight will confirm, because they arrived before it was proposed.
    before: BTreeMap<Connection, PendingQuery>,
    /// The queries that wait for the next no-op.
    next: BTreeMap<Connection, PendingQuery>,
}

impl Freshness {
    /// An upper bound on the state's staleness. `None` if it is unknown, or if the clock is not running.
    pub(super) fn age_ms(&self, now_ms: u64) -> Option<u64> {
        let is_running = now_ms > 0 && now_ms < u64::MAX;
        self.since_ms.filter(|_| is_running).map(|since| now_ms.saturating_sub(since))
    }

    /// Whether the state is fresh enough for a query that arrives now.
    pub(super) fn is_enough(&self, ask: &BlockingQuery, now_ms: u64) -> bool {
        match ask.max_age_ms {
            None => true,
            // A staleness of 0 always needs a no-op. A command may have been acknowledged within this millisecond.
            Some(0) => false,
            Some(most) => self.age_ms(now_ms).is_some_and(|age| age <= most.into()),
        }
    }

    /// Queues a query until the state is known to be fresh enough.
    pub(super) fn add(&mut self, on: Connection, pending: PendingQuery) {
        self.next.insert(on, pending);
    }

    /// Marks a no-op with this sequence number as in flight, if queries are waiting and no other no-op is in
    /// flight. Returns whether the caller must propose the no-op.
    pub(super) fn begin(&mut self, number: u64) -> bool {
        let is_wanted = self.running.is_none() && !self.next.is_empty();
        if is_wanted {
            (self.running, self.before) = (Some(number), std::mem::take(&mut self.next));
        }
        is_wanted
    }

    /// Records that the state is fresh as of `at_ms`, because a command proposed at that time has been applied.
    pub(super) fn has_all_before(&mut self, at_ms: u64) {
        self.since_ms = self.since_ms.max(Some(at_ms));
    }

    /// Records that the no-op in flight was applied, and returns the queries that arrived before it was proposed.
    pub(super) fn end(&mut self) -> BTreeMap<Connection, PendingQuery> {
        self.running = None;
        std::mem::take(&mut self.before)
    }

    /// Drops this connection's query.
    pub(super) fn remove(&mut self, on: Connection) {
        self.before.remove(&on);
        self.next.remove(&on);
    }

    /// Removes the queries that have timed out, and returns their connections.
    pub(super) fn overdue(&mut self, now_ms: u64) -> Vec<Connection> {
        let is_over = |_: &Connection, pending: &mut PendingQuery| {
            pending.until_ms.is_some_and(|until| until <= now_ms)
        };
        let over = self.before.extract_if(.., is_over).chain(self.next.extract_if(.., is_over));
        over.map(|(on, _)| on).collect()
    }
}
