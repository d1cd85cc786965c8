//! How old the state here may be, and the clients that accept no older one.
//!
//! A command that this server proposes and has applied shows that its state has every command that was answered anywhere before
//! the proposal. If a client wants to know and there is none, a command that changes nothing is proposed for all who ask.

use super::BlockingQuery;
use quorate_machine::Connection;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A question.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub(super) struct Asked {
    pub(super) ask: BlockingQuery,
    /// The end of its wait.
    pub(super) until_ms: Option<u64>,
}

/// The age of the state here.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Freshness {
    /// The state has every command that was answered before this time.
    since_ms: Option<u64>,
    /// The number of the command that changes nothing, while it is under way.
    running: Option<u64>,
    /// Those who asked before it was proposed.
    before: BTreeMap<Connection, Asked>,
    /// Those who have asked since.
    next: BTreeMap<Connection, Asked>,
}

impl Freshness {
    /// The most that the state is behind. `None` if that is not known, or if the clock stands still.
    pub(super) fn age_ms(&self, now_ms: u64) -> Option<u64> {
        let is_running = now_ms > 0 && now_ms < u64::MAX;
        self.since_ms.filter(|_| is_running).map(|since| now_ms.saturating_sub(since))
    }

    /// Is the state new enough for this question, which is asked now?
    pub(super) fn is_enough(&self, ask: &BlockingQuery, now_ms: u64) -> bool {
        match ask.max_age_ms {
            None => true,
            // The clock is too coarse: a command may have been answered since, at the same time.
            Some(0) => false,
            Some(most) => self.age_ms(now_ms).is_some_and(|age| age <= most.into()),
        }
    }

    /// A client has to wait until the state is known to be new enough.
    pub(super) fn add(&mut self, on: Connection, asked: Asked) {
        self.next.insert(on, asked);
    }

    /// If somebody waits and nothing is under way, this command begins for all of them. Returns whether it does.
    pub(super) fn begin(&mut self, number: u64) -> bool {
        let is_wanted = self.running.is_none() && !self.next.is_empty();
        if is_wanted {
            (self.running, self.before) = (Some(number), std::mem::take(&mut self.next));
        }
        is_wanted
    }

    /// A command that was proposed at this time is applied.
    pub(super) fn has_all_before(&mut self, at_ms: u64) {
        self.since_ms = self.since_ms.max(Some(at_ms));
    }

    /// The command that changes nothing is over. Returns those who asked before it.
    pub(super) fn end(&mut self) -> BTreeMap<Connection, Asked> {
        self.running = None;
        std::mem::take(&mut self.before)
    }

    /// Nobody asks on this connection any more.
    pub(super) fn remove(&mut self, on: Connection) {
        self.before.remove(&on);
        self.next.remove(&on);
    }

    /// Removes those whose time is over, and returns their connections.
    pub(super) fn overdue(&mut self, now_ms: u64) -> Vec<Connection> {
        let is_over = |_: &Connection, asked: &mut Asked| asked.until_ms.is_some_and(|until| until <= now_ms);
        let over = self.before.extract_if(.., is_over).chain(self.next.extract_if(.., is_over));
        over.map(|(on, _)| on).collect()
    }
}
