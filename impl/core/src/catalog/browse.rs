//! Reads of keys that copy nothing, for paging through a large store.

use super::Catalog;
use super::record::{Entry, Record};
use super::row::{Row, Table};
use std::sync::Arc;

impl Catalog {
    /// The entries whose keys are not less than `first`, in order.
    pub fn entries_from(&self, first: &str) -> impl Iterator<Item = &Arc<Entry>> + use<'_> {
        let start = Table::Entry.verbatim(&[], first);
        self.rows.from(move |key| key.cmp(&start)).map_while(|(_, row)| match row {
            Row::Record(record) => record.as_entry(),
            _ => None,
        })
    }

    /// The entries that a session holds, by session and then by key.
    pub fn held_entries(&self) -> impl Iterator<Item = &Arc<Entry>> {
        self.scan(Table::EntryByHolder.key(&[])).filter_map(Record::as_entry)
    }
}
