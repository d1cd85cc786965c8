//! Snapshots of the registry. They are copy-on-write: a snapshot shares its pages with the registry.

use super::{
    message::{Command, Name, Output, Query, Set},
    state::{Answer, List, Record, Registry},
};
use crate::{
    legacy::tombstones::Tombstones,
    pages::{Page, Pages},
};
use quorate_machine::Replicated;
use serde::{Deserialize, Serialize};

/// A chunk of a snapshot. It shares a page with the registry, so nothing is copied.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Chunk {
    /// The first chunk.
    Head {
        /// The index of the entry that last changed the names or tags of services.
        services: u64,
        /// The total numbers of tombstones in the `Removed` chunks and in the `Emptied` chunks. They let
        /// `restore` detect a missing chunk.
        graves: [u32; 2],
    },
    /// A page of instances.
    Instances(Page<Name, Record>),
    /// A page with the index and size of lists of instances.
    Lists(Page<Set, List>),
    /// A page of tombstones for removed instances.
    Removed(Page<u16, u64>),
    /// A page of tombstones for lists that became empty.
    Emptied(Page<u16, u64>),
}

impl Registry {
    fn tombstone_counts(&self) -> [u32; 2] {
        [&self.removed, &self.emptied].map(|tombstones| tombstones.pages().len() as u32)
    }
}

impl Replicated for Registry {
    type Command = Command;
    type Output = Output;
    type Query = Query;
    type Answer = Answer;
    type View = Registry;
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

    fn view(&self) -> Registry {
        self.clone()
    }

    fn chunks(view: &Registry) -> u32 {
        let tombstones = view.removed.pages().pages() + view.emptied.pages().pages();
        (1 + view.instances.pages() + view.lists.pages() + tombstones) as u32
    }

    fn chunk(view: &Registry, at: u32) -> Chunk {
        let head = || Chunk::Head { services: view.services, graves: view.tombstone_counts() };
        let Some(at) = (at as usize).checked_sub(1) else { return head() };
        let lists = at.checked_sub(view.instances.pages());
        let removed = lists.and_then(|at| at.checked_sub(view.lists.pages()));
        let emptied = removed.and_then(|at| at.checked_sub(view.removed.pages().pages()));
        let emptied = emptied.and_then(|at| view.emptied.pages().page(at)).map(Chunk::Emptied);
        let removed = removed.and_then(|at| view.removed.pages().page(at)).map(Chunk::Removed);
        let lists = lists.and_then(|at| view.lists.page(at)).map(Chunk::Lists);
        let instances = view.instances.page(at).map(Chunk::Instances);
        instances.or(lists).or(removed).or(emptied).unwrap_or_else(head)
    }

    /// Rebuilds the registry from snapshot chunks, and validates it, because the chunks may come from a damaged disk.
    fn restore(chunks: &[Chunk]) -> Option<Registry> {
        let Some((Chunk::Head { services, graves }, rest)) = chunks.split_first() else { return None };
        let (mut instances, mut lists) = (Vec::new(), Vec::new());
        let (mut removed, mut emptied) = (Vec::new(), Vec::new());
        for chunk in rest {
            match chunk {
                Chunk::Instances(page) if lists.is_empty() => instances.push(page.clone()),
                Chunk::Lists(page) if removed.is_empty() => lists.push(page.clone()),
                Chunk::Removed(page) if emptied.is_empty() => removed.push(page.clone()),
                Chunk::Emptied(page) => emptied.push(page.clone()),
                _ => return None,
            }
        }
        let registry = Registry {
            instances: Pages::restore(instances)?,
            lists: Pages::restore(lists)?,
            services: *services,
            removed: Tombstones::restore(removed)?,
            emptied: Tombstones::restore(emptied)?,
        };
        (registry.tombstone_counts() == *graves && registry.consistent().is_ok()).then_some(registry)
    }
}
