//! Finds the endpoints of names in the catalog.

use super::lookup::{DOMAIN, Lookup};
use super::records::{Endpoint, Host};
use crate::access::Access;
use crate::engine::Handle;
use quorate_core::catalog::{Found, Name, Query};
use quorate_core::node::CatalogReply;
use simple_dns::RCODE;
use std::collections::{BTreeSet, HashMap};
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::time::Instant;

/// The longest chain of CNAME records.
const MAX_ALIASES: usize = 8;
/// The most host names that are resolved for one SRV answer. A client asks for the others itself.
const MAX_RESOLVED_TARGETS: usize = 128;
/// Only the first use of the catalog waits for anything.
const TIMEOUT: Duration = Duration::from_secs(2);
/// The cache is emptied when it has this many names.
const MAX_CACHED: usize = 16_384;

type Endpoints = Arc<[Endpoint]>;

/// The sorted endpoints of a query, and the version at which they were read.
#[derive(Clone, Default)]
struct Cached {
    version: u64,
    endpoints: Endpoints,
}

/// The endpoints of a name.
#[derive(Default)]
pub(super) struct Matches {
    all: Endpoints,
    tag: Option<Name>,
}

impl Matches {
    pub(super) fn iter(&self) -> impl Iterator<Item = &Endpoint> {
        self.all.iter().filter(|endpoint| match (&self.tag, &endpoint.instance) {
            (Some(tag), Some(instance)) => instance.has_tag(tag),
            _ => true,
        })
    }

    /// A random host name, unless there is an IP address: a CNAME record must stand alone.
    pub(super) fn alias(&self) -> Option<String> {
        let mut names = Vec::new();
        for endpoint in self.iter() {
            let Host::Named(name) = &endpoint.host else { return None };
            names.push(name);
        }
        fastrand::choice(names).map(|name| name.to_ascii_lowercase())
    }
}

pub(super) struct Zone {
    datacenter: String,
    access: Access,
    engine: Handle,
    /// The node says for each use whether an entry is current.
    cache: Mutex<HashMap<Query, Cached>>,
}

impl Zone {
    pub(super) fn new(datacenter: String, access: Access, engine: Handle) -> Zone {
        Zone { datacenter, access, engine, cache: Mutex::default() }
    }

    /// The endpoints of a name in lower case. A name that only has names below it has none.
    pub(super) async fn find(&self, name: &str) -> Result<Matches, RCODE> {
        let lookup = Lookup::parse(name, &self.datacenter);
        let (all, tag) = match lookup {
            Lookup::Service { name, tag } => (self.endpoints(Query::Health(name.into())).await?, tag),
            Lookup::Node(name) => (self.endpoints(Query::Node(name.into())).await?, None),
            Lookup::Address(ip) => (Endpoint::from_address(&ip.to_string()).into_iter().collect(), None),
            Lookup::Parent => return Ok(Matches::default()),
            Lookup::Unknown => return Err(RCODE::NameError),
            Lookup::Foreign => return Err(RCODE::Refused),
        };

        let matches = Matches { all, tag: tag.map(Name::from) };
        let has_endpoints = matches.iter().next().is_some();
        if has_endpoints || self.is_parent(lookup, &matches.all).await? {
            Ok(matches)
        } else {
            Err(RCODE::NameError)
        }
    }

    /// Whether names may exist below this one. NXDOMAIN would deny them too (RFC 8020).
    async fn is_parent(&self, lookup: Lookup<'_>, all: &[Endpoint]) -> Result<bool, RCODE> {
        let ends_with = |text: &str, suffix: &str| text.to_ascii_lowercase().ends_with(suffix);
        match lookup {
            // `_TAG.service` is above `_NAME._TAG.service`.
            Lookup::Service { name, tag: None } => Ok(name.starts_with('_')),
            // Tags and the names of nodes may have dots.
            Lookup::Service { tag: Some(tag), .. } => {
                let suffix = format!(".{tag}");
                let instances = all.iter().flat_map(|endpoint| &endpoint.instance);
                Ok(instances.flat_map(|instance| &instance.service.tags).any(|tag| ends_with(tag, &suffix)))
            }
            Lookup::Node(name) => {
                let suffix = format!(".{}", self.node_name(name));
                let nodes = self.endpoints(Query::Nodes).await?;
                Ok(nodes.iter().any(|node| ends_with(&node.target, &suffix)))
            }
            _ => Ok(false),
        }
    }

    /// Follows host names within the domain. Returns those names, and the endpoints of the last.
    pub(super) async fn follow(
        &self,
        name: &str,
        mut matches: Matches,
    ) -> Result<(Vec<String>, Matches), RCODE> {
        let mut aliases = Vec::new();
        while let Some(alias) = matches.alias() {
            if alias == name || aliases.contains(&alias) || aliases.len() == MAX_ALIASES {
                return Err(RCODE::ServerFailure);
            }
            matches = match self.find(&alias).await {
                Err(RCODE::NameError | RCODE::Refused) => Matches::default(),
                result => result?,
            };
            aliases.push(alias);
        }
        Ok((aliases, matches))
    }

    /// The addresses of the SRV targets that are host names within the domain.
    pub(super) async fn resolve_targets(&self, matches: &Matches) -> Vec<Endpoint> {
        let targets: BTreeSet<&String> =
            matches.iter().filter(|endpoint| !endpoint.has_ip()).map(|endpoint| &endpoint.target).collect();

        let mut resolved = Vec::new();
        for target in targets.into_iter().take(MAX_RESOLVED_TARGETS) {
            match self.find(&target.to_ascii_lowercase()).await {
                Ok(found) => resolved.extend(found.iter().map(|endpoint| Endpoint {
                    host: endpoint.host.clone(),
                    second_ip: None,
                    instance: None,
                    target: target.clone(),
                })),
                Err(RCODE::ServerFailure) => break,
                Err(_) => {}
            }
        }
        resolved
    }

    /// The name of a node with this address, or else of a service. Other addresses are outside the zone.
    pub(super) async fn name_of(&self, ip: IpAddr) -> Result<String, RCODE> {
        for query in [Query::Nodes, Query::Services] {
            let endpoints = self.endpoints(query).await?;
            if let Some(endpoint) = endpoints.iter().find(|endpoint| endpoint.host == Host::Ip(ip)) {
                return Ok(endpoint.target.clone());
            }
        }
        Err(RCODE::Refused)
    }

    fn node_name(&self, node: &str) -> String {
        format!("{node}.node.{}.{DOMAIN}", self.datacenter)
    }

    fn cache(&self) -> MutexGuard<'_, HashMap<Query, Cached>> {
        self.cache.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The current endpoints of a query; SERVFAIL if the node does not answer.
    async fn endpoints(&self, query: Query) -> Result<Endpoints, RCODE> {
        let cached = self.cache().get(&query).cloned().unwrap_or_default();
        let scope = self.access.dns_scope();
        let read = scope.read_for_dns(&self.engine, query.clone(), cached.version, Instant::now() + TIMEOUT);
        let (version, found) = match read.await {
            Some(CatalogReply::Found(version, found)) => (version, found),
            Some(CatalogReply::Unchanged) => return Ok(cached.endpoints),
            _ => return Err(RCODE::ServerFailure),
        };
        let endpoints = self.sorted_endpoints(&query, &found);

        let mut cache = self.cache();
        if cache.len() == MAX_CACHED {
            cache.clear();
        }
        cache.insert(query, Cached { version, endpoints: Arc::clone(&endpoints) });
        Ok(endpoints)
    }

    /// The usable endpoints in a result, sorted so that duplicates are adjacent.
    fn sorted_endpoints(&self, query: &Query, found: &Found) -> Endpoints {
        let mut endpoints: Vec<Endpoint> = match query {
            Query::Node(_) => found.nodes.iter().filter_map(|node| Endpoint::from_node(node)).collect(),
            Query::Nodes => found
                .nodes
                .iter()
                .filter_map(|node| Endpoint::with_name(&node.address, self.node_name(&node.name)))
                .collect(),
            Query::Services => found
                .instances
                .iter()
                .map(|instance| &instance.service)
                .filter_map(|service| {
                    Endpoint::with_name(&service.address, format!("{}.service.{DOMAIN}", service.name))
                })
                .collect(),
            _ => found
                .instances
                .iter()
                .filter_map(|instance| Endpoint::from_instance(instance, &self.datacenter))
                .collect(),
        };
        endpoints.sort_by(|one, other| one.identity().cmp(&other.identity()));
        endpoints.into()
    }
}
