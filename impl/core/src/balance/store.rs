//! The whole state of a server: the services of the [registry] and the [keys], on one log.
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

/// The registry and the keys: a function of the log. Cloning it copies nothing.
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
    /// To the registry.
    Registry(registry::Command),
    /// To the keys.
    Keys(keys::Command),
    /// Nothing changes. A server that has applied it has every command before it.
    Sync,
}

/// The output of a [`Command`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Output {
    /// Of the registry.
    Registry(registry::Output),
    /// Of the keys.
    Keys(keys::Output),
    /// Of [`Command::Sync`].
    Synced,
}

/// Something that can be asked, and waited for.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Query {
    /// About services.
    Registry(registry::Query),
    /// About keys.
    Keys(keys::Query),
}

/// The answer to a [`Query`].
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Answer {
    /// About services.
    Registry(registry::Answer),
    /// About keys.
    Keys(keys::Answer),
}

impl Answer {
    /// The index of the answer, from 1 on. It grows when the answer changes, and never goes back.
    pub fn index(&self) -> u64 {
        match self {
            Answer::Registry(answer) => answer.index,
            Answer::Keys(answer) => answer.index,
        }
    }
}

impl Store {
    /// The index of everything that the entry at this place of the log changes. 1 is the index of what never was.
    pub(super) fn stamp(entry: u64) -> u64 {
        entry + 2
    }

    /// The index of an answer, without the answer.
    pub fn index(&self, question: &Query) -> u64 {
        match question {
            Query::Registry(question) => self.registry.index(question),
            Query::Keys(question) => self.keys.index(question),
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
    fn from(question: registry::Query) -> Query {
        Query::Registry(question)
    }
}

impl From<keys::Query> for Query {
    fn from(question: keys::Query) -> Query {
        Query::Keys(question)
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

/// A part of a snapshot. Nothing is copied for it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Chunk {
    /// Of the registry.
    Registry(registry::Chunk),
    /// Of the keys, after those of the registry.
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

    fn query(&self, question: &Query) -> Answer {
        match question {
            Query::Registry(question) => Answer::Registry(self.registry.answer(question)),
            Query::Keys(question) => Answer::Keys(self.keys.answer(question)),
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
pub use crate::renamed::balance_store::*;
