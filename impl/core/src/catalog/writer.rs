//! Stores and erases single records, and keeps the secondary indexes and the topics in step.

use super::Catalog;
use super::operation::Timer;
use super::record::{Indexes, Name, Record, Service};
use super::row::{Countdown, Key, Row, Table, Topic};

/// What a transaction changed, for the server that executes it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Change {
    /// The result of the queries with this topic. Prefixes are not listed: they change with their keys.
    Topic(Key),
    /// This timer was started or stopped.
    Timer(Timer),
    /// The check with this node and id.
    Check(Name, Name),
}

/// The catalog during the transaction with the index `now`.
pub(super) struct Writer<'w> {
    pub(super) catalog: &'w mut Catalog,
    pub(super) now: u64,
    pub(super) changes: &'w mut Vec<Change>,
}

impl Writer<'_> {
    /// Stores a record, and returns it with its indexes. An equal record is left alone, so that no watcher wakes.
    pub(super) fn store(&mut self, mut record: Record) -> Record {
        let key = record.target().key();
        let mut indexes = Indexes { created: self.now, modified: self.now };
        if let Some(old) = self.catalog.record(&key).cloned() {
            // With equal indexes, the comparison sees only the contents.
            *record.indexes_mut() = old.indexes();
            if record == old {
                return old;
            }
            indexes.created = old.indexes().created;
            self.unlink(&old);
        }

        *record.indexes_mut() = indexes;
        for link in record.links() {
            self.catalog.rows.insert(link, Row::Link(key.clone()));
        }

        self.catalog.rows.insert(key, Row::Record(record.clone()));
        self.announce(&record);
        record
    }

    /// Removes a record on which nothing depends.
    pub(super) fn erase(&mut self, record: &Record) {
        self.unlink(record);
        self.catalog.rows.remove(&record.target().key());

        // A deleted key leaves a tombstone, so that the indexes of its queries do not fall.
        if let Record::Entry(entry) = record {
            self.touch(Topic::Entry.verbatim(&entry.key));
        }
    }

    /// The records whose keys begin with `prefix`, so that they can be changed one by one.
    pub(super) fn list(&self, prefix: Key) -> Vec<Record> {
        self.catalog.scan(prefix).cloned().collect()
    }

    /// Starts a timer anew, or stops it if `ms` is 0.
    pub(super) fn set_timer(&mut self, timer: Timer, ms: u64) {
        if ms == 0 {
            self.stop_timer(timer);
            return;
        }

        let countdown = Countdown { timer: timer.clone(), since: self.now, ms };
        self.catalog.rows.insert(timer.key(), Row::Countdown(Box::new(countdown)));
        self.changes.push(Change::Timer(timer));
    }

    pub(super) fn stop_timer(&mut self, timer: Timer) {
        let was_running = self.catalog.rows.remove(&timer.key()).is_some();
        if was_running {
            self.changes.push(Change::Timer(timer));
        }
    }

    /// Takes a record out of the secondary indexes, and notifies the queries that contained it.
    fn unlink(&mut self, record: &Record) {
        for link in record.links() {
            self.catalog.rows.remove(&link);
        }
        self.announce(record);
    }

    /// Raises the index of every query whose result contains the record.
    fn announce(&mut self, record: &Record) {
        match record {
            Record::Node(node) => {
                self.touch(Topic::Nodes.key(&[]));
                self.touch(Topic::Node.key(&[&node.name]));
                // Results with the node's instances or checks contain the node too.
                for service in &self.list(Table::Service.key(&[&node.name])) {
                    self.announce(service);
                }
                if self.catalog.scan(Table::Check.key(&[&node.name])).next().is_some() {
                    self.touch_checks(&node.name);
                }
            }
            Record::Service(service) => {
                self.touch(Topic::Services.key(&[]));
                self.touch(Topic::Service.key(&[&service.name]));
                self.touch(Topic::Node.key(&[&service.node]));
                self.touch_health(service);
            }
            Record::Check(check) => {
                self.changes.push(Change::Check(check.node.clone(), check.id.clone()));
                self.touch_checks(&check.node);

                // A node's check affects all instances on that node.
                let names: &[&str] =
                    if check.service.is_empty() { &[&check.node] } else { &[&check.node, &check.service] };
                let services = self.list(Table::Service.key(names));
                for service in services.iter().filter_map(Record::as_service) {
                    self.touch_health(service);
                }
            }
            // An existing key carries its own index.
            Record::Entry(entry) => self.changes.push(Change::Topic(Topic::Entry.verbatim(&entry.key))),
            Record::Session(session) => {
                self.touch(Topic::Sessions.key(&[]));
                self.touch(Topic::Session.key(&[&session.id]));
            }
        }
    }

    fn touch_checks(&mut self, node: &str) {
        self.touch(Topic::Checks.key(&[]));
        self.touch(Topic::NodeChecks.key(&[node]));
    }

    fn touch_health(&mut self, service: &Service) {
        self.touch(Topic::Health.key(&[&service.name]));
        self.touch(Topic::Instance.key(&[&service.node, &service.id]));
    }

    /// Raises a topic's index, and reports that once in a transaction.
    fn touch(&mut self, topic: Key) {
        let previous = self.catalog.topics.insert(topic.clone(), self.now);
        if previous != Some(self.now) {
            self.changes.push(Change::Topic(topic));
        }
    }
}
