//! The state of a route, which survives reloads: its balancer, its instances and its counters.

use crate::{UNPOISONED, config, upstream::Upstream};
use quorate_tower::{Hosts, HttpBalance, Invalid, consul::Watch, core::SkipReason};
use std::{
    collections::BTreeSet,
    sync::{
        Arc, Mutex, MutexGuard,
        atomic::{AtomicU64, Ordering::Relaxed},
    },
    time::Duration,
};
use tracing::{info, warn};

/// The upper bounds of the latency histogram.
pub(crate) const BOUNDS_US: [u64; 8] =
    [1_000, 5_000, 25_000, 100_000, 250_000, 1_000_000, 5_000_000, 10_000_000];

pub(crate) struct Backend {
    pub(crate) name: String,
    pub(crate) balance: HttpBalance<Upstream>,
    pub(crate) hosts: Hosts<Upstream>,
    registry_error: Mutex<Option<String>>,
    /// The responses by the first digit of their status.
    pub(crate) status_classes: [AtomicU64; 5],
    /// The responses by their latency. The last bucket has no bound.
    pub(crate) latency_buckets: [AtomicU64; BOUNDS_US.len() + 1],
    pub(crate) latency_sum_us: AtomicU64,
}

impl Backend {
    /// A balancer for `route`, without instances yet.
    pub(crate) fn new(route: &config::Route) -> Result<Arc<Backend>, Invalid> {
        let (balance, hosts) = HttpBalance::new(route.balancing())?;
        Ok(Arc::new(Backend {
            name: route.name(),
            balance,
            hosts,
            registry_error: Mutex::new(None),
            status_classes: Default::default(),
            latency_buckets: Default::default(),
            latency_sum_us: AtomicU64::new(0),
        }))
    }

    /// Why the list of instances may be stale.
    pub(crate) fn registry_error(&self) -> MutexGuard<'_, Option<String>> {
        self.registry_error.lock().expect(UNPOISONED)
    }

    /// Counts a response by its status class and its latency.
    pub(crate) fn record_response(&self, status: http::StatusCode, latency: Duration) {
        // A status above 599 counts as 5xx.
        let first_digit = usize::from(status.as_u16() / 100).min(5);
        self.status_classes[first_digit - 1].fetch_add(1, Relaxed);

        let latency_us = latency.as_micros() as u64;
        let bucket = BOUNDS_US.partition_point(|bound| *bound < latency_us);
        self.latency_buckets[bucket].fetch_add(1, Relaxed);
        self.latency_sum_us.fetch_add(latency_us, Relaxed);
    }

    /// Logs the instances that are ejected, and those that are no longer.
    pub(crate) async fn log_ejections(self: Arc<Self>) {
        let mut previous = BTreeSet::new();
        loop {
            tokio::time::sleep(Duration::from_secs(1)).await;

            let ejected = self.ejected_instances();
            for instance in ejected.difference(&previous) {
                warn!(route = self.name, instance, "ejected");
            }
            for instance in previous.difference(&ejected) {
                info!(route = self.name, instance, "no longer ejected");
            }
            previous = ejected;
        }
    }

    fn ejected_instances(&self) -> BTreeSet<String> {
        self.hosts
            .status()
            .into_iter()
            .filter(|host| matches!(host.skipped, Some(SkipReason::Ejected { .. })))
            .map(|host| host.name)
            .collect()
    }

    /// Keeps the instances equal to the registry's list. An outage is logged when it begins and when it ends.
    pub(crate) async fn follow_registry(self: Arc<Self>, mut watch: Watch) {
        loop {
            match watch.next().await {
                Ok(instances) => {
                    if instances.is_empty() {
                        warn!(route = self.name, "the registry lists no instance of the service");
                    }
                    self.hosts.replace(instances, Upstream::new);

                    let previous_error = self.registry_error().take();
                    if previous_error.is_some() {
                        info!(route = self.name, "the registry answers again");
                    }
                }
                Err(error) => {
                    let error = error.to_string();
                    let previous_error = self.registry_error().replace(error.clone());
                    if previous_error.is_none() {
                        warn!(
                            route = self.name,
                            error, "the registry gives no list; keeping the last list of instances, if any"
                        );
                    }
                }
            }
        }
    }
}
