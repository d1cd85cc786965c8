//! The history of a run: the state after the whole log, and every result that each query has had over time.

use super::ages::Ages;
use quorate::world::sequencer::Entry;
use quorate_core::balance::{
    keys,
    queries::{BlockingQuery, Reply},
    registry::{self, Set},
    store::{Answer, Command, Query, Store},
};
use quorate_machine::{Connection, NodeId, Replicated};
use serde::Serialize;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The ground truth of a run: the state after the whole log. The servers may lag behind it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct History {
    /// The state after the whole log.
    pub store: Store,
    /// The index of the next log entry.
    pub index: u64,
    /// For each client query, every result that it has had, keyed by the index of the log entry that produced
    /// it.
    answers: Vec<(Query, BTreeMap<u64, Answer>)>,
    /// The request ids of the commands that took effect, for logs that may contain duplicates.
    done: BTreeSet<(u64, u64)>,
    /// The freshness of the answers.
    pub ages: Ages,
    /// The answers that each client has received. Kept only in scopes that check the clients' balancers.
    pub heard: Option<BTreeMap<NodeId, Vec<Arc<Answer>>>>,
}

impl Default for History {
    #[inline]
    fn default() -> Self {
        History::of([list()])
    }
}

impl History {
    /// The initial history for clients with these queries.
    #[inline]
    pub fn of(questions: impl IntoIterator<Item = Query>) -> History {
        let store = Store::default();
        // Data that has never existed has index 1.
        let first = |question: Query| {
            let answer = content(store.query(&question));
            (question, BTreeMap::from([(1, answer)]))
        };
        let answers = questions.into_iter().map(first).collect();
        History { store, index: 0, answers, done: BTreeSet::new(), ages: Ages::default(), heard: None }
    }

    /// The initial history for clients with balancers.
    #[inline]
    pub fn balanced() -> History {
        History { heard: Some(BTreeMap::new()), ..History::of([all()]) }
    }

    /// Applies the next log entry.
    #[inline]
    pub fn apply(&mut self, entry: &Entry<Command>) {
        if let Entry::Command { command, .. } = entry {
            self.store.apply(self.index, command);
            self.note();
        }
        self.index += 1;
    }

    /// Applies the next log entry, skipping duplicates. `name` is the command's request id.
    #[inline]
    pub fn execute(&mut self, name: (u64, u64), command: &Command) {
        if self.done.insert(name) {
            self.store.apply(self.index, command);
            self.note();
        }
        self.index += 1;
    }

    /// Records each query result that has changed. Its index is computed here by comparing results,
    /// independently of the production code.
    #[inline]
    fn note(&mut self) {
        for (question, answers) in &mut self.answers {
            let answer = content(self.store.query(question));
            if answers.last_key_value().is_none_or(|(_, last)| *last != answer) {
                answers.insert(self.index + 2, answer);
            }
        }
    }

    /// Every answer to this query, by its index.
    #[inline]
    fn answers(&self, question: &Query) -> Option<&BTreeMap<u64, Answer>> {
        self.answers.iter().find(|(own, _)| own == question).map(|(_, answers)| answers)
    }

    /// Whether `answer` is genuine: the log entry at its index changed the query's result to exactly
    /// `answer`.
    #[inline]
    pub fn has(&self, question: &Query, answer: &Answer) -> bool {
        let then = self.answers(question).and_then(|answers| answers.get(&answer.index()));
        then == Some(&content(answer.clone()))
    }

    /// Whether the log entry at `position` changed the answer to the query.
    #[inline]
    pub fn changes(&self, position: u64, question: &Query) -> bool {
        self.answers(question).is_some_and(|answers| answers.contains_key(&(position + 2)))
    }

    /// The index of the latest answer to the query.
    #[inline]
    pub fn last(&self, question: &Query) -> u64 {
        self.index_after(question, self.index)
    }

    /// The index of the query's result after the first `length` log entries.
    #[inline]
    pub(super) fn index_after(&self, question: &Query, length: u64) -> u64 {
        let last = self.answers(question).and_then(|answers| answers.range(..length + 2).next_back());
        last.map_or(0, |(index, _)| *index)
    }
}

// Methods that track the freshness of answers.
impl History {
    /// Records that a client sends a query to server `to`.
    #[inline]
    pub(super) fn ask(&mut self, to: NodeId, on: Connection, ask: &BlockingQuery) {
        let Some(max_age_ms) = ask.max_age_ms else { return };
        let length = if max_age_ms == 0 { self.index } else { self.ages.length(to, max_age_ms.into()) };
        let least = self.index_after(&ask.question, length);
        self.ages.ask(on, &ask.question, least);
    }

    /// Records a reply of server `at`.
    #[inline]
    pub(super) fn reply(&mut self, at: NodeId, on: Connection, reply: &Reply) {
        let Reply::Changed { answer, age_ms: Some(age) } = reply else { return };
        let Some(question) = self.ages.question(on) else { return };
        let is_true = answer.index() >= self.index_after(question, self.ages.length(at, *age));
        self.ages.are_true = Some(is_true && self.ages.are_true != Some(false));
    }
}

/// The answer without its index.
#[inline]
fn content(answer: Answer) -> Answer {
    match answer {
        Answer::Registry(answer) => Answer::Registry(registry::Answer { index: 0, ..answer }),
        Answer::Keys(answer) => Answer::Keys(keys::Answer { index: 0, ..answer }),
    }
}

/// The query for all instances of the service, healthy or not, which a balancer needs.
#[inline]
pub fn all() -> Query {
    registry::Query::Instances(Set { service: "web".into(), tag: None, is_passing: false }).into()
}

/// The query for the passing instances of the service. Clients watch it unless their scope says otherwise.
#[inline]
pub fn list() -> Query {
    registry::Query::Instances(Set { service: "web".into(), tag: None, is_passing: true }).into()
}

#[doc(hidden)]
pub use crate::renamed::queries_history::*;
