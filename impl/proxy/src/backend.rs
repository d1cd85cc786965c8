//! The state of a route, which survives reloads: its balancer, its instances and its counters.

use crate::{UNPOISONED, config, errors::Errors, upstream::Upstream};
use quorate_tower::{HostStatus, Hosts, HttpBalance, Invalid, core::Condition};
use std::{
    collections::{BTreeMap, BTreeSet},
    net::SocketAddr,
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
    instances: Mutex<Instances>,
    /// How often each instance and cause has recurred since it was logged.
    repeated_failures: Mutex<BTreeMap<(String, String), u64>>,
    pub(crate) errors: Errors,
    /// The responses by the first digit of their status.
    pub(crate) status_classes: [AtomicU64; 5],
    /// The responses by their latency. The last bucket has no bound.
    pub(crate) latency_buckets: [AtomicU64; BOUNDS_US.len() + 1],
    pub(crate) latency_sum_us: AtomicU64,
}

/// What the balancer's hosts were last made from.
#[derive(Default)]
pub(crate) struct Instances {
    pub(crate) has_list: bool,
    /// The addresses of each `host:port` that has a host name.
    pub(crate) resolved: BTreeMap<String, BTreeSet<SocketAddr>>,
    pub(crate) upstreams: BTreeMap<String, Upstream>,
}

impl Backend {
    /// A balancer for `route`, without instances yet.
    pub(crate) fn new(route: &config::Route) -> Result<Arc<Backend>, Invalid> {
        let (balance, hosts) = HttpBalance::new(route.balancing())?;
        let name = route.name();
        hosts.on_ejection(move |instance, cause| match cause {
            Some(cause) => warn!(route = name, instance, cause, "ejected"),
            None => info!(route = name, instance, "no longer ejected"),
        });

        Ok(Arc::new(Backend {
            name: route.name(),
            balance,
            hosts,
            instances: Mutex::default(),
            repeated_failures: Mutex::default(),
            errors: Errors::default(),
            status_classes: Default::default(),
            latency_buckets: Default::default(),
            latency_sum_us: AtomicU64::new(0),
        }))
    }

    pub(crate) fn instances(&self) -> MutexGuard<'_, Instances> {
        self.instances.lock().expect(UNPOISONED)
    }

    /// If there is no list yet, requests are refused until there is one.
    pub(crate) fn stop_waiting_for_list(&self) {
        if !self.instances().has_list {
            self.hosts.replace([], |_| unreachable!("the list is empty"));
        }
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

    /// Logs a failed attempt. Its repetitions within a second are only counted, so that an outage cannot flood the log.
    pub(crate) fn log_failure(&self, instance: &str, cause: &str) {
        let key = (instance.to_owned(), cause.to_owned());
        let repeats = *self
            .repeated_failures
            .lock()
            .expect(UNPOISONED)
            .entry(key)
            .and_modify(|count| *count += 1)
            .or_insert(0);
        if repeats == 0 {
            warn!(route = self.name, instance, cause, "an attempt failed");
        }
    }

    /// Each second, logs the repeated failures and the instances whose condition has changed.
    pub(crate) async fn log_changes(self: Arc<Self>) {
        let mut previous = BTreeMap::new();
        loop {
            tokio::time::sleep(Duration::from_secs(1)).await;

            let repeated = std::mem::take(&mut *self.repeated_failures.lock().expect(UNPOISONED));
            for ((instance, cause), count) in repeated {
                if count > 0 {
                    warn!(route = self.name, instance, cause, count, "further attempts failed");
                }
            }

            let hosts = self.hosts.status();
            for host in &hosts {
                self.log_change(previous.get(&host.name), host);
            }
            previous = hosts.into_iter().map(|host| (host.name.clone(), host)).collect();
        }
    }

    fn log_change(&self, before: Option<&HostStatus>, host: &HostStatus) {
        let route = &self.name;
        let instance = &host.name;

        let is_critical =
            |host: &HostStatus| matches!(host.condition, Condition::Failing | Condition::AgentGone);
        match (before.is_some_and(is_critical), is_critical(host)) {
            (false, true) => warn!(route, instance, cause = critical_cause(host), "critical"),
            (true, false) => info!(route, instance, "no longer critical"),
            _ => {}
        }
    }
}

/// Why an instance is critical, if it is.
pub(crate) fn critical_cause(host: &HostStatus) -> Option<String> {
    match (host.condition, &host.check_failure) {
        (Condition::Failing, Some(failure)) => Some(format!("its check fails: {failure}")),
        (Condition::Failing, None) if host.settings.is_healthy => {
            Some("its check has not passed often enough".to_owned())
        }
        (Condition::Failing, None) => Some("a check in the registry fails".to_owned()),
        (Condition::AgentGone, _) => Some("its agent is gone".to_owned()),
        _ => None,
    }
}
