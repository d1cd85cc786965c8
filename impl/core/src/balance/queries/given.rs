//! The answers that were given since the last entry of the log.

use super::{Answer, Query};
use std::{
    collections::BTreeMap,
    hash::{Hash, Hasher},
    sync::Arc,
};

/// Answers by question. Clients that were told of one change ask again one by one, and may come after the next: so they share its
/// answer too.
///
/// The answers follow from the state of the log. So a server that has them behaves as one that has not, and compares and hashes alike.
#[derive(Clone, Debug, Default)]
pub(super) struct Given {
    /// The place in the log to which they belong.
    applied: u64,
    answers: BTreeMap<Query, Arc<Answer>>,
}

impl Given {
    /// The answer of the state after the entries before `applied`.
    pub(super) fn answer(
        &mut self,
        applied: u64,
        question: &Query,
        query: impl FnOnce() -> Answer,
    ) -> Arc<Answer> {
        if self.applied != applied {
            *self = Given { applied, answers: BTreeMap::new() };
        }
        Arc::clone(self.answers.entry(question.clone()).or_insert_with(|| Arc::new(query())))
    }

    /// Gives back the memory.
    pub(super) fn forget(&mut self) {
        self.answers.clear();
    }
}

impl PartialEq for Given {
    fn eq(&self, _: &Given) -> bool {
        true
    }
}

impl Eq for Given {}

impl Hash for Given {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}
