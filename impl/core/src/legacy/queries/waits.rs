//! The queries that wait for a change, indexed by connection, by query and by deadline.

use super::{BlockingQuery, Query};
use crate::balance::filter::Filter;
use crate::legacy::{keys, registry};
use quorate_machine::Connection;
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Bound,
};

/// A waiting query.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Wait {
    question: Query,
    after: u64,
    until_ms: Option<u64>,
}

/// All waiting queries, at most one per connection.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Waits {
    waits: BTreeMap<Connection, Wait>,
    /// The connections that wait on each query.
    by_question: BTreeMap<Query, BTreeSet<Connection>>,
    /// The connections whose query has a timeout, sorted by deadline.
    by_time: BTreeSet<(u64, Connection)>,
}

impl Waits {
    /// The waiting connections, each with its query and the index that its client already has.
    pub(super) fn iter(&self) -> impl Iterator<Item = (Connection, &Query, u64)> {
        self.waits.iter().map(|(on, wait)| (*on, &wait.question, wait.after))
    }

    /// All distinct waiting queries.
    pub(super) fn questions(&self) -> Vec<Query> {
        self.by_question.keys().cloned().collect()
    }

    /// The waiting queries that these changes affect. Each query is listed once, even if thousands of the
    /// changed keys match it.
    pub(super) fn concerned(&self, changes: &[Query]) -> Vec<Query> {
        if let [changed] = changes {
            return self.touched(changed);
        }
        let mut listed = BTreeSet::new();
        let touched = changes.iter().flat_map(|changed| self.touched(changed));
        touched.filter(|question| listed.insert(question.clone())).collect()
    }

    /// The waiting queries that one change affects.
    fn touched(&self, changed: &Query) -> Vec<Query> {
        let (mut touched, folders) = match changed {
            Query::Keys(keys::Query::Key(key)) => (Vec::new(), self.folders(key)),
            _ => (self.filtered(changed), Vec::new()),
        };
        touched.extend(self.by_question.get_key_value(changed).map(|(question, _)| question.clone()));
        touched.extend(folders.into_iter().rev());
        touched
    }

    /// The waiting prefix queries that match this key, longest prefix first. The search visits neither
    /// unrelated queries nor prefixes without a waiting client.
    fn folders(&self, key: &str) -> Vec<Query> {
        let below = |start: &str| Query::Keys(keys::Query::Below(start.to_owned()));
        let (first, mut last, mut found) = (below(""), Bound::Included(below(key)), Vec::new());
        while let Some((question, _)) =
            self.by_question.range((Bound::Included(&first), last.as_ref())).next_back()
        {
            let Query::Keys(keys::Query::Below(start)) = question else { break };
            last = if key.starts_with(&**start) {
                found.push(question.clone());
                Bound::Excluded(question.clone())
            } else {
                let both = key.char_indices().zip(start.chars());
                let shared = both.take_while(|((_, own), other)| own == other).last();
                Bound::Included(below(shared.map_or("", |((at, own), _)| &key[..at + own.len_utf8()])))
            };
        }
        found
    }

    /// The waiting queries that apply a filter to this list of instances.
    fn filtered(&self, list: &Query) -> Vec<Query> {
        let Query::Registry(registry::Query::Instances(set)) = list else { return Vec::new() };
        // The default filter sorts first.
        let from = Query::Registry(registry::Query::Filtered(set.clone(), Filter::default()));
        let is_part = |question: &&Query| matches!(question, Query::Registry(registry::Query::Filtered(of, _)) if of == set);
        self.by_question.range(from..).map(|(question, _)| question).take_while(is_part).cloned().collect()
    }

    /// The connections that wait on this query and whose client has an index below `index()`.
    pub(super) fn with_less(&self, question: &Query, index: impl FnOnce() -> u64) -> Vec<Connection> {
        let Some(all) = self.by_question.get(question) else { return Vec::new() };
        let index = index();
        let has_less = |on: &&Connection| self.waits.get(on).is_some_and(|wait| wait.after < index);
        all.iter().filter(has_less).copied().collect()
    }

    /// A connection whose query has timed out, if there is one.
    pub(super) fn overdue(&self, now_ms: u64) -> Option<Connection> {
        self.by_time.first().filter(|(until, _)| *until <= now_ms).map(|(_, on)| *on)
    }

    /// Adds a waiting query. The connection must not have one already.
    pub(super) fn add(&mut self, on: Connection, ask: BlockingQuery, until_ms: Option<u64>) {
        let BlockingQuery { question, after, .. } = ask;
        self.by_question.entry(question.clone()).or_default().insert(on);
        self.by_time.extend(until_ms.map(|until| (until, on)));
        self.waits.insert(on, Wait { question, after, until_ms });
    }

    /// Removes this connection's waiting query, if it has one.
    pub(super) fn remove(&mut self, on: Connection) {
        let Some(Wait { question, until_ms, .. }) = self.waits.remove(&on) else { return };
        if let Some(until) = until_ms {
            self.by_time.remove(&(until, on));
        }
        if let Some(all) = self.by_question.get_mut(&question) {
            all.remove(&on);
            if all.is_empty() {
                self.by_question.remove(&question);
            }
        }
    }

    /// Panics if the indexes disagree with the waiting queries.
    pub(super) fn check_invariants(&self) {
        for (on, wait) in &self.waits {
            let is_listed = self.by_question.get(&wait.question).is_some_and(|all| all.contains(on));
            let is_timed = wait.until_ms.is_none_or(|until| self.by_time.contains(&(until, *on)));
            assert!(is_listed && is_timed, "the waiting query of {on} is missing from an index");
        }
        let listed: usize = self.by_question.values().map(BTreeSet::len).sum();
        let timed = self.waits.values().filter(|wait| wait.until_ms.is_some()).count();
        assert_eq!(
            (listed, self.by_time.len()),
            (self.waits.len(), timed),
            "an index has an entry without a waiting query"
        );
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use quorate_machine::NodeId;

    #[test]
    fn a_folder_is_listed_once_however_many_of_its_keys_change() {
        let folder = Query::Keys(keys::Query::Below("jobs/".to_owned()));
        let mut waits = Waits::default();
        let ask =
            BlockingQuery { question: folder.clone(), after: u64::MAX, wait_ms: None, max_age_ms: None };
        waits.add(Connection { client: NodeId(1), number: 0 }, ask, None);
        let changes = ["jobs/1", "other", "jobs/2"].map(|key| Query::Keys(keys::Query::Key(key.to_owned())));
        assert_eq!(waits.concerned(&changes), [folder]);
    }
}
