//! Collects one page of a tree, and stops after a fixed amount of work.

use serde_json::{Value, json};
use std::collections::VecDeque;
use std::sync::{Mutex, PoisonError};

/// The most keys or nodes that one scan examines.
pub(super) const MAX_EXAMINED: usize = 20_000;
const MAX_CURSORS: usize = 256;

/// The positions of the latest unfinished scans. A client gets only an id, since it may have no right to see the key.
#[derive(Default)]
pub(super) struct Cursors(Mutex<VecDeque<(u64, String)>>);

impl Cursors {
    fn keep(&self, position: &str) -> u64 {
        let id = fastrand::u64(..);
        let mut cursors = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        cursors.truncate(MAX_CURSORS - 1);
        cursors.push_front((id, position.to_owned()));
        id
    }

    pub(super) fn take(&self, id: u64) -> Option<String> {
        let mut cursors = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let index = cursors.iter().position(|(other, _)| *other == id)?;
        cursors.remove(index).map(|(_, position)| position)
    }
}

pub(super) struct Scan<'c> {
    cursors: &'c Cursors,
    limit: usize,
    examined: usize,
    rows: Vec<Value>,
    /// The parameter `from` of the next page.
    next: Option<String>,
    /// The parameter `resume` that continues this page. It is text, because JavaScript's numbers have 53 bits.
    resume: Option<String>,
}

impl Scan<'_> {
    pub(super) fn new(limit: usize, cursors: &Cursors) -> Scan<'_> {
        Scan { cursors, limit, examined: 0, rows: Vec::new(), next: None, resume: None }
    }

    /// Takes the item at `position`, with its row if it is to be shown.
    pub(super) fn offer(&mut self, position: &str, row: Option<Value>) {
        self.examined += 1;
        if self.examined > MAX_EXAMINED {
            self.resume = Some(self.cursors.keep(position).to_string());
        } else if self.rows.len() < self.limit {
            self.rows.extend(row);
        } else if row.is_some() {
            self.next = Some(position.to_owned());
        }
    }

    pub(super) fn is_done(&self) -> bool {
        self.next.is_some() || self.resume.is_some()
    }

    pub(super) fn finish(self) -> Value {
        json!({ "rows": self.rows, "next": self.next, "resume": self.resume })
    }
}
