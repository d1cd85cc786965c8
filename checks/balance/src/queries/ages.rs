//! How new an answer has to be, and how old its server says it is. Only clients that set a bound are followed.

use quorate_core::balance::store::Query;
use quorate_flat::Map;
use quorate_machine::{Connection, NodeId};
use serde::Serialize;

/// The ages of answers.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
pub struct Ages {
    /// The question of each client, and the least index that the answer may have.
    asked: Map<Connection, (Query, u64)>,
    clocks: Map<NodeId, Clock>,
    /// Whether every answer was as new as its server said; `None` if none has said so.
    pub are_true: Option<bool>,
}

/// The clock of a server, which adds up its steps forward.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize)]
struct Clock {
    noted_ms: u64,
    now_ms: u64,
    /// The length of the log when each time began.
    lengths: Map<u64, u64>,
}

impl Ages {
    /// A client asks, and its next answer has this index or a greater one.
    pub(super) fn ask(&mut self, on: Connection, question: &Query, least: u64) {
        self.asked.retain(|other, _| other.client != on.client);
        self.asked.insert(on, (question.clone(), least));
    }

    /// The length of the log at the time when a state of this age was the newest, by the clock of a server.
    pub(super) fn length(&self, at: NodeId, age_ms: u64) -> u64 {
        let Some(clock) = self.clocks.get(&at) else { return 0 };
        let since = clock.now_ms.saturating_sub(age_ms);
        clock.lengths.range(..=since).next_back().map_or(0, |(_, length)| *length)
    }

    /// The process around this server notes the time, while the log has this length.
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

    /// This server has lost its memory.
    pub(super) fn restart(&mut self, at: NodeId) {
        self.clocks.remove(&at);
    }

    /// The question on this connection, if its client sets a bound.
    pub(super) fn question(&self, on: Connection) -> Option<&Query> {
        self.asked.get(&on).map(|(question, _)| question)
    }

    /// The least index that the next answer on this connection may have, if its client sets a bound.
    pub(super) fn least(&self, on: Connection) -> Option<u64> {
        self.asked.get(&on).map(|(_, least)| *least)
    }
}
