//! A [`Store`] whose log also holds conditional removals.
//!
//! **Superseded** by [`catalog`](crate::catalog).
//!
//! A health check decides to remove an instance before that command reaches the log, and the instance may recover in between.
//! [`Deregister`](super::registry::Command::Deregister) removes it all the same. A [`Reap`] tests the check's status when it is applied.
//!
//! ```
//! use quorate_core::balance::{
//!     Reporter,
//!     health::{Notice, Status},
//!     reaping::{Entry, ReapingStore},
//!     registry::{Command, Instance, Name},
//! };
//! use quorate_machine::Replicated;
//!
//! let (mut state, name) = (ReapingStore::default(), Name::new("web", "web-1"));
//! let instance = Instance::new(name.clone(), "10.0.0.7", 80).check("http").into();
//! state.apply(0, &Entry::Registry(Command::Register { instance, seen: 0 }));
//! let incarnation = state.store.registry.instance(&name).unwrap().incarnation;
//!
//! let mut reporter = Reporter::new(name.clone(), "http");
//! let removal = reporter.entry(&Notice::Reap(incarnation)).unwrap();
//! let recovery = reporter.entry(&Notice::Became { incarnation, status: Status::Passing }).unwrap();
//!
//! // The recovery overtakes the removal, so the instance stays.
//! state.apply(1, &recovery);
//! state.apply(2, &removal);
//! assert!(state.store.registry.instance(&name).is_some());
//! ```
//!
//! A [`ReapingStore`] reads the log records and snapshots of a [`Store`]. Switch every server to it before proposing a [`Reap`].

use super::{
    keys,
    registry::{self, Name, Registry},
    store::{Answer, Chunk, Command, Output, Query, Store},
};
use crate::balance::health::{Incarnation, Status};
use quorate_machine::{Replicated, Weigh};
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;

/// Removes an instance if one of its checks is still critical, and has no later result than the sender knew of.
///
/// The output is `Done` if the instance is removed, and `Unknown` if there is no such registration or check. Otherwise it
/// is `Stale`, with the sequence number of the stored result.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Reap {
    /// The instance.
    pub name: Name,
    /// The registration that was checked.
    pub incarnation: Incarnation,
    /// The name of the check.
    pub check: SmolStr,
    /// The sequence number of the check's last result when the removal was decided. An instance that has recovered and failed
    /// again since then has a greater one.
    pub number: u64,
}

impl Reap {
    /// The removal of an instance whose `check` has been critical up to the result `number`.
    pub fn new(name: Name, incarnation: Incarnation, check: &str, number: u64) -> Reap {
        Reap { name, incarnation, check: check.into(), number }
    }

    /// The command that performs this removal, or the output if its condition does not hold in `registry`.
    fn resolve(&self, registry: &Registry) -> Result<registry::Command, registry::Output> {
        let record = registry.instance(&self.name).filter(|record| record.incarnation == self.incarnation);
        let mut checks =
            record.into_iter().flat_map(|record| record.instance.checks.iter().zip(&record.checks));
        let (_, last) = checks.find(|(check, _)| **check == self.check).ok_or(registry::Output::Unknown)?;
        if last.status != Status::Critical || last.number > self.number {
            return Err(registry::Output::Stale(last.number));
        }
        Ok(registry::Command::Deregister { name: self.name.clone(), incarnation: Some(self.incarnation) })
    }
}

/// One entry of the log. The first three variants are encoded like those of [`Command`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Entry {
    /// A command to the registry.
    Registry(registry::Command),
    /// A command to the key-value store.
    Keys(keys::Command),
    /// A no-op, like [`Command::Sync`].
    Sync,
    /// A conditional removal.
    Reap(Reap),
}

impl From<Command> for Entry {
    fn from(command: Command) -> Entry {
        match command {
            Command::Registry(command) => Entry::Registry(command),
            Command::Keys(command) => Entry::Keys(command),
            Command::Sync => Entry::Sync,
        }
    }
}

impl Weigh for Entry {
    fn weight(&self) -> u64 {
        match self {
            Entry::Registry(command) => command.weight(),
            Entry::Keys(command) => command.weight(),
            Entry::Sync => Command::Sync.weight(),
            Entry::Reap(reap) => 32 + reap.name.weight() + reap.check.len() as u64,
        }
    }
}

/// A [`Store`] on a log of [`Entry`] values.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
#[serde(transparent)]
#[non_exhaustive]
pub struct ReapingStore {
    /// The registry and the keys.
    pub store: Store,
}

impl Replicated for ReapingStore {
    type Command = Entry;
    type Output = Output;
    type Query = Query;
    type Answer = Answer;
    type View = Store;
    type Chunk = Chunk;
    type Change = Query;

    fn apply(&mut self, index: u64, entry: &Entry) -> Output {
        self.apply_noting(index, entry, &mut Vec::new())
    }

    fn apply_noting(&mut self, index: u64, entry: &Entry, changed: &mut Vec<Query>) -> Output {
        let command = match entry {
            Entry::Registry(command) => command.clone().into(),
            Entry::Keys(command) => command.clone().into(),
            Entry::Sync => Command::Sync,
            Entry::Reap(reap) => match reap.resolve(&self.store.registry) {
                Ok(command) => command.into(),
                Err(refusal) => return Output::Registry(refusal),
            },
        };
        self.store.apply_noting(index, &command, changed)
    }

    fn query(&self, query: &Query) -> Answer {
        self.store.query(query)
    }

    fn view(&self) -> Store {
        self.store.view()
    }

    fn chunks(view: &Store) -> u32 {
        Store::chunks(view)
    }

    fn chunk(view: &Store, at: u32) -> Chunk {
        Store::chunk(view, at)
    }

    fn restore(chunks: &[Chunk]) -> Option<ReapingStore> {
        Store::restore(chunks).map(|store| ReapingStore { store })
    }
}
