//! A cache of the answers computed since the last log entry.

use super::{Answer, Query};
use std::{
    collections::BTreeMap,
    hash::{Hash, Hasher},
    sync::Arc,
};

/// The cached answer to each query. After a change, the woken clients send their next queries one by one, and
/// another change may come first. The cache lets those clients share one computed answer.
///
/// The answers are derived from the replicated state and do not affect behaviour, so `Eq` and `Hash` ignore
/// them.
#[derive(Clone, Debug, Default)]
pub(super) struct AnswerCache {
    /// The number of applied log entries when the answers were computed.
    applied: u64,
    answers: BTreeMap<Query, Arc<Answer>>,
}

impl AnswerCache {
    /// The answer for the state after `applied` entries, computed on a cache miss.
    pub(super) fn answer(
        &mut self,
        applied: u64,
        question: &Query,
        query: impl FnOnce() -> Answer,
    ) -> Arc<Answer> {
        if self.applied != applied {
            *self = AnswerCache { applied, answers: BTreeMap::new() };
        }
        Arc::clone(self.answers.entry(question.clone()).or_insert_with(|| Arc::new(query())))
    }

    /// Empties the cache.
    pub(super) fn forget(&mut self) {
        self.answers.clear();
    }
}

impl PartialEq for AnswerCache {
    fn eq(&self, _: &AnswerCache) -> bool {
        true
    }
}

impl Eq for AnswerCache {}

impl Hash for AnswerCache {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}
