//! The watches of blocking queries. Watches are grouped by topic, so that a change touches only the watchers
//! of its topic, and the result is computed once for all watchers of a topic.
//!
//! A *topic* names the part of the catalog that a query reads. `seen` is the index of the result that the
//! client already has. `Host` is the agent's view of its node.

use super::host::Host;
use crate::catalog::{Key, Query, Topic};
use crate::node::catalog_message::{CatalogReply, Consistency};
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
    /// The query's catalog index when the newest watcher was added. Earlier watchers may have seen a lower
    /// index for the same result, because dropping tombstones can raise the index without changing the
    /// result.
    index: u64,
    watchers: BTreeSet<Connection>,
}

fn result(query: &Query, host: &Host) -> CatalogReply {
    CatalogReply::Found(host.catalog.index(query), host.catalog.query(query).into())
}

/// The byte offset of the first character that differs; `None` if one text is a prefix of the other.
fn first_difference(left: &str, right: &str) -> Option<usize> {
    for ((offset, left_char), right_char) in left.char_indices().zip(right.chars()) {
        if left_char != right_char {
            return Some(offset);
        }
    }
    None
}

impl Watches {
    /// Answers the query at once if its index is above `seen`, and otherwise when its topic changes.
    pub(super) fn add(
        &mut self,
        connection: Connection,
        query: Query,
        consistency: Consistency,
        seen: u64,
        host: &mut Host,
    ) {
        let index = host.catalog.index(&query);
        if index > seen {
            host.reply(connection, result(&query, host));
            return;
        }

        let topic = query.topic();
        self.watchers.insert(connection, (topic.clone(), consistency));

        let group = self.groups.entry(topic).or_insert(Group { query, index, watchers: BTreeSet::new() });
        group.index = index;
        group.watchers.insert(connection);
    }

    /// Cancels the connection's watch without a reply, and drops the topic's group of watchers if none is
    /// left.
    pub(super) fn remove(&mut self, connection: Connection) {
        let Some((topic, _)) = self.watchers.remove(&connection) else { return };
        let Some(group) = self.groups.get_mut(&topic) else { return };

        group.watchers.remove(&connection);
        if group.watchers.is_empty() {
            self.groups.remove(&topic);
        }
    }

    /// Answers the watchers of a topic that has changed. If the topic is a key, also answers the watchers of
    /// every prefix of that key.
    pub(super) fn wake(&mut self, topic: &Key, host: &mut Host) {
        self.answer(topic, host);
        let Some(mut key) = Topic::Entry.text_of(topic) else { return };

        // Visit the watched prefixes in descending order, starting at the key. If a prefix matches the key,
        // answer its watchers, which removes the prefix from `groups`. If a prefix does not match, truncate
        // the key to the part that the two have in common, because no remaining match can be longer than
        // that.
        while let Some((last, _)) = self.groups.range(..=Topic::Prefix.verbatim(key)).next_back()
            && let Some(prefix) = Topic::Prefix.text_of(last)
        {
            match first_difference(key, prefix) {
                Some(shared) => key = &key[..shared],
                None => self.answer(&last.clone(), host),
            }
        }
    }

    /// Answers the watchers of every query whose index has changed since the newest of those watchers was
    /// added.
    pub(super) fn wake_changed(&mut self, host: &mut Host) {
        let changed = self.groups.iter().filter(|(_, group)| host.catalog.index(&group.query) != group.index);
        let topics: Vec<Key> = changed.map(|(topic, _)| topic.clone()).collect();
        for topic in &topics {
            self.answer(topic, host);
        }
    }

    /// Ends all watches except those with `Consistency::Stale`, and replies `Interrupted`. Called while the
    /// node has no quorum.
    pub(super) fn interrupt(&mut self, host: &mut Host) {
        let fresh = self.watchers.iter().filter(|(_, (_, consistency))| *consistency != Consistency::Stale);
        let connections: Vec<Connection> = fresh.map(|(connection, _)| *connection).collect();

        for connection in connections {
            self.remove(connection);
            host.reply(connection, CatalogReply::Interrupted);
        }
    }

    /// Sends the current result to all watchers of exactly this topic, which ends their watches.
    fn answer(&mut self, topic: &Key, host: &mut Host) {
        let Some(group) = self.groups.remove(topic) else { return };
        let reply = result(&group.query, host);
        for connection in group.watchers {
            self.watchers.remove(&connection);
            host.reply(connection, reply.clone());
        }
    }
}
