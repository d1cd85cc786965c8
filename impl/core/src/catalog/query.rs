//! Reads, and the indexes by which blocking queries detect a change.

use super::Catalog;
use super::record::{Check, Entry, Name, Node, Record, Service, Session};
use super::row::{Key, Table, Topic};
use crate::balance::health::Status;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A read.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Query {
    /// All nodes.
    Nodes,
    /// This node and its instances, without checks.
    Node(Name),
    /// All instances, without checks.
    Services,
    /// The instances of this service, without checks.
    Service(Name),
    /// The instances of this service, with checks.
    Health(Name),
    /// The instance with this node and id, with checks.
    Instance(Name, Name),
    /// All checks.
    Checks,
    /// The checks of this node and of its instances.
    NodeChecks(Name),
    /// This key.
    Entry(Name),
    /// The keys with this prefix.
    Prefix(Name),
    /// All sessions.
    Sessions,
    /// This session.
    Session(Name),
}

/// The result of a query. Lists are sorted by node and id, or by key.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Found {
    /// The nodes.
    pub nodes: Vec<Arc<Node>>,
    /// The instances.
    pub instances: Vec<Instance>,
    /// The checks, each with its node.
    pub checks: Vec<(Arc<Node>, Arc<Check>)>,
    /// The keys.
    pub entries: Vec<Arc<Entry>>,
    /// The sessions.
    pub sessions: Vec<Arc<Session>>,
}

/// An instance, with what belongs to it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Instance {
    /// Its node.
    pub node: Arc<Node>,
    /// The instance.
    pub service: Arc<Service>,
    /// The checks of its node, and then its own.
    pub checks: Vec<Arc<Check>>,
}

impl Instance {
    /// The worst status of its checks.
    pub fn status(&self) -> Status {
        self.checks.iter().map(|check| check.status).max().unwrap_or(Status::Passing)
    }

    /// Its weight for that status; `None` if it must get no traffic.
    pub fn weight(&self) -> Option<u16> {
        match self.status() {
            Status::Passing => Some(self.service.passing_weight),
            Status::Warning => Some(self.service.warning_weight),
            Status::Critical => None,
        }
    }

    /// Its own address, or else its node's.
    pub fn address(&self) -> &Name {
        if self.service.address.is_empty() { &self.node.address } else { &self.service.address }
    }

    /// Whether it has this tag, in any case.
    pub fn has_tag(&self, tag: &str) -> bool {
        self.service.tags.iter().any(|candidate| candidate.eq_ignore_ascii_case(tag))
    }
}

impl Query {
    /// Two queries with the same topic have the same result.
    pub(crate) fn topic(&self) -> Key {
        match self {
            Query::Nodes => Topic::Nodes.key(&[]),
            Query::Node(name) => Topic::Node.key(&[name]),
            Query::Services => Topic::Services.key(&[]),
            Query::Service(name) => Topic::Service.key(&[name]),
            Query::Health(name) => Topic::Health.key(&[name]),
            Query::Instance(node, id) => Topic::Instance.key(&[node, id]),
            Query::Checks => Topic::Checks.key(&[]),
            Query::NodeChecks(node) => Topic::NodeChecks.key(&[node]),
            Query::Entry(key) => Topic::Entry.verbatim(key),
            Query::Prefix(prefix) => Topic::Prefix.verbatim(prefix),
            Query::Sessions => Topic::Sessions.key(&[]),
            Query::Session(id) => Topic::Session.key(&[id]),
        }
    }
}

impl Catalog {
    /// The index of the last transaction that changed the query's result; at least 1.
    ///
    /// To bound its memory, the catalog drops all tombstones and change indexes once it has more than 65,536. The indexes of all queries
    /// but those for an existing key then rise to that transaction's, although their results are the same.
    pub fn index(&self, query: &Query) -> u64 {
        let of_topic = || self.topics.get(&query.topic()).copied().unwrap_or(self.head.floor);
        match query {
            Query::Entry(key) => self.entry(key).map_or_else(of_topic, |entry| entry.indexes.modified),
            Query::Prefix(prefix) => {
                // The newest write or deletion under the prefix. A deleted key leaves its index as a tombstone in `topics`.
                let deleted = Topic::Entry.verbatim(prefix).scan(&self.topics).copied();
                self.entries(prefix)
                    .map(|entry| entry.indexes.modified)
                    .chain(deleted)
                    .fold(self.head.floor, u64::max)
            }
            _ => of_topic(),
        }
    }

    /// Answers a query, by scanning the rows with one prefix.
    pub(super) fn find(&self, query: &Query) -> Found {
        let mut found = Found::default();
        let prefix = match query {
            Query::Nodes => Table::Node.key(&[]),
            Query::Node(name) => {
                found.nodes.extend(self.node(name).cloned());
                Table::Service.key(&[name])
            }
            Query::Services => Table::Service.key(&[]),
            Query::Service(name) | Query::Health(name) => Table::ServiceByName.key(&[name]),
            Query::Instance(node, id) => Table::Service.key(&[node, id]),
            Query::Checks => Table::Check.key(&[]),
            Query::NodeChecks(node) => Table::Check.key(&[node]),
            // A scan would also find the keys that only begin with this one.
            Query::Entry(key) => {
                found.entries.extend(self.entry(key).cloned());
                return found;
            }
            Query::Prefix(prefix) => Table::Entry.verbatim(&[], prefix),
            Query::Sessions => Table::Session.key(&[]),
            Query::Session(id) => Table::Session.key(&[id]),
        };

        let includes_checks = matches!(query, Query::Health(_) | Query::Instance(..));
        for record in self.scan(prefix).cloned() {
            match record {
                Record::Node(node) => found.nodes.push(node),
                Record::Service(service) => found.instances.extend(self.instance(service, includes_checks)),
                Record::Check(check) => {
                    if let Some(node) = self.node(&check.node) {
                        found.checks.push((Arc::clone(node), check));
                    }
                }
                Record::Entry(entry) => found.entries.push(entry),
                Record::Session(session) => found.sessions.push(session),
            }
        }
        found
    }

    /// Joins an instance with its node, and with `includes_checks` also with the checks of both. `None` if the node is missing.
    fn instance(&self, service: Arc<Service>, includes_checks: bool) -> Option<Instance> {
        let mut checks = Vec::new();
        if includes_checks {
            // The node's own checks are listed under the empty instance id.
            for id in ["", &service.id] {
                let records = self.scan(Table::CheckByService.key(&[&service.node, id]));
                checks.extend(records.filter_map(Record::as_check).cloned());
            }
        }
        Some(Instance { node: Arc::clone(self.node(&service.node)?), service, checks })
    }
}
