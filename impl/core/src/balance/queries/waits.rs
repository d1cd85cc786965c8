//! The clients that wait for a change, by connection, by question and by time.

use super::{BlockingQuery, Query};
use crate::balance::{filter::Filter, keys, registry};
use quorate_machine::Connection;
use serde::{Deserialize, Serialize};
use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Bound,
};

/// A question that waits.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Wait {
    question: Query,
    after: u64,
    until_ms: Option<u64>,
}

/// Everybody who waits, at most once on each connection.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Waits {
    waits: BTreeMap<Connection, Wait>,
    /// The clients that wait for each answer.
    by_question: BTreeMap<Query, BTreeSet<Connection>>,
    /// The clients whose wait has an end, by that time.
    by_time: BTreeSet<(u64, Connection)>,
}

impl Waits {
    /// The clients, each with its question and the index that it has.
    pub(super) fn iter(&self) -> impl Iterator<Item = (Connection, &Query, u64)> {
        self.waits.iter().map(|(on, wait)| (*on, &wait.question, wait.after))
    }

    /// Every question for whose answer somebody waits.
    pub(super) fn questions(&self) -> Vec<Query> {
        self.by_question.keys().cloned().collect()
    }

    /// The waiting questions that these changes affect. Each is listed once, although the end
    /// of a session may change thousands of keys in one folder.
    pub(super) fn concerned(&self, changes: &[Query]) -> Vec<Query> {
        if let [changed] = changes {
            return self.touched(changed);
        }
        let mut listed = BTreeSet::new();
        let touched = changes.iter().flat_map(|changed| self.touched(changed));
        touched.filter(|question| listed.insert(question.clone())).collect()
    }

    /// As [`Waits::concerned`], for one change.
    fn touched(&self, changed: &Query) -> Vec<Query> {
        let (mut touched, folders) = match changed {
            Query::Keys(keys::Query::Key(key)) => (Vec::new(), self.folders(key)),
            _ => (self.filtered(changed), Vec::new()),
        };
        touched.extend(self.by_question.get_key_value(changed).map(|(question, _)| question.clone()));
        touched.extend(folders.into_iter().rev());
        touched
    }

    /// Every question about keys that begin as this one does, the longest beginning first. The questions in between are passed over, and so are the beginnings
    /// for which nobody waits.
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

    /// Every question about a part of this list for whose answer somebody waits.
    fn filtered(&self, list: &Query) -> Vec<Query> {
        let Query::Registry(registry::Query::Instances(set)) = list else { return Vec::new() };
        // The default is the least filter.
        let from = Query::Registry(registry::Query::Filtered(set.clone(), Filter::default()));
        let is_part = |question: &&Query| matches!(question, Query::Registry(registry::Query::Filtered(of, _)) if of == set);
        self.by_question.range(from..).map(|(question, _)| question).take_while(is_part).cloned().collect()
    }

    /// The clients that wait for this answer and have an earlier one than `index()`.
    pub(super) fn with_less(&self, question: &Query, index: impl FnOnce() -> u64) -> Vec<Connection> {
        let Some(all) = self.by_question.get(question) else { return Vec::new() };
        let index = index();
        let has_less = |on: &&Connection| self.waits.get(on).is_some_and(|wait| wait.after < index);
        all.iter().filter(has_less).copied().collect()
    }

    /// Somebody whose time is over.
    pub(super) fn overdue(&self, now_ms: u64) -> Option<Connection> {
        self.by_time.first().filter(|(until, _)| *until <= now_ms).map(|(_, on)| *on)
    }

    /// A client waits, on a connection on which nobody does.
    pub(super) fn add(&mut self, on: Connection, ask: BlockingQuery, until_ms: Option<u64>) {
        let BlockingQuery { question, after, .. } = ask;
        self.by_question.entry(question.clone()).or_default().insert(on);
        self.by_time.extend(until_ms.map(|until| (until, on)));
        self.waits.insert(on, Wait { question, after, until_ms });
    }

    /// Nobody waits on this connection any more.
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

    /// Panics if somebody waits and is not listed, or is listed and does not wait.
    pub(super) fn check_invariants(&self) {
        for (on, wait) in &self.waits {
            let is_listed = self.by_question.get(&wait.question).is_some_and(|all| all.contains(on));
            let is_timed = wait.until_ms.is_none_or(|until| self.by_time.contains(&(until, *on)));
            assert!(is_listed && is_timed, "{on} waits and is not listed");
        }
        let listed: usize = self.by_question.values().map(BTreeSet::len).sum();
        let timed = self.waits.values().filter(|wait| wait.until_ms.is_some()).count();
        assert_eq!((listed, self.by_time.len()), (self.waits.len(), timed), "somebody is listed for nothing");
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
