//! The routing table, which a reload replaces as a whole.

use crate::{
    UNPOISONED,
    access::AccessLog,
    backend::Backend,
    config::{self, Config},
    tls,
    upstream::Upstream,
};
use anyhow::Result;
use quorate_tower::consul::Watch;
use rustls::ClientConfig;
use std::{
    cmp::Reverse,
    sync::{
        Arc, RwLock,
        atomic::{AtomicBool, AtomicU64},
    },
};
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;

/// What all connections share.
pub(crate) struct Proxy {
    pub(crate) table: RwLock<Arc<Table>>,
    pub(crate) log: AccessLog,
    pub(crate) is_draining: AtomicBool,
    /// The requests that were answered without a route.
    pub(crate) unrouted: AtomicU64,
}

impl Proxy {
    pub(crate) fn table(&self) -> Arc<Table> {
        Arc::clone(&self.table.read().expect(UNPOISONED))
    }
}

pub(crate) struct Table {
    pub(crate) config: Config,
    pub(crate) tls: Option<TlsAcceptor>,
    /// The most specific route comes first.
    pub(crate) routes: Vec<Route>,
}

pub(crate) struct Route {
    pub(crate) config: config::Route,
    pub(crate) backend: Arc<Backend>,
}

impl Route {
    /// Compares without regard to case. An empty pattern matches any host, and `*.example.com` any
    /// subdomain.
    fn matches_host(&self, host: &str) -> bool {
        let pattern = &self.config.host;
        match pattern.strip_prefix('*') {
            Some(suffix) => {
                let suffix_start = host.len().saturating_sub(suffix.len());
                host.get(suffix_start..).is_some_and(|end| end.eq_ignore_ascii_case(suffix))
            }
            None => pattern.is_empty() || pattern.eq_ignore_ascii_case(host),
        }
    }

    /// A prefix matches whole segments: `/api` matches `/api/x`, but not `/apix`.
    fn matches_path(&self, path: &str) -> bool {
        let prefix = &self.config.prefix;
        if prefix.is_empty() {
            return true;
        }
        path.strip_prefix(prefix).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    }

    /// A longer host is more specific, and then a longer prefix.
    fn specificity(&self) -> (usize, usize) {
        (self.config.host.trim_start_matches('*').len(), self.config.prefix.len())
    }
}

impl Table {
    /// Builds the table for a valid configuration, and replaces the tasks that follow the registry. A route that
    /// `old` has too keeps its state. An error changes nothing.
    pub(crate) async fn build(
        config: Config,
        old: Option<&Table>,
        log: &AccessLog,
        watches: &mut JoinSet<()>,
    ) -> Result<Arc<Table>> {
        let tls = config.tls.as_ref().map(tls::acceptor).transpose()?;
        let registry_tls = config.registry.ca_file.as_deref().map(tls::registry_config).transpose()?;
        log.open(config.access_log.as_deref())?;
        // Nothing fails from here on: the balancers' settings were validated with the
        // configuration.
        watches.shutdown().await;

        let mut routes = Vec::new();
        for route in &config.routes {
            let backend = match old.and_then(|old| old.backend(&route.name())) {
                Some(backend) => Arc::clone(backend),
                None => Backend::new(route)?,
            };
            backend.hosts.reload(route.balancing())?;
            watches.spawn(Arc::clone(&backend).log_ejections());

            if let Some(watch) = registry_watch(route, &config.registry, registry_tls.clone()) {
                watches.spawn(Arc::clone(&backend).follow_registry(watch));
            } else {
                backend.hosts.replace(route.instances.iter().map(config::Instance::host), Upstream::new);
                *backend.registry_error() = None;
            }

            routes.push(Route { config: route.clone(), backend });
        }

        routes.sort_by_key(|route| Reverse(route.specificity()));
        Ok(Arc::new(Table { config, tls, routes }))
    }

    fn backend(&self, name: &str) -> Option<&Arc<Backend>> {
        self.routes.iter().map(|route| &route.backend).find(|backend| backend.name == name)
    }

    /// The most specific route for a request.
    pub(crate) fn find(&self, host: &str, path: &str) -> Option<&Route> {
        let host = host.trim_end_matches('.');
        self.routes.iter().find(|route| route.matches_host(host) && route.matches_path(path))
    }
}

/// The client that follows a route's service in the registry; `None` for a route with a static list
/// of instances.
fn registry_watch(
    route: &config::Route,
    registry: &config::Registry,
    tls: Option<Arc<ClientConfig>>,
) -> Option<Watch> {
    let mut watch = Watch::new(&registry.addresses, route.service.as_ref()?);
    if let Some(token) = &registry.token {
        watch = watch.with_token(token);
    }
    if let Some(tag) = &route.tag {
        watch = watch.with_tag(tag);
    }
    if let Some(tls) = tls {
        watch = watch.with_connector(move |address| tls::connect(tls.clone(), address));
    }
    Some(watch)
}
