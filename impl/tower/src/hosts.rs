//! Sets and inspects the hosts of a running balancer.

use crate::{
    check::Check,
    config::{Config, HostSettings},
    hash,
    shared::{Entry, Shared, State},
};
use quorate_core::balance::{Condition, HostId, Invalid, SkipReason};
use std::{
    fmt,
    sync::{Arc, Weak},
};

/// The hosts of an [`HttpBalance`](crate::HttpBalance). Each has a name, such as its address, which determines its
/// place on the hash ring.
pub struct Hosts<S>(Arc<Shared<S>>);

/// The state and the counters of a host.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct HostStatus {
    /// The host's name.
    pub name: String,
    /// The host's settings.
    pub settings: HostSettings,
    /// Why the host gets no new requests; `None` if it does.
    pub skipped: Option<SkipReason>,
    /// The requests in flight.
    pub in_flight: u64,
    /// The attempts that succeeded.
    pub answers: u64,
    /// The attempts that failed.
    pub failures: u64,
    /// How often the host was ejected.
    pub ejections: u64,
    /// Whether the host was recently ejected, and has not answered since it returned. See [`Hosts::on_ejection`].
    pub is_recently_ejected: bool,
    /// The attempts whose clients gave up after an unusually long wait. They are not among the failures.
    pub abandoned: u64,
    /// Those of them since the host's latest answer.
    pub abandoned_since_answer: u64,
    /// The host's share of the answers, from 0 to 1. An answer's weight halves in about three ticks.
    pub share: f64,
    /// The share of the host's attempts that failed, weighted likewise. It keeps its value while there are none.
    pub failure_share: f64,
    /// What the host's settings and the active check say together.
    pub condition: Condition,
    /// The cause of the last attempt that failed.
    pub last_failure: Option<String>,
    /// Why the latest probe failed; `None` if it passed.
    pub check_failure: Option<String>,
}

/// Advances ejections and slow starts. It holds no strong reference while it sleeps, so it ends with the balancer.
async fn run_ticks<S>(weak: Weak<Shared<S>>) {
    while let Some(period) = weak.upgrade().map(|shared| shared.lock().config.period()) {
        tokio::time::sleep(period).await;
        if let Some(shared) = weak.upgrade() {
            shared.change(State::tick);
        }
    }
}

impl<S> Hosts<S> {
    /// Creates the handle, and starts the balancer's background task.
    pub(crate) fn spawn(shared: Arc<Shared<S>>) -> Self
    where
        S: Send + 'static,
    {
        tokio::spawn(run_ticks(Arc::downgrade(&shared)));
        Hosts(shared)
    }

    /// Replaces the list of hosts. One that stays keeps its service, ejection and counters, and one that leaves
    /// finishes its requests. `connect` creates the service for a new name, and must not use this balancer. If a
    /// name occurs twice, its last settings count.
    pub fn replace(
        &self,
        hosts: impl IntoIterator<Item = (String, HostSettings)>,
        mut connect: impl FnMut(&str) -> S,
    ) {
        // The caller's iterator must not run under the lock.
        let hosts = Vec::from_iter(hosts);

        self.0.change(|state| {
            let mut old = std::mem::take(&mut state.hosts);
            for (name, settings) in hosts {
                let id = HostId(hash::of_bytes(name.as_bytes()));
                let host = state.hosts.entry(id).or_insert_with(|| match old.remove(&id) {
                    Some(known) => known,
                    None => Entry::new(connect(&name), name),
                });
                host.settings = settings;
            }

            state.is_discovered = true;
            state.publish();
        });
    }

    /// Starts, replaces or ends the active check of all hosts, present and future. A replacement keeps their status.
    ///
    /// A host's first probe is sent at once, and decides without thresholds. Until then, the host is used only if
    /// none passes. When a check fails by a timeout, a read that waits for that host may get one copy on another.
    ///
    /// # Panics
    /// Outside a tokio runtime.
    pub fn set_check(&self, check: Option<Check<S>>)
    where
        S: Send + 'static,
    {
        self.0.change(|state| {
            state.dispatcher.set_check(check.as_ref().map(|check| check.config));
            state.spawn_probes =
                check.map(|check| Box::new(check.into_spawner(Arc::downgrade(&self.0))) as _);

            for host in state.hosts.values_mut() {
                host.probes = None;
                host.check_failure = None;
            }
            state.publish();
        });
    }

    /// Calls `observer` with a host's name and the cause when a series of its ejections begins, and with `None` once
    /// the host is back and has answered, or 30 ticks have passed without a new ejection. It runs under the
    /// balancer's lock, so it must not block or use this balancer.
    pub fn on_ejection(&self, observer: impl Fn(&str, Option<&str>) + Send + 'static) {
        self.0.lock().on_ejection = Box::new(observer);
    }

    /// Replaces the configuration. Hosts keep their state, and requests in flight keep their timeouts.
    ///
    /// # Errors
    /// If the configuration is invalid. The old one then stays in effect.
    pub fn reload(&self, config: Config) -> Result<(), Invalid> {
        self.0.change(|state| state.reload(config))
    }

    /// All hosts, sorted by name.
    pub fn status(&self) -> Vec<HostStatus> {
        let State { dispatcher, hosts, .. } = &mut *self.0.lock();
        let mut picker = dispatcher.publisher().picker();
        let recent_answers: f64 = hosts.values().map(|host| host.recent_answers).sum();

        let mut statuses = Vec::with_capacity(hosts.len());
        for (id, host) in hosts {
            statuses.push(HostStatus {
                name: host.name.to_string(),
                condition: dispatcher.condition(*id).unwrap_or_default(),
                last_failure: host.last_failure.clone(),
                check_failure: host.check_failure.clone(),
                settings: host.settings,
                skipped: picker.snapshot().explain(*id).err(),
                in_flight: dispatcher.publisher().load(*id).map_or(0, |load| load.in_flight()),
                answers: host.answers,
                failures: host.failures,
                ejections: host.ejections,
                is_recently_ejected: host.series.is_some(),
                abandoned: host.abandoned,
                abandoned_since_answer: host.abandoned_since_answer,
                failure_share: host.failure_share,
                // Without any answer, this avoids a division by zero.
                share: host.recent_answers / recent_answers.max(f64::MIN_POSITIVE),
            });
        }

        statuses.sort_by(|left, right| left.name.cmp(&right.name));
        statuses
    }
}

impl<S> Clone for Hosts<S> {
    fn clone(&self) -> Self {
        Hosts(Arc::clone(&self.0))
    }
}

impl<S> fmt::Debug for Hosts<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.status()).finish()
    }
}
