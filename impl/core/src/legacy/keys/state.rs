//! The replicated state: keys, and the sessions that hold them.

use super::message::{Query, SessionId};
use crate::{legacy::tombstones::Tombstones, pages::Pages};
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use std::{cmp::Ordering, collections::BTreeSet, sync::Arc};

/// The holder of a key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Holder {
    /// The session.
    pub session: SessionId,
    /// The fencing token: the index of the entry that granted the key. It exceeds every earlier holder's token.
    pub token: u64,
}

/// The value and metadata of a key.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Entry {
    /// The value.
    pub value: Arc<[u8]>,
    /// The index of the log entry that created the key.
    pub created: u64,
    /// The index of the log entry that last changed the key.
    pub modified: u64,
    /// The holder, if the key is locked.
    pub holder: Option<Holder>,
}

impl Weigh for Entry {
    fn weight(&self) -> u64 {
        48 + self.value.weight()
    }
}

/// An open session.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Session {
    /// The lock-delay: how long the session's keys cannot be acquired after it ends.
    pub delay_ms: u32,
    /// Whether the session's keys are deleted when it ends.
    pub deletes: bool,
    /// The keys that the session holds.
    pub keys: BTreeSet<String>,
}

impl Weigh for Session {
    fn weight(&self) -> u64 {
        24 + self.keys.iter().map(|key| 24 + key.weight()).sum::<u64>()
    }
}

/// The answer to a [`Query`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Answer {
    /// The answer's index, which grows whenever the answer changes and never decreases. 1 means that no
    /// matching key ever existed.
    pub index: u64,
    /// The content.
    pub found: Found,
}

/// The content of an [`Answer`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Found {
    /// The key, if it exists.
    Key(Option<Entry>),
    /// Keys, in order.
    Keys(Vec<(String, Entry)>),
}

/// All keys and sessions. The state is a pure function of the log, and clones are copy-on-write.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Keys {
    pub(super) entries: Pages<String, Entry>,
    pub(super) sessions: Pages<SessionId, Session>,
    /// The keys under a lock-delay, each with the time at which its delay ends.
    pub(super) resting: Pages<String, u64>,
    /// The number of lock-delays that remained after expired ones were last removed.
    pub(super) swept: u64,
    /// Tombstones for deleted keys and their folders.
    pub(super) deleted: Tombstones,
}

// Accessors.
impl Keys {
    /// The entry for a key, if it exists.
    pub fn entry(&self, key: &str) -> Option<&Entry> {
        self.entries.find(named(key)).map(|(_, entry)| entry)
    }

    /// The session with this id, if it is open.
    pub fn session(&self, session: SessionId) -> Option<&Session> {
        self.sessions.get(&session)
    }

    /// The open sessions.
    pub fn sessions(&self) -> impl Iterator<Item = (SessionId, &Session)> {
        self.sessions.iter().map(|(id, session)| (*id, session))
    }

    /// Whether a lock-delay is recorded for the key. The recorded delay may already have expired.
    pub fn is_resting(&self, key: &str) -> bool {
        self.resting.find(named(key)).is_some()
    }

    /// All keys with this prefix, in order.
    fn below<'k>(&'k self, start: &'k str) -> impl Iterator<Item = (&'k String, &'k Entry)> {
        self.entries
            .from(move |key| key.as_str().cmp(start))
            .take_while(move |(key, _)| key.starts_with(start))
    }

    /// The index that the answer to a query would have. For [`Query::Below`] this scans all matching keys.
    pub fn index(&self, query: &Query) -> u64 {
        let index = match query {
            Query::Key(key) => {
                self.entry(key).map_or_else(|| self.deleted.last([&**key]), |entry| entry.modified)
            }
            Query::Below(start) => {
                let removed = folders(start).last().map_or(0, |folder| self.deleted.last([folder, ""]));
                self.below(start).map(|(_, entry)| entry.modified).fold(removed, u64::max)
            }
        };
        index.max(1)
    }

    /// Answers a query.
    pub fn answer(&self, query: &Query) -> Answer {
        let found = match query {
            Query::Key(key) => Found::Key(self.entry(key).cloned()),
            Query::Below(start) => {
                let below = self.below(start);
                Found::Keys(below.map(|(key, entry)| (key.clone(), entry.clone())).collect())
            }
        };
        Answer { index: self.index(query), found }
    }

    /// Panics if keys and sessions contradict each other. The cost is proportional to the number of keys.
    ///
    /// # Panics
    /// If a key and a session disagree on who holds the key. The message names the key.
    pub fn check_invariants(&self) {
        if let Err(what) = self.consistent() {
            panic!("{what}");
        }
    }

    /// Like [`Self::check_invariants`], without a panic.
    ///
    /// # Errors
    /// A description of the first inconsistency.
    pub fn consistent(&self) -> Result<(), String> {
        let has =
            |session: SessionId, key: &str| self.session(session).is_some_and(|own| own.keys.contains(key));
        let orphan =
            self.entries.iter().find(|(key, entry)| entry.holder.is_some_and(|by| !has(by.session, key)));
        if let Some((key, entry)) = orphan {
            return Err(format!("{key:?} is held by {:?}, whose session does not list it", entry.holder));
        }
        let holds = |session: SessionId, key: &String| {
            self.entry(key).and_then(|entry| entry.holder).is_some_and(|holder| holder.session == session)
        };
        let sessions = self.sessions.iter().flat_map(|(id, own)| own.keys.iter().map(move |key| (*id, key)));
        let stray = sessions.into_iter().find(|(session, key)| !holds(*session, key));
        stray.map_or(Ok(()), |(session, key)| Err(format!("{session:?} lists {key:?} but does not hold it")))
    }
}

/// A comparator that searches for `key`, to pass to [`Pages::find`].
fn named(key: &str) -> impl Fn(&String) -> Ordering {
    move |other| other.as_str().cmp(key)
}

/// The folders that contain a key, outermost first: `""`, `"a/"` and `"a/b/"` for `"a/b/c"`. Only the first
/// 16 are returned.
pub(super) fn folders(key: &str) -> impl Iterator<Item = &str> {
    let ends = key.match_indices('/').map(|(at, _)| at + 1);
    std::iter::once(0).chain(ends).take(16).map(|end| &key[..end])
}
