//! The whole state of a server: the services of the [registry] and the [keys], on one log.
//!
//! **Superseded** by [`catalog`](crate::catalog).
//!
//! ```
//! use quorate_core::balance::{
//!     keys,
//!     registry::{self, Instance, Name},
//!     store::{Command, Query, Store},
//! };
//! use quorate_machine::Replicated;
//! use std::sync::Arc;
//!
//! let mut store = Store::default();
//! let instance = Arc::new(Instance::new(Name::new("web", "web-1"), "10.0.0.7", 80));
//! store.apply(0, &registry::Command::Register { instance, seen: 0 }.into());
//! let set = |key: &str| keys::Command::Set { key: key.to_owned(), value: Arc::default(), seen: None };
//! store.apply(1, &set("web/limit").into());
//!
//! // Each answer has an index of its own, and all of them come from the one log.
//! let services = Query::Registry(registry::Query::Services);
//! let settings = Query::Keys(keys::Query::Below("web/".to_owned()));
//! assert!(store.query(&services).index() < store.query(&settings).index());
//! ```

use super::{
    keys::{self, Keys},
    registry::{self, Registry},
};
use quorate_machine::{Replicated, Weigh};
use serde::{Deserialize, Serialize};

/// The registry and the key-value store. The state is a pure function of the log, and clones are copy-on-write.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Default, Serialize, Deserialize)]
pub struct Store {
    /// The instances of all services.
    pub registry: Registry,
    /// The keys, with the sessions that can hold them.
    pub keys: Keys,
}

/// One entry of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Command {
    /// A command to the registry.
    Registry(registry::Command),
    /// A command to the key-value store.
    Keys(keys::Command),
    /// A no-op. A server that has applied it has applied every earlier command.
    Sync,
}

/// The output of a [`Command`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Output {
    /// The output of the registry.
    Registry(registry::Output),
    /// The output of the key-value store.
    Keys(keys::Output),
    /// The output of [`Command::Sync`].
    Synced,
}

/// A read of the store. It can also be used in a blocking query.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Query {
    /// A query of the registry.
    Registry(registry::Query),
    /// A query of the key-value store.
    Keys(keys::Query),
}

/// The answer to a [`Query`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Answer {
    /// The registry's answer.
    Registry(registry::Answer),
    /// The key-value store's answer.
    Keys(keys::Answer),
}

impl Answer {
    /// The index of the answer, at least 1. It grows when the answer changes, and never decreases.
    pub fn index(&self) -> u64 {
        match self {
            Answer::Registry(answer) => answer.index,
            Answer::Keys(answer) => answer.index,
        }
    }
}

impl Store {
    /// Converts a log position into the modification index that clients see for that entry's changes. The
    /// lowest result is 2, because index 1 means "never existed".
    pub(super) fn index_of_entry(entry: u64) -> u64 {
        entry + 2
    }

    /// The index that the answer to a query would have.
    pub fn index(&self, query: &Query) -> u64 {
        match query {
            Query::Registry(query) => self.registry.index(query),
            Query::Keys(query) => self.keys.index(query),
        }
    }
}

impl From<registry::Command> for Command {
    fn from(command: registry::Command) -> Command {
        Command::Registry(command)
    }
}

impl From<keys::Command> for Command {
    fn from(command: keys::Command) -> Command {
        Command::Keys(command)
    }
}

impl From<registry::Query> for Query {
    fn from(query: registry::Query) -> Query {
        Query::Registry(query)
    }
}

impl From<keys::Query> for Query {
    fn from(query: keys::Query) -> Query {
        Query::Keys(query)
    }
}

impl Weigh for Command {
    fn weight(&self) -> u64 {
        match self {
            Command::Registry(command) => command.weight(),
            Command::Keys(command) => command.weight(),
            Command::Sync => 1,
        }
    }
}

/// A chunk of a snapshot. It shares a page with the store, so nothing is copied.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Chunk {
    /// A chunk of the registry.
    Registry(registry::Chunk),
    /// A chunk of the key-value store. These follow the registry's chunks.
    Keys(keys::Chunk),
}

impl Replicated for Store {
    type Command = Command;
    type Output = Output;
    type Query = Query;
    type Answer = Answer;
    type View = Store;
    type Chunk = Chunk;
    type Change = Query;

    fn apply(&mut self, index: u64, command: &Command) -> Output {
        self.apply_noting(index, command, &mut Vec::new())
    }

    fn apply_noting(&mut self, index: u64, command: &Command, changed: &mut Vec<Query>) -> Output {
        match command {
            Command::Registry(command) => {
                let mut own = Vec::new();
                let output = self.registry.apply_noting(index, command, &mut own);
                changed.extend(own.into_iter().map(Query::Registry));
                Output::Registry(output)
            }
            Command::Keys(command) => {
                let mut own = Vec::new();
                let output = self.keys.apply_noting(index, command, &mut own);
                changed.extend(own.into_iter().map(Query::Keys));
                Output::Keys(output)
            }
            Command::Sync => Output::Synced,
        }
    }

    fn query(&self, query: &Query) -> Answer {
        match query {
            Query::Registry(query) => Answer::Registry(self.registry.answer(query)),
            Query::Keys(query) => Answer::Keys(self.keys.answer(query)),
        }
    }

    fn view(&self) -> Store {
        self.clone()
    }

    fn chunks(view: &Store) -> u32 {
        Registry::chunks(&view.registry) + Keys::chunks(&view.keys)
    }

    fn chunk(view: &Store, at: u32) -> Chunk {
        match at.checked_sub(Registry::chunks(&view.registry)) {
            None => Chunk::Registry(Registry::chunk(&view.registry, at)),
            Some(at) => Chunk::Keys(Keys::chunk(&view.keys, at)),
        }
    }

    fn restore(chunks: &[Chunk]) -> Option<Store> {
        let (mut registry, mut keys) = (Vec::new(), Vec::new());
        for chunk in chunks {
            match chunk {
                Chunk::Registry(chunk) if keys.is_empty() => registry.push(chunk.clone()),
                Chunk::Registry(_) => return None,
                Chunk::Keys(chunk) => keys.push(chunk.clone()),
            }
        }
        Some(Store { registry: Registry::restore(&registry)?, keys: Keys::restore(&keys)? })
    }
}

#[doc(hidden)]
pub use crate::renamed::legacy_store::*;
