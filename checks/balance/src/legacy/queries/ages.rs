//! Tracks the freshness of answers for clients that set a maximum age: the freshness that the client
//! requires, and the age that the server reports.

use quorate_core::balance::store::Query;
use quorate_flat::Map;
use quorate_machine::{Connection, NodeId};
use serde::Serialize;

/// The freshness that each client requires, and the servers' clocks.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Ages {
    /// The query on each connection, and the lowest index that its answer may have.
    asked: Map<Connection, (Query, u64)>,
    clocks: Map<NodeId, Clock>,
    /// Whether every answer was as fresh as its server said; `None` if no server has stated an age.
    pub are_true: Option<bool>,
}

/// The monotonic clock of a server. It sums the increases of the time inputs, and ignores any decrease.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Clock {
    noted_ms: u64,
    now_ms: u64,
    /// The length of the log at each reading of this clock.
    lengths: Map<u64, u64>,
}

impl Ages {
    /// Records a query whose next answer must have index `least` or higher.
    #[inline]
    pub(super) fn ask(&mut self, on: Connection, question: &Query, least: u64) {
        self.asked.retain(|other, _| other.client != on.client);
        self.asked.insert(on, (question.clone(), least));
    }

    /// The length that the log had `age_ms` ago, by the clock of server `at`.
    #[inline]
    pub(super) fn length(&self, at: NodeId, age_ms: u64) -> u64 {
        let Some(clock) = self.clocks.get(&at) else { return 0 };
        let since = clock.now_ms.saturating_sub(age_ms);
        clock.lengths.range(..=since).next_back().map_or(0, |(_, length)| *length)
    }

    /// Records that server `at` receives the time input `ms` while the log has `length` entries.
    #[inline]
    pub(super) fn time(&mut self, at: NodeId, ms: u64, length: u64) {
        if self.asked.is_empty() {
            return;
        }
        let clock = self.clocks.entry(at).or_default();
        let passed = ms.saturating_sub(std::mem::replace(&mut clock.noted_ms, ms));
        if passed > 0 {
            clock.now_ms += passed;
            clock.lengths.insert(clock.now_ms, length);
        }
    }

    /// Records that server `at` has crashed, which resets its clock.
    #[inline]
    pub(super) fn restart(&mut self, at: NodeId) {
        self.clocks.remove(&at);
    }

    /// The query on this connection, if its client sets a maximum age.
    #[inline]
    pub(super) fn question(&self, on: Connection) -> Option<&Query> {
        self.asked.get(&on).map(|(question, _)| question)
    }

    /// The lowest index that the next answer on this connection may have, if its client sets a maximum age.
    #[inline]
    pub(super) fn least(&self, on: Connection) -> Option<u64> {
        self.asked.get(&on).map(|(_, least)| *least)
    }
}
