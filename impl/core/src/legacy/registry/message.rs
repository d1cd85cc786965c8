//! The commands that enter the log, their outputs, and read-only queries.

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

/// The maximum length of a name, tag, address, or metadata key or value, in bytes.
const MAX_STRING_BYTES: usize = 512;
/// The maximum number of tags, of metadata entries and of checks per instance.
const MAX_ITEMS: usize = 64;

/// Identifies an instance.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Name {
    /// The name of the service.
    pub service: SmolStr,
    /// The instance's id, unique within the service.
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

/// An instance of a service, as submitted for registration.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub struct Instance {
    /// The instance's service and id.
    pub name: Name,
    /// The host name or IP address.
    pub address: SmolStr,
    /// The port.
    pub port: u16,
    /// Tags, by which clients can select instances of the service.
    pub tags: quorate_flat::Set<SmolStr>,
    /// Metadata as key-value pairs.
    pub meta: quorate_flat::Map<SmolStr, SmolStr>,
    /// The instance's share of the requests, relative to the other instances.
    pub weight: u32,
    /// The names of the instance's health checks. An instance without checks counts as passing.
    pub checks: quorate_flat::Set<SmolStr>,
}

/// The reason why an instance cannot be registered.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize, thiserror::Error,
)]
pub enum Invalid {
    /// The service name or the instance id is empty.
    #[error("the service name and the instance id must not be empty")]
    Nameless,
    /// A name, tag, address, or metadata key or value is longer than 512 bytes.
    #[error("a name, tag, address, or metadata key or value is longer than 512 bytes")]
    Long,
    /// The instance has more than 64 tags, metadata entries or checks.
    #[error("the instance has more than 64 tags, metadata entries or checks")]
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

    fn strings(&self) -> impl Iterator<Item = &SmolStr> {
        let own = [&self.name.service, &self.name.id, &self.address];
        let metadata = self.meta.iter().flat_map(|(name, value)| [name, value]);
        own.into_iter().chain(self.tags.iter()).chain(self.checks.iter()).chain(metadata)
    }

    /// Checks that the instance can be registered.
    ///
    /// # Errors
    /// If a name is empty or a size limit is exceeded.
    pub fn validate(&self) -> Result<(), Invalid> {
        if self.name.service.is_empty() || self.name.id.is_empty() {
            Err(Invalid::Nameless)
        } else if self.tags.len().max(self.meta.len()).max(self.checks.len()) > MAX_ITEMS {
            Err(Invalid::Many)
        } else if self.strings().any(|string| string.len() > MAX_STRING_BYTES) {
            Err(Invalid::Long)
        } else {
            Ok(())
        }
    }
}

impl Weigh for Instance {
    fn weight(&self) -> u64 {
        64 + self.strings().map(|string| string.len() as u64).sum::<u64>()
    }
}

/// One entry of the log.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Command {
    /// Registers an instance or updates it. Existing health checks keep their status, and new ones start as
    /// critical. Adding a check gives the instance a new incarnation number.
    Register {
        /// The instance.
        instance: Arc<Instance>,
        /// The newest registry index that the sender has seen, or 0. If the instance was removed or updated
        /// after that index, the command is stale and has no effect.
        seen: u64,
    },
    /// Removes an instance.
    Deregister {
        /// The instance.
        name: Name,
        /// Removes the instance only if it has this incarnation number. `None` removes it unconditionally,
        /// and also makes its registrations that are still in flight stale.
        incarnation: Option<Incarnation>,
    },
    /// Records the result of a health check.
    Report {
        /// The instance.
        name: Name,
        /// The registration that was checked.
        incarnation: Incarnation,
        /// The name of the check.
        check: SmolStr,
        /// The result.
        status: Status,
        /// The result's sequence number, which must exceed that of every earlier result of this check. Use a
        /// counter or the time in milliseconds.
        number: u64,
    },
    /// Turns maintenance mode on or off. An instance in maintenance counts as critical.
    Maintain {
        /// The instance.
        name: Name,
        /// Whether maintenance mode is on.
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
        /// The incarnation, which health reports must carry.
        incarnation: Incarnation,
        /// The index of the instance's last update. Its next registration must pass at least this value as `seen`.
        described: u64,
    },
    /// The command succeeded.
    Done,
    /// There is no such instance, registration or check.
    Unknown,
    /// The command is out of date. For a registration, the number is the index of a change that the sender
    /// had not seen; retry with that index as `seen` to register anyway. For a report, the number is the
    /// sequence number of the stored result.
    Stale(u64),
    /// The instance is invalid.
    Invalid(Invalid),
    /// The limit on the number or total size of instances is reached.
    Full,
}

/// Selects a list of instances by service, tag and health. Each list has its own modification index.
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

/// A read of the registry. It can also be used in a blocking query.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Serialize, Deserialize)]
pub enum Query {
    /// The names of all services, each with its tags.
    Services,
    /// The instances in this list.
    Instances(Set),
    /// The instances in this list that match a filter. As in Consul, the answer has the index of the
    /// unfiltered list. So the index also grows when a non-matching instance changes.
    Filtered(Set, Filter),
}
