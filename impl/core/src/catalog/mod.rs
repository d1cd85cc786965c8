//! Consul's data model as a replicated state machine: nodes, services, checks, keys and sessions.
//!
//! ```
//! use quorate_core::catalog::{Catalog, Entry, Operation, Query, Transaction};
//! use quorate_machine::Replicated;
//!
//! let mut catalog = Catalog::default();
//! let put = Operation::put(Entry::new("config/colour", b"green"));
//! assert!(catalog.apply(0, &Transaction::from(vec![put])).is_ok());
//! let found = catalog.query(&Query::Prefix("config/".into()));
//! assert_eq!(*found.entries[0].value, *b"green");
//! ```
//!
//! * A command is a [`Transaction`]: all its operations take effect, or none.
//! * Nothing outlives what it depends on. A node takes its services, checks and sessions with it, and a service its checks. A session
//!   ends with any of its checks, or when one becomes critical, and then gives up its keys.
//! * Each [`Query`] has an [index](Catalog::index) that rises when its result changes, and never falls.
//! * The catalog has no clock. It lists its running [`Timer`]s, and a server proposes [`Operation::Elapse`] when it has waited for one.
//!   That has no effect if the timer was restarted or stopped meanwhile, so a late expiry is harmless.
//! * Names ignore ASCII case; keys do not. Unicode's case tables change between releases, and a log must always replay alike.
//!
//! The types of `record.rs`, `operation.rs` and `row.rs` are a stored format, and so is the way in which operations execute. Never
//! change them: append a variant.
//!
//! | file | what it holds |
//! |---|---|
//! | `record.rs`, `operation.rs` | the data, and the commands |
//! | `row.rs` | how records, secondary indexes and timers share one sorted map |
//! | `query.rs`, `browse.rs` | reads, and their indexes; paging through keys |
//! | `writer.rs` | storing and erasing one record, with its secondary indexes |
//! | `execute.rs`, `services.rs`, `sessions.rs` | transactions; nodes, services and checks; keys and sessions |
//! | `hosts.rs`, `host_changes.rs` | the nodes whose agents are not servers; updates of some of their records |
//! | `restored.rs` | what a restore from a backup changes |

mod browse;
mod execute;
mod host_changes;
mod hosts;
mod operation;
mod query;
mod record;
mod restored;
mod row;
mod services;
mod sessions;
mod writer;

pub use crate::balance::health::Status;
pub use host_changes::HostChanges;
pub use hosts::HostStatus;
pub use operation::{
    Condition, Inventory, Member, Operation, Outcome, Refusal, Requirement, Timer, Transaction,
};
pub use query::{Found, Instance, Query};
pub use record::{Check, Definition, Entry, Indexes, Name, Node, Pairs, Record, Service, Session, Target};
pub use row::Countdown;
pub use services::SERVER_CHECK;
pub(crate) use {row::Key, row::Topic, writer::Change};

use crate::pages::{Page, Pages};
use quorate_machine::Replicated;
use row::{Row, Table};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The replicated state. A clone shares its pages.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Catalog {
    head: Head,
    rows: Pages<Key, Row>,
    /// The index of the last change of each topic, including the tombstones of deleted keys.
    topics: Pages<Key, u64>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
struct Head {
    is_used: bool,
    /// The index of every topic that is not listed.
    floor: u64,
    /// See [`Operation::LimitTopics`].
    max_topics: u32,
}

/// A part of a snapshot.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Chunk(Part);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
enum Part {
    Head(Head),
    Rows(Page<Key, Row>),
    Topics(Page<Key, u64>),
}

impl Default for Catalog {
    fn default() -> Catalog {
        let head = Head { is_used: false, floor: 1, max_topics: 65_536 };
        Catalog { head, rows: Pages::default(), topics: Pages::default() }
    }
}

impl Catalog {
    /// Whether any transaction was executed.
    pub fn is_used(&self) -> bool {
        self.head.is_used
    }

    /// The approximate size, in bytes.
    pub fn weight(&self) -> u64 {
        self.rows.weight() + self.topics.weight()
    }

    /// The size that a quota counts: the rows, with the memory that each needs beyond its text. Tombstones have a limit of their own.
    pub(crate) fn stored_bytes(&self) -> u64 {
        const ROW_BYTES: u64 = 192;
        self.rows.weight() + self.rows.len() as u64 * ROW_BYTES
    }

    /// The stored record that a write of this one would replace.
    pub(crate) fn replaced_by(&self, record: &Record) -> Option<&Record> {
        self.record(&record.target().key())
    }

    /// The check with this id on this node.
    pub fn check(&self, node: &str, id: &str) -> Option<&Arc<Check>> {
        self.record(&Table::Check.key(&[node, id]))?.as_check()
    }

    /// The entries whose keys begin with `prefix`, in order.
    pub fn entries(&self, prefix: &str) -> impl Iterator<Item = &Arc<Entry>> + use<'_> {
        self.scan(Table::Entry.verbatim(&[], prefix)).filter_map(Record::as_entry)
    }

    /// The countdown of a timer, if it runs.
    pub fn countdown(&self, timer: &Timer) -> Option<&Countdown> {
        self.rows.get(&timer.key())?.as_countdown()
    }

    /// The countdowns of all running timers.
    pub fn countdowns(&self) -> impl Iterator<Item = &Countdown> {
        Table::Timer.key(&[]).scan(&self.rows).filter_map(Row::as_countdown)
    }

    fn node(&self, name: &str) -> Option<&Arc<Node>> {
        self.record(&Table::Node.key(&[name]))?.as_node()
    }

    pub(crate) fn service(&self, node: &str, id: &str) -> Option<&Arc<Service>> {
        self.record(&Table::Service.key(&[node, id]))?.as_service()
    }

    fn entry(&self, key: &str) -> Option<&Arc<Entry>> {
        self.record(&Table::Entry.verbatim(&[], key))?.as_entry()
    }

    fn session(&self, id: &str) -> Option<&Arc<Session>> {
        self.record(&Table::Session.key(&[id]))?.as_session()
    }

    /// The record with this key, in its own table or in a secondary index.
    fn record(&self, key: &Key) -> Option<&Record> {
        self.resolve(self.rows.get(key)?)
    }

    /// The records whose keys begin with `prefix`, in their own table or in a secondary index.
    fn scan(&self, prefix: Key) -> impl Iterator<Item = &Record> {
        prefix.scan(&self.rows).filter_map(|row| self.resolve(row))
    }

    /// The record that a row holds or links to.
    fn resolve<'c>(&'c self, row: &'c Row) -> Option<&'c Record> {
        let row = if let Row::Link(key) = row { self.rows.get(key)? } else { row };
        if let Row::Record(record) = row { Some(record) } else { None }
    }
}

impl Replicated for Catalog {
    type Command = Transaction;
    type Output = Outcome;
    type Query = Query;
    type Answer = Found;
    type View = Catalog;
    type Chunk = Chunk;
    type Change = ();

    /// Consul's clients take the index 1 for "never changed", so the first command gets 2.
    fn apply(&mut self, index: u64, transaction: &Transaction) -> Outcome {
        self.execute(index + 2, transaction, &mut Vec::new())
    }

    fn query(&self, query: &Query) -> Found {
        self.find(query)
    }

    fn view(&self) -> Catalog {
        self.clone()
    }

    fn chunks(view: &Catalog) -> u32 {
        (1 + view.rows.pages() + view.topics.pages()) as u32
    }

    /// The pages of the rows come first, then those of the topics, and last the head.
    fn chunk(view: &Catalog, index: u32) -> Chunk {
        let index = index as usize;
        if let Some(page) = view.rows.page(index) {
            Chunk(Part::Rows(page))
        } else if let Some(page) = view.topics.page(index - view.rows.pages()) {
            Chunk(Part::Topics(page))
        } else {
            Chunk(Part::Head(view.head))
        }
    }

    /// Rebuilds a catalog; `None` unless the chunks are valid pages followed by exactly one head.
    fn restore(chunks: &[Chunk]) -> Option<Catalog> {
        let (Chunk(Part::Head(head)), pages) = chunks.split_last()? else { return None };
        let mut rows = Vec::new();
        let mut topics = Vec::new();
        for Chunk(part) in pages {
            match part {
                Part::Head(_) => return None,
                Part::Rows(page) => rows.push(page.clone()),
                Part::Topics(page) => topics.push(page.clone()),
            }
        }
        Some(Catalog { head: *head, rows: Pages::restore(rows)?, topics: Pages::restore(topics)? })
    }
}
