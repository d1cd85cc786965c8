//! The routing table, which a reload replaces as a whole.

use crate::{
    UNPOISONED,
    access::AccessLog,
    backend::Backend,
    checks,
    config::{self, Config},
    instances::Follower,
    registry::{Listing, Services, watch_services},
    router::Router,
    tls::{self, InstanceTls},
};
use anyhow::{Context, Result};
use http::uri::Authority;
use std::{
    cmp::Reverse,
    sync::{
        Arc, RwLock,
        atomic::{AtomicBool, AtomicU64},
    },
};
use tokio::{sync::watch, task::JoinSet};
use tokio_rustls::TlsAcceptor;

/// What all connections share.
pub(crate) struct Proxy {
    pub(crate) table: RwLock<Arc<Table>>,
    pub(crate) log: AccessLog,
    /// Set by SIGTERM, before the clients' port closes.
    pub(crate) is_stopping: AtomicBool,
    /// Set after that port has closed, so that a client that is sent away reconnects to the successor.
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
    router: Router,
    services: Services,
}

pub(crate) struct Route {
    pub(crate) config: config::Route,
    pub(crate) backend: Arc<Backend>,
    listing: Option<watch::Receiver<Listing>>,
}

impl Route {
    /// Why the list of instances is missing, or may be stale.
    pub(crate) fn registry_error(&self) -> Option<String> {
        self.listing.as_ref()?.borrow().error.clone()
    }

    /// A longer host is more specific, and then a prefix with more segments.
    fn specificity(&self) -> (usize, usize) {
        (self.config.host.trim_start_matches('*').len(), self.config.prefix.matches('/').count())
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

        let mut instance_tls = Vec::new();
        for route in &config.routes {
            let loaded = route.tls.as_ref().map(InstanceTls::load).transpose();
            instance_tls.push(loaded.with_context(|| format!("route {}", route.name()))?);
        }

        log.open(config.access_log.as_deref())?;
        // Nothing fails from here on: the balancers' settings were validated with the
        // configuration.
        watches.shutdown().await;

        let services = watch_services(&config, registry_tls.as_ref(), old.map(|old| &old.services), watches);
        let old_routes = old.map_or(&[][..], |old| &old.routes);

        let mut routes = Vec::new();
        for (route, tls) in config.routes.iter().zip(instance_tls) {
            let backend = match old_routes.iter().find(|old| route.continues(&old.config)) {
                Some(old) => Arc::clone(&old.backend),
                None => Backend::new(route)?,
            };
            backend.hosts.reload(route.balancing())?;
            backend.hosts.set_check(checks::for_route(route));
            watches.spawn(Arc::clone(&backend).log_changes());

            let listing = route.service.as_ref().map(|service| services[service].clone());
            watches.spawn(Follower::new(Arc::clone(&backend), route.clone(), tls, listing.clone()).run());
            routes.push(Route { config: route.clone(), backend, listing });
        }

        // Requests that wait for the first list of a route that is gone would never get one.
        for old in old_routes {
            if !config.routes.iter().any(|route| route.continues(&old.config)) {
                old.backend.stop_waiting_for_list();
            }
        }

        routes.sort_by_key(|route| Reverse(route.specificity()));
        let mut router = Router::default();
        for (index, route) in routes.iter().enumerate() {
            router.insert(&route.config.host, &route.config.prefix, index);
        }
        Ok(Arc::new(Table { config, tls, routes, router, services }))
    }

    /// The most specific route for a request.
    pub(crate) fn find(&self, authority: &Authority, path: &str) -> Option<&Route> {
        self.router.find(authority, path).map(|index| &self.routes[index])
    }
}
