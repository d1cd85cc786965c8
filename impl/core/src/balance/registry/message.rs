//! The commands that enter the log, their outputs, and the questions that change nothing.

use crate::{
    balance::{
        filter::Filter,
        health::{Incarnation, Status},
    },
    pages::{Key, head},
};
use quorate_machine::Weigh;
use serde::{Deserialize, Serialize};
use smol_str::SmolStr;
use std::sync::Arc;

/// The longest name, tag, address or fact, in bytes.
const LONGEST: usize = 512;
/// The most tags, facts or checks of an instance.
const MOST: usize = 64;

/// Names an instance.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Name {
    /// The service that it belongs to.
    pub service: SmolStr,
    /// Its own name, which no other instance of the service has.
    pub id: SmolStr,
}

impl Name {
    /// The name of an instance.
    pub fn new(service: &str, id: &str) -> Name {
        Name { service: service.into(), id: id.into() }
    }
}

impl Key for Name {
    fn head(&self) -> u128 {
        head(&self.service)
    }
}

impl Weigh for Name {
    fn weight(&self) -> u64 {
        (self.service.len() + self.id.len()) as u64
    }
}

/// An instance of a service, as its owner describes it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Instance {
    /// Its name.
    pub name: Name,
    /// The name or the address of its host.
    pub address: SmolStr,
    /// Its port.
    pub port: u16,
    /// Marks by which clients can ask for some instances of the service.
    pub tags: quorate_flat::Set<SmolStr>,
    /// Further facts about it, by name.
    pub meta: quorate_flat::Map<SmolStr, SmolStr>,
    /// Its share of the requests, compared with the other instances.
    pub weight: u32,
    /// The names of its health checks. An instance without any is taken to be well.
    pub checks: quorate_flat::Set<SmolStr>,
}

/// The reason why an instance cannot be registered.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, thiserror::Error,
)]
pub enum Invalid {
    /// The service or the instance has no name.
    #[error("the service and the instance need a name")]
    Nameless,
    /// A name, tag, address or fact is longer than 512 bytes.
    #[error("a name, a tag, the address or a fact is longer than 512 bytes")]
    Long,
    /// It has more than 64 tags, facts or checks.
    #[error("it has more than 64 tags, facts or checks")]
    Many,
}

impl Instance {
    /// An instance of weight 1, without tags and checks.
    pub fn new(name: Name, address: &str, port: u16) -> Instance {
        Instance {
            name,
            address: address.into(),
            port,
            tags: Default::default(),
            meta: Default::default(),
            weight: 1,
            checks: Default::default(),
        }
    }

    /// Adds a tag.
    #[must_use]
    pub fn tag(mut self, tag: &str) -> Instance {
        self.tags.insert(tag.into());
        self
    }

    /// Adds a health check.
    #[must_use]
    pub fn check(mut self, check: &str) -> Instance {
        self.checks.insert(check.into());
        self
    }

    fn words(&self) -> impl Iterator<Item = &SmolStr> {
        let own = [&self.name.service, &self.name.id, &self.address];
        let facts = self.meta.iter().flat_map(|(name, fact)| [name, fact]);
        own.into_iter().chain(self.tags.iter()).chain(self.checks.iter()).chain(facts)
    }

    /// Can it be registered?
    ///
    /// # Errors
    /// The reason why not.
    pub fn validate(&self) -> Result<(), Invalid> {
        if self.name.service.is_empty() || self.name.id.is_empty() {
            Err(Invalid::Nameless)
        } else if self.tags.len().max(self.meta.len()).max(self.checks.len()) > MOST {
            Err(Invalid::Many)
        } else if self.words().any(|word| word.len() > LONGEST) {
            Err(Invalid::Long)
        } else {
            Ok(())
        }
    }
}

impl Weigh for Instance {
    fn weight(&self) -> u64 {
        64 + self.words().map(|word| word.len() as u64).sum::<u64>()
    }
}

/// One entry of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Command {
    /// Registers an instance, or describes it anew. A check that it had before keeps its status, and a new one is critical. With
    /// a new check, a new registration begins.
    Register {
        /// The instance.
        instance: Arc<Instance>,
        /// The newest index that the sender has seen; 0 if none. The command has no effect if the instance was removed or
        /// described anew since then, because the sender did not know.
        seen: u64,
    },
    /// Removes an instance.
    Deregister {
        /// The instance.
        name: Name,
        /// Only this registration of it. `None`: whatever there is, and every registration that is under way.
        incarnation: Option<Incarnation>,
    },
    /// A health check has a result.
    Report {
        /// The instance.
        name: Name,
        /// The registration that was checked.
        incarnation: Incarnation,
        /// The name of the check.
        check: SmolStr,
        /// The result.
        status: Status,
        /// Greater than that of any earlier result of this check: a counter, or the time in milliseconds.
        number: u64,
    },
    /// Takes an instance out of service, or puts it back. Meanwhile it counts as critical.
    Maintain {
        /// The instance.
        name: Name,
        /// Out of service.
        is_on: bool,
    },
}

impl Weigh for Command {
    fn weight(&self) -> u64 {
        match self {
            Command::Register { instance, .. } => instance.weight(),
            Command::Report { name, check, .. } => 32 + name.weight() + check.len() as u64,
            Command::Deregister { name, .. } | Command::Maintain { name, .. } => 16 + name.weight(),
        }
    }
}

/// The output of a [`Command`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Output {
    /// The instance is registered.
    Registered {
        /// The registration, which reports about it must name.
        incarnation: Incarnation,
        /// The entry that described it last, which the next registration must have seen.
        described: u64,
    },
    /// It is done.
    Done,
    /// There is no such instance, registration or check.
    Unknown,
    /// Something newer is known: an entry that the sender of a registration had not seen, or a result with this number. A sender
    /// that still wants to register the instance asks again, and says that it has seen this.
    Stale(u64),
    /// Nobody could register this.
    Invalid(Invalid),
    /// There are as many instances as there may be.
    Full,
}

/// A list of instances, with an index of its own.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Set {
    /// The service.
    pub service: SmolStr,
    /// Only instances with this tag.
    pub tag: Option<SmolStr>,
    /// Only instances that are passing.
    pub is_passing: bool,
}

impl Key for Set {
    fn head(&self) -> u128 {
        head(&self.service)
    }
}

impl Weigh for Set {
    fn weight(&self) -> u64 {
        16 + (self.service.len() + self.tag.as_ref().map_or(0, |tag| tag.len())) as u64
    }
}

/// Something that can be asked, and waited for.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Query {
    /// The names of all services, each with its tags.
    Services,
    /// The instances in this list.
    Instances(Set),
    /// The instances in this list for which a filter holds. The index is that of the whole list, as in Consul: it also grows with a
    /// change of an instance that the filter leaves out.
    Filtered(Set, Filter),
}
