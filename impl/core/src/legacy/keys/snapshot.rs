//! Snapshots of the key-value store. They are copy-on-write: a snapshot shares its pages with the store.

use super::{
    message::{Command, Output, Query, SessionId},
    state::{Answer, Entry, Keys, Session},
};
use crate::{
    legacy::tombstones::Tombstones,
    pages::{Page, Pages},
};
use quorate_machine::Replicated;
use serde::{Deserialize, Serialize};

/// A chunk of a snapshot. It shares a page with the state, so nothing is copied.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Chunk {
    /// The first chunk.
    Head {
        /// The number of lock-delays that remained after expired ones were last removed.
        swept: u64,
        /// The total numbers of entries in the `Sessions`, `Entries`, `Resting` and `Deleted` chunks.
        lengths: [u64; 4],
    },
    /// A page of sessions.
    Sessions(Page<SessionId, Session>),
    /// A page of keys.
    Entries(Page<String, Entry>),
    /// A page of lock-delays: each key with the time at which its delay ends.
    Resting(Page<String, u64>),
    /// A page of tombstones for deleted keys and their folders.
    Deleted(Page<u16, u64>),
}

impl Keys {
    fn lengths(&self) -> [u64; 4] {
        [self.sessions.len(), self.entries.len(), self.resting.len(), self.deleted.pages().len()]
            .map(|length| length as u64)
    }

    fn pages(&self) -> [usize; 4] {
        [self.sessions.pages(), self.entries.pages(), self.resting.pages(), self.deleted.pages().pages()]
    }
}

impl Replicated for Keys {
    type Command = Command;
    type Output = Output;
    type Query = Query;
    type Answer = Answer;
    type View = Keys;
    type Chunk = Chunk;
    type Change = Query;

    fn apply(&mut self, index: u64, command: &Command) -> Output {
        self.perform(index, command, &mut Vec::new())
    }

    fn apply_noting(&mut self, index: u64, command: &Command, changed: &mut Vec<Query>) -> Output {
        self.perform(index, command, changed)
    }

    fn query(&self, query: &Query) -> Answer {
        self.answer(query)
    }

    fn view(&self) -> Keys {
        self.clone()
    }

    fn chunks(view: &Keys) -> u32 {
        1 + view.pages().iter().sum::<usize>() as u32
    }

    fn chunk(view: &Keys, at: u32) -> Chunk {
        let [sessions, entries, resting, _] = view.pages();
        let at = (at as usize).checked_sub(1);
        let after = |pages: usize| at.and_then(|at| at.checked_sub(pages));
        let deleted = || view.deleted.pages().page(after(sessions + entries + resting)?).map(Chunk::Deleted);
        let resting = || view.resting.page(after(sessions + entries)?).map(Chunk::Resting);
        let entries = || view.entries.page(after(sessions)?).map(Chunk::Entries);
        let sessions = at.and_then(|at| view.sessions.page(at)).map(Chunk::Sessions);
        let page = sessions.or_else(entries).or_else(resting).or_else(deleted);
        page.unwrap_or_else(|| Chunk::Head { swept: view.swept, lengths: view.lengths() })
    }

    /// Rebuilds the store from snapshot chunks, and validates it, because the chunks may come from a damaged disk.
    fn restore(chunks: &[Chunk]) -> Option<Keys> {
        let Some((Chunk::Head { swept, lengths }, rest)) = chunks.split_first() else { return None };
        let (mut sessions, mut entries) = (Vec::new(), Vec::new());
        let (mut resting, mut deleted) = (Vec::new(), Vec::new());
        for chunk in rest {
            match chunk {
                Chunk::Sessions(page) if entries.is_empty() => sessions.push(page.clone()),
                Chunk::Entries(page) if resting.is_empty() => entries.push(page.clone()),
                Chunk::Resting(page) if deleted.is_empty() => resting.push(page.clone()),
                Chunk::Deleted(page) => deleted.push(page.clone()),
                _ => return None,
            }
        }
        let keys = Keys {
            entries: Pages::restore(entries)?,
            sessions: Pages::restore(sessions)?,
            resting: Pages::restore(resting)?,
            deleted: Tombstones::restore(deleted)?,
            swept: *swept,
        };
        (keys.lengths() == *lengths && keys.consistent().is_ok()).then_some(keys)
    }
}
