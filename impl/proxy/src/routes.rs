//! The routing table, which a reload replaces as a whole.

use crate::{
    UNPOISONED,
    access::AccessLog,
    config::{self, Config},
    tls,
    upstream::Upstream,
};
use quorate_tower::{Hosts, HttpBalance, consul::Watch, core::SkipReason};
use std::{
    cmp::Reverse,
    collections::BTreeSet,
    sync::{
        Arc, Mutex, RwLock,
        atomic::{AtomicBool, AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};
use tokio::task::JoinSet;
use tokio_rustls::{TlsAcceptor, TlsConnector};
use tower::BoxError;
use tracing::{info, warn};

/// The upper bounds of the latency histogram, in milliseconds.
pub(crate) const BUCKETS_MS: [u64; 8] = [1, 5, 25, 100, 250, 1_000, 5_000, 10_000];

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
    pub(crate) routes: Vec<(config::Route, Arc<Backend>)>,
}

/// The state of a route, which survives reloads.
pub(crate) struct Backend {
    pub(crate) name: String,
    pub(crate) balance: HttpBalance<Upstream>,
    pub(crate) hosts: Hosts<Upstream>,
    /// Why the list of instances may be stale.
    pub(crate) registry_error: Mutex<Option<String>>,
    /// The responses by the first digit of their status, and by their latency.
    pub(crate) classes: [AtomicU64; 5],
    pub(crate) buckets: [AtomicU64; BUCKETS_MS.len() + 1],
    pub(crate) total_us: AtomicU64,
}

impl Backend {
    fn new(route: &config::Route) -> Result<Arc<Backend>, BoxError> {
        let (balance, hosts) = HttpBalance::new(route.balancing())?;
        let (registry_error, classes, buckets, total_us) = Default::default();
        Ok(Arc::new(Backend {
            name: route.name(),
            balance,
            hosts,
            registry_error,
            classes,
            buckets,
            total_us,
        }))
    }

    pub(crate) fn count(&self, status: http::StatusCode, took: Duration) {
        let us = took.as_micros() as u64;
        self.classes[usize::from(status.as_u16() / 100).min(5) - 1].fetch_add(1, Relaxed);
        self.buckets[BUCKETS_MS.partition_point(|ms| ms * 1_000 < us)].fetch_add(1, Relaxed);
        self.total_us.fetch_add(us, Relaxed);
    }

    /// Logs the instances that are ejected, and those that are no longer.
    async fn log_ejections(self: Arc<Self>) {
        let mut known = BTreeSet::new();
        loop {
            tokio::time::sleep(Duration::from_secs(1)).await;
            let hosts = self.hosts.status().into_iter();
            let ejected: BTreeSet<String> = hosts
                .filter(|it| matches!(it.skipped, Some(SkipReason::Ejected { .. })))
                .map(|it| it.name)
                .collect();
            for instance in ejected.difference(&known) {
                warn!(route = self.name, instance, "ejected");
            }
            for instance in known.difference(&ejected) {
                info!(route = self.name, instance, "no longer ejected");
            }
            known = ejected;
        }
    }

    async fn follow(self: Arc<Self>, mut watch: Watch) {
        loop {
            let listed = watch.next().await.map(|instances| {
                if instances.is_empty() {
                    warn!(route = self.name, "the registry lists no instance of the service");
                }
                self.hosts.replace(instances, Upstream::new)
            });

            let error = listed.err().map(|it| it.to_string());
            let mut last = self.registry_error.lock().expect(UNPOISONED);
            match (&*last, &error) {
                (None, Some(error)) => warn!(
                    route = self.name,
                    error, "the registry gives no list; keeping the last list of instances, if any"
                ),
                (Some(_), None) => info!(route = self.name, "the registry answers again"),
                _ => {}
            }
            *last = error;
        }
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
    ) -> Result<Arc<Table>, BoxError> {
        let tls = config.tls.as_ref().map(tls::acceptor).transpose()?;
        let connector = config.registry.ca_file.as_deref().map(tls::connector).transpose()?;
        log.open(config.access_log.as_deref())?;
        watches.shutdown().await;

        let mut routes = Vec::new();
        for route in &config.routes {
            let name = route.name();
            let known = old.iter().flat_map(|old| &old.routes).find(|(_, backend)| backend.name == name);
            let backend =
                known.map_or_else(|| Backend::new(route), |(_, backend)| Ok(Arc::clone(backend)))?;
            backend.hosts.reload(route.balancing())?;
            watches.spawn(Arc::clone(&backend).log_ejections());
            if let Some(watch) = watch(route, &config.registry, connector.clone()) {
                watches.spawn(Arc::clone(&backend).follow(watch));
            } else {
                backend.hosts.replace(route.instances.iter().map(config::Instance::host), Upstream::new);
                *backend.registry_error.lock().expect(UNPOISONED) = None;
            }
            routes.push((route.clone(), backend));
        }

        routes.sort_by_key(|(it, _)| Reverse((it.host.trim_start_matches('*').len(), it.prefix.len())));
        Ok(Arc::new(Table { config, tls, routes }))
    }

    pub(crate) fn find(&self, host: &str, path: &str) -> Option<&(config::Route, Arc<Backend>)> {
        let host = host.trim_end_matches('.');
        self.routes.iter().find(|(route, _)| {
            let has_host = match route.host.strip_prefix('*') {
                Some(suffix) => host
                    .get(host.len().saturating_sub(suffix.len())..)
                    .is_some_and(|end| end.eq_ignore_ascii_case(suffix)),
                None => route.host.is_empty() || route.host.eq_ignore_ascii_case(host),
            };
            let is_below = |rest: &str| rest.is_empty() || rest.starts_with('/');
            has_host && (route.prefix.is_empty() || path.strip_prefix(&route.prefix).is_some_and(is_below))
        })
    }
}

fn watch(route: &config::Route, registry: &config::Registry, tls: Option<TlsConnector>) -> Option<Watch> {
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
