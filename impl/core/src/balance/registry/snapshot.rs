//! Snapshots: the pages of the registry as they stand.

use super::{
    message::{Command, Name, Output, Query, Set},
    state::{Answer, List, Record, Registry},
};
use crate::{
    balance::tombstones::Graves,
    pages::{Page, Pages},
};
use quorate_machine::Replicated;
use serde::{Deserialize, Serialize};

/// A part of a snapshot. Nothing is copied for it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Chunk {
    /// The first part.
    Head {
        /// The entry that changed the names of services last.
        services: u64,
        /// The number of entries in all parts of the last two kinds, which nothing else tells.
        graves: [u32; 2],
    },
    /// Some of the instances.
    Instances(Page<Name, Record>),
    /// Some of the lists.
    Lists(Page<Set, List>),
    /// When some of the instances were removed.
    Removed(Page<u16, u64>),
    /// When some of the lists became empty.
    Emptied(Page<u16, u64>),
}

impl Registry {
    fn graves(&self) -> [u32; 2] {
        [&self.removed, &self.emptied].map(|graves| graves.pages().len() as u32)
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

    fn query(&self, question: &Query) -> Answer {
        self.answer(question)
    }

    fn view(&self) -> Registry {
        self.clone()
    }

    fn chunks(view: &Registry) -> u32 {
        let graves = view.removed.pages().pages() + view.emptied.pages().pages();
        (1 + view.instances.pages() + view.lists.pages() + graves) as u32
    }

    fn chunk(view: &Registry, at: u32) -> Chunk {
        let head = || Chunk::Head { services: view.services, graves: view.graves() };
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

    /// The whole is tested: the parts may come from a damaged disk.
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
            removed: Graves::restore(removed)?,
            emptied: Graves::restore(emptied)?,
        };
        (registry.graves() == *graves && registry.consistent().is_ok()).then_some(registry)
    }
}
