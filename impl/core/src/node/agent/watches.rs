//! Blocking queries. They are grouped by topic, so a change costs nothing for other watchers, and a result is computed once for a group.

use super::host::Host;
use super::message::{CatalogReply, Consistency};
use crate::balance::catalog::{Key, Query, Topic};
use quorate_machine::{Connection, Replicated};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub(super) struct Watches {
    groups: BTreeMap<Key, Group>,
    watchers: BTreeMap<Connection, (Key, Consistency)>,
}

#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
struct Group {
    query: Query,
    /// The query's index when the last of them began to wait. It can rise without a change, when tombstones are dropped.
    index: u64,
    watchers: BTreeSet<Connection>,
}

fn result(query: &Query, host: &Host) -> CatalogReply {
    CatalogReply::Found(host.catalog.index(query), host.catalog.query(query).into())
}

impl Watches {
    pub(super) fn add(
        &mut self,
        on: Connection,
        query: Query,
        consistency: Consistency,
        seen: u64,
        host: &mut Host,
    ) {
        let index = host.catalog.index(&query);
        if index > seen {
            return host.reply(on, result(&query, host));
        }

        let topic = query.topic();
        self.watchers.insert(on, (topic.clone(), consistency));
        let group = self.groups.entry(topic).or_insert(Group { query, index, watchers: BTreeSet::new() });
        group.index = index;
        group.watchers.insert(on);
    }

    pub(super) fn remove(&mut self, on: Connection) {
        let Some((topic, _)) = self.watchers.remove(&on) else { return };
        let Some(group) = self.groups.get_mut(&topic) else { return };
        group.watchers.remove(&on);
        if group.watchers.is_empty() {
            self.groups.remove(&topic);
        }
    }

    /// Answers the watchers of a topic that has changed, and for a key also those of its prefixes.
    pub(super) fn wake(&mut self, topic: &Key, host: &mut Host) {
        self.answer(topic, host);
        let Some(mut key) = Topic::Entry.text_of(topic) else { return };
        // The last watched prefix up to the key either begins the key, or shows how much of the key any other can share.
        while let Some((last, _)) = self.groups.range(..=Topic::Prefix.verbatim(key)).next_back()
            && let Some(prefix) = Topic::Prefix.text_of(last)
        {
            match key.char_indices().zip(prefix.chars()).find(|((_, ours), theirs)| ours != theirs) {
                Some(((shared, _), _)) => key = &key[..shared],
                None => self.answer(&last.clone(), host),
            }
        }
    }

    /// Answers the watchers whose indexes have changed.
    pub(super) fn wake_changed(&mut self, host: &mut Host) {
        let changed = self.groups.iter().filter(|(_, group)| host.catalog.index(&group.query) != group.index);
        let topics: Vec<Key> = changed.map(|(topic, _)| topic.clone()).collect();
        for topic in topics.iter() {
            self.answer(topic, host);
        }
    }

    /// Ends the watches that need a quorum.
    pub(super) fn interrupt(&mut self, host: &mut Host) {
        let fresh = self.watchers.iter().filter(|(_, (_, consistency))| *consistency != Consistency::Stale);
        for on in fresh.map(|(on, _)| *on).collect::<Vec<_>>() {
            self.remove(on);
            host.reply(on, CatalogReply::Interrupted);
        }
    }

    fn answer(&mut self, topic: &Key, host: &mut Host) {
        let Some(group) = self.groups.remove(topic) else { return };
        let reply = result(&group.query, host);
        for on in group.watchers {
            self.watchers.remove(&on);
            host.reply(on, reply.clone());
        }
    }
}
