//! The rules of one token. As in Consul, an exact rule comes first, then the longest prefix, and the default is to deny.

use super::Denial;
use serde::{Deserialize, Serialize};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Arc, LazyLock};

/// Each level includes those before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Level {
    Deny,
    Read,
    Write,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Resource {
    Key,
    Service,
    Node,
    /// By the name of its node.
    Session,
    /// By the name of its node.
    Agent,
    /// The cluster itself, whose name is empty.
    Operator,
}

impl fmt::Display for Level {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        self.serialize(formatter)
    }
}

impl fmt::Display for Resource {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        self.serialize(formatter)
    }
}

impl Resource {
    /// The catalog ignores the case of all names but keys, so rules must too.
    pub(super) fn normalize(self, name: &str) -> Cow<'_, str> {
        if self != Resource::Key && name.bytes().any(|byte| byte.is_ascii_uppercase()) {
            name.to_ascii_lowercase().into()
        } else {
            name.into()
        }
    }
}

pub(super) type Levels = BTreeMap<String, Level>;

/// The rules for one resource, by normalised names.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Rules {
    pub(super) exact: Levels,
    pub(super) prefixes: Levels,
}

impl Rules {
    fn level(&self, name: &str) -> Level {
        self.exact.get(name).copied().unwrap_or_else(|| self.level_by_prefix(name))
    }

    /// For each name, the lower of the two levels.
    fn intersection(&self, other: &Rules) -> Rules {
        let mut both = Rules { exact: Levels::new(), prefixes: Levels::new() };
        for name in self.exact.keys().chain(other.exact.keys()) {
            both.exact.insert(name.clone(), self.level(name).min(other.level(name)));
        }
        for prefix in self.prefixes.keys().chain(other.prefixes.keys()) {
            both.prefixes
                .insert(prefix.clone(), self.level_by_prefix(prefix).min(other.level_by_prefix(prefix)));
        }
        both
    }

    fn level_by_prefix(&self, name: &str) -> Level {
        // Of the prefixes of one name, the longest sorts last.
        let longest = self.prefixes.iter().rfind(|(prefix, _)| name.starts_with(*prefix));
        longest.map_or(Level::Deny, |(_, level)| *level)
    }
}

/// What a request may read and write. Servers send it to agents as JSON.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Scope {
    is_unrestricted: bool,
    rules: BTreeMap<Resource, Rules>,
    digest: u64,
}

impl Scope {
    pub(crate) fn all() -> Arc<Scope> {
        static ALL: LazyLock<Arc<Scope>> =
            LazyLock::new(|| Arc::new(Scope { is_unrestricted: true, rules: BTreeMap::new(), digest: 0 }));
        Arc::clone(&ALL)
    }

    pub(crate) fn none() -> Arc<Scope> {
        static NONE: LazyLock<Arc<Scope>> = LazyLock::new(|| Scope::new(BTreeMap::new()).into());
        Arc::clone(&NONE)
    }

    pub(super) fn new(rules: BTreeMap<Resource, Rules>) -> Scope {
        let mut hasher = blake3::Hasher::new();
        hasher.update(format!("{rules:?}").as_bytes());

        let mut digest = [0; 8];
        hasher.finalize_xof().fill(&mut digest);
        Scope { is_unrestricted: false, rules, digest: u64::from_le_bytes(digest) }
    }

    /// What both scopes allow.
    pub(crate) fn intersection(self: Arc<Scope>, other: Arc<Scope>) -> Arc<Scope> {
        if self.is_unrestricted {
            return other;
        }
        if other.is_unrestricted {
            return self;
        }

        let shared = self.rules.iter().filter_map(|(resource, rules)| {
            Some((*resource, rules.intersection(other.rules.get(resource)?)))
        });
        Scope::new(shared.collect()).into()
    }

    /// These rules, and the right to write these services.
    pub(crate) fn with_services<'n>(&self, names: impl Iterator<Item = &'n str>) -> Scope {
        let mut rules = self.rules.clone();
        let services = rules.entry(Resource::Service).or_default();
        services.exact.extend(names.map(|name| (name.to_ascii_lowercase(), Level::Write)));
        Scope::new(rules)
    }

    pub(crate) fn is_unrestricted(&self) -> bool {
        self.is_unrestricted
    }

    /// Identifies the rules, for caches. It does not depend on a secret.
    pub(crate) fn digest(&self) -> u64 {
        self.digest
    }

    pub(super) fn allows(&self, resource: Resource, name: &str, level: Level) -> bool {
        self.is_unrestricted
            || self.rules.get(&resource).is_some_and(|rules| rules.level(&resource.normalize(name)) >= level)
    }

    pub(crate) fn require(&self, resource: Resource, name: &str, level: Level) -> Result<(), Denial> {
        if self.allows(resource, name, level) { Ok(()) } else { Err(Denial::Lacks(resource, level)) }
    }

    /// Requires that every possible key with this prefix is writable.
    pub(super) fn require_writable_tree(&self, prefix: &str) -> Result<(), Denial> {
        let is_writable = self.levels_below(Resource::Key, prefix).iter().all(|level| *level == Level::Write);
        if is_writable { Ok(()) } else { Err(Denial::Lacks(Resource::Key, Level::Write)) }
    }

    /// Requires that some possible name with this prefix is readable.
    pub(super) fn require_any_readable(&self, resource: Resource, prefix: &str) -> Result<(), Denial> {
        let is_readable = self.levels_below(resource, prefix).iter().any(|level| *level >= Level::Read);
        if is_readable { Ok(()) } else { Err(Denial::Lacks(resource, Level::Read)) }
    }

    /// The levels that the names with this prefix can have.
    pub(crate) fn levels_below(&self, resource: Resource, prefix: &str) -> Vec<Level> {
        if self.is_unrestricted {
            return vec![Level::Write];
        }
        let Some(rules) = self.rules.get(&resource) else { return vec![Level::Deny] };

        let mut levels = vec![rules.level_by_prefix(prefix)];
        for (name, level) in rules.exact.iter().chain(&rules.prefixes) {
            if name.starts_with(prefix) {
                levels.push(*level);
            }
        }
        levels
    }
}
