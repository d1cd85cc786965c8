//! The history of a run: the state after the whole log, and every answer that there was.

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

/// The history, which no server may know yet.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize)]
pub struct History {
    /// The state after the whole log.
    pub store: Store,
    /// The next place in the log.
    pub index: u64,
    /// For each question of a client, every answer by the entry that brought it about.
    answers: Vec<(Query, BTreeMap<u64, Answer>)>,
    /// The names of the commands that took effect, where a log may have one twice.
    done: BTreeSet<(u64, u64)>,
    /// How new the answers are.
    pub ages: Ages,
    /// The answers that each client has had, if its balancer is looked at.
    pub heard: Option<BTreeMap<NodeId, Vec<Arc<Answer>>>>,
}

impl Default for History {
    fn default() -> Self {
        History::of([list()])
    }
}

impl History {
    /// The history before anything has happened, for clients with these questions.
    pub fn of(questions: impl IntoIterator<Item = Query>) -> History {
        let store = Store::default();
        // 1 is the index of what never was.
        let first = |question: Query| {
            let answer = content(store.query(&question));
            (question, BTreeMap::from([(1, answer)]))
        };
        let answers = questions.into_iter().map(first).collect();
        History { store, index: 0, answers, done: BTreeSet::new(), ages: Ages::default(), heard: None }
    }

    /// The history before anything has happened, for clients with balancers.
    pub fn balanced() -> History {
        History { heard: Some(BTreeMap::new()), ..History::of([all()]) }
    }

    /// The next entry of the log.
    pub fn apply(&mut self, entry: &Entry<Command>) {
        if let Entry::Command { command, .. } = entry {
            self.store.apply(self.index, command);
            self.note();
        }
        self.index += 1;
    }

    /// The next entry of a log that may have a command twice.
    pub fn execute(&mut self, name: (u64, u64), command: &Command) {
        if self.done.insert(name) {
            self.store.apply(self.index, command);
            self.note();
        }
        self.index += 1;
    }

    /// Notes the answers that have changed. What their indices must be is told by their contents alone.
    fn note(&mut self) {
        for (question, answers) in &mut self.answers {
            let answer = content(self.store.query(question));
            if answers.last_key_value().is_none_or(|(_, last)| *last != answer) {
                answers.insert(self.index + 2, answer);
            }
        }
    }

    /// Every answer to this question, by its index.
    fn answers(&self, question: &Query) -> Option<&BTreeMap<u64, Answer>> {
        self.answers.iter().find(|(own, _)| own == question).map(|(_, answers)| answers)
    }

    /// Was this the answer at its index, and did it change there?
    pub fn has(&self, question: &Query, answer: &Answer) -> bool {
        let then = self.answers(question).and_then(|answers| answers.get(&answer.index()));
        then == Some(&content(answer.clone()))
    }

    /// Whether the entry at this place has changed the answer.
    pub fn changes(&self, place: u64, question: &Query) -> bool {
        self.answers(question).is_some_and(|answers| answers.contains_key(&(place + 2)))
    }

    /// The index of the last answer.
    pub fn last(&self, question: &Query) -> u64 {
        self.index_after(question, self.index)
    }

    /// The index of the answer after so many entries.
    pub(super) fn index_after(&self, question: &Query, length: u64) -> u64 {
        let last = self.answers(question).and_then(|answers| answers.range(..length + 2).next_back());
        last.map_or(0, |(index, _)| *index)
    }
}

// How new the answers are.
impl History {
    /// A client asks this server.
    pub(super) fn ask(&mut self, to: NodeId, on: Connection, ask: &BlockingQuery) {
        let Some(most) = ask.max_age_ms else { return };
        let length = if most == 0 { self.index } else { self.ages.length(to, most.into()) };
        let least = self.index_after(&ask.question, length);
        self.ages.ask(on, &ask.question, least);
    }

    /// This server answers.
    pub(super) fn reply(&mut self, at: NodeId, on: Connection, reply: &Reply) {
        let Reply::Changed { answer, age_ms: Some(age) } = reply else { return };
        let Some(question) = self.ages.question(on) else { return };
        let is_true = answer.index() >= self.index_after(question, self.ages.length(at, *age));
        self.ages.are_true = Some(is_true && self.ages.are_true != Some(false));
    }
}

/// The answer without its index.
fn content(answer: Answer) -> Answer {
    match answer {
        Answer::Registry(answer) => Answer::Registry(registry::Answer { index: 0, ..answer }),
        Answer::Keys(answer) => Answer::Keys(keys::Answer { index: 0, ..answer }),
    }
}

/// All instances of the service, also those that do not pass: the list that a balancer needs.
pub fn all() -> Query {
    registry::Query::Instances(Set { service: "web".into(), tag: None, is_passing: false }).into()
}

/// The instances of a service that pass: the list that clients watch unless their scope says otherwise.
pub fn list() -> Query {
    registry::Query::Instances(Set { service: "web".into(), tag: None, is_passing: true }).into()
}

#[doc(hidden)]
pub use crate::renamed::queries_history::*;
