//! The replicated state: keys, and the sessions that hold them.

use super::message::{Query, SessionId};
use crate::{balance::tombstones::Graves, pages::Pages};
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use std::{cmp::Ordering, collections::BTreeSet, sync::Arc};

/// The holder of a key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Holder {
    /// The session.
    pub session: SessionId,
    /// The entry that granted the key: greater than that of any earlier holder.
    pub token: u64,
}

/// A key that exists.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Entry {
    /// Its value.
    pub value: Arc<[u8]>,
    /// The entry that created it.
    pub created: u64,
    /// The entry that changed it last.
    pub modified: u64,
    /// Its holder.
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
    /// How long its keys rest after its end.
    pub delay_ms: u32,
    /// Its keys are deleted when it ends.
    pub deletes: bool,
    /// The keys that it has.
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
    /// It grows whenever the answer changes, and never goes back. 1: there never was anything.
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

/// All keys and sessions: a function of the log. Cloning it copies nothing.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Keys {
    pub(super) entries: Pages<String, Entry>,
    pub(super) sessions: Pages<SessionId, Session>,
    /// Keys that rest, and until when.
    pub(super) resting: Pages<String, u64>,
    /// How many keys rested after the last sweep.
    pub(super) swept: u64,
    /// When keys were deleted, and when something in each folder was.
    pub(super) deleted: Graves,
}

// To look at.
impl Keys {
    /// A key that exists.
    pub fn entry(&self, key: &str) -> Option<&Entry> {
        self.entries.find(named(key)).map(|(_, entry)| entry)
    }

    /// A session that is open.
    pub fn session(&self, session: SessionId) -> Option<&Session> {
        self.sessions.get(&session)
    }

    /// The open sessions.
    pub fn sessions(&self) -> impl Iterator<Item = (SessionId, &Session)> {
        self.sessions.iter().map(|(id, session)| (*id, session))
    }

    /// Does a lock-delay hold for the key, whatever the time is?
    pub fn is_resting(&self, key: &str) -> bool {
        self.resting.find(named(key)).is_some()
    }

    /// All keys that begin so, in order.
    fn below<'k>(&'k self, start: &'k str) -> impl Iterator<Item = (&'k String, &'k Entry)> {
        self.entries
            .from(move |key| key.as_str().cmp(start))
            .take_while(move |(key, _)| key.starts_with(start))
    }

    /// The index of an answer, without the answer. For [`Query::Below`] this costs as much as the answer.
    pub fn index(&self, question: &Query) -> u64 {
        let index = match question {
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

    /// The answer to a question.
    pub fn answer(&self, question: &Query) -> Answer {
        let found = match question {
            Query::Key(key) => Found::Key(self.entry(key).cloned()),
            Query::Below(start) => {
                let below = self.below(start);
                Found::Keys(below.map(|(key, entry)| (key.clone(), entry.clone())).collect())
            }
        };
        Answer { index: self.index(question), found }
    }

    /// Panics if keys and sessions contradict each other. Its cost is proportional to the number of keys.
    ///
    /// # Panics
    /// With the key.
    pub fn check_invariants(&self) {
        if let Err(what) = self.consistent() {
            panic!("{what}");
        }
    }

    /// The first contradiction between the parts of the state.
    pub(super) fn consistent(&self) -> Result<(), String> {
        let has =
            |session: SessionId, key: &str| self.session(session).is_some_and(|own| own.keys.contains(key));
        let orphan =
            self.entries.iter().find(|(key, entry)| entry.holder.is_some_and(|by| !has(by.session, key)));
        if let Some((key, entry)) = orphan {
            return Err(format!("{key:?} is held by {:?}, which does not know it", entry.holder));
        }
        let holds = |session: SessionId, key: &String| {
            self.entry(key).and_then(|entry| entry.holder).is_some_and(|holder| holder.session == session)
        };
        let sessions = self.sessions.iter().flat_map(|(id, own)| own.keys.iter().map(move |key| (*id, key)));
        let stray = sessions.into_iter().find(|(session, key)| !holds(*session, key));
        stray.map_or(Ok(()), |(session, key)| Err(format!("{session:?} believes that it has {key:?}")))
    }
}

/// The order of keys, for [`Pages::find`].
fn named(key: &str) -> impl Fn(&String) -> Ordering {
    move |other| other.as_str().cmp(key)
}

/// The folders that a key is in, from the outermost: `""`, `"a/"` and `"a/b/"` for `"a/b/c"`. Below the 16th, folders are not told
/// apart.
pub(super) fn folders(key: &str) -> impl Iterator<Item = &str> {
    let ends = key.match_indices('/').map(|(at, _)| at + 1);
    std::iter::once(0).chain(ends).take(16).map(|end| &key[..end])
}
