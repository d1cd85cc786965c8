//! The writer side of the balancer, which owns the state of the hosts.

use super::backoff::Backoff;
use super::blame::Blame;
use super::budget::RetryBudget;
use super::cell::SnapshotCell;
use super::costs::Costs;
use super::load::{LiveSnapshot, needs_total};
use super::{Load, Picker};
use crate::balance::error::Invalid;
use crate::balance::message::{Change, Config, Ejection, HostId, Policy};
use crate::balance::snapshot::Snapshot;
use crate::balance::state::Members;
use crate::sync::{Arc, AtomicU64};
use std::collections::BTreeMap;

/// Applies changes to the hosts and publishes the result to all pickers.
#[derive(Debug)]
pub struct Publisher {
    pub(super) members: Members,
    loads: BTreeMap<HostId, Arc<Load>>,
    /// The total number of requests in flight, if the policy needs it.
    all: Arc<AtomicU64>,
    cell: Arc<SnapshotCell<LiveSnapshot>>,
    budget: Arc<RetryBudget>,
    backoff: Backoff,
    /// A dispatcher's evidence, which follows the ticks and the list of hosts.
    pub(super) blame: Blame,
    pub(super) costs: Costs,
    /// The number of hosts above which least requests compares a sample.
    exact: usize,
}

impl Publisher {
    /// A publisher without hosts. `config` must be valid.
    pub(super) fn new(config: Config) -> Self {
        let members = Members::new(config);
        let empty = Snapshot::of(&members, |_| Arc::default());
        Publisher {
            members,
            loads: BTreeMap::new(),
            all: Arc::default(),
            cell: Arc::new(SnapshotCell::new(empty)),
            budget: Arc::new(RetryBudget::new(config.retries)),
            backoff: Backoff::default(),
            blame: Blame::default(),
            costs: Costs::default(),
            exact: Policy::EXACT,
        }
    }

    /// Applies the changes and publishes them in one snapshot. Returns whether anything changed.
    ///
    /// A pick that starts after this call uses the new snapshot. A concurrent pick may still use the old one.
    pub fn publish(&mut self, changes: &[Change]) -> bool {
        let mut changed = false;
        self.reset_failures_of_down_hosts();
        for change in changes {
            changed |= self.update_members(change);
            self.update_loads(change);
        }

        // Readmit hosts if the batch has left too many ejected, or none up.
        changed |= self.members.settle();
        if changed {
            self.publish_snapshot();
        }
        changed
    }

    /// Applies a change to the hosts, with longer ejections for those that fail repeatedly. Returns whether any changed.
    fn update_members(&mut self, change: &Change) -> bool {
        let Change::Tick { failing } = change else { return self.members.apply_unsettled(change) };
        self.fade_evidence();
        self.backoff.tick(&self.members);
        self.backoff.lengthen(&mut self.members, failing, |members| members.apply_unsettled(change))
    }

    /// Lets a dispatcher's evidence fade by one tick.
    fn fade_evidence(&mut self) {
        for (host, is_fresh) in self.costs.hosts() {
            if let Some(load) = self.loads.get(&host).filter(|load| !is_fresh && load.in_flight() == 0) {
                load.fade_latency();
            }
        }

        self.blame.passed_over.clear();
        self.costs.tick();
        self.update_handicaps();
    }

    /// Drops a dispatcher's evidence about a host.
    pub(super) fn forget(&mut self, host: HostId) {
        self.blame.forget(host);
        self.costs.forget(host);
        self.update_handicap(host);
    }

    pub(super) fn update_handicap(&self, host: HostId) {
        if let Some(load) = self.loads.get(&host) {
            load.set_handicap(self.costs.handicap(host, self.members.strategy()));
        }
    }

    fn update_handicaps(&self) {
        for (host, _) in self.costs.hosts() {
            self.update_handicap(host);
        }
    }

    /// Brings the hosts' counters in line with a change that was just applied.
    fn update_loads(&mut self, change: &Change) {
        match change {
            Change::Hosts(_) => self.sync_loads(),
            Change::Tick { .. } => self.reset_failures_of_down_hosts(),
            // Reset only this host's failure count. A scan of all hosts per change is quadratic when a site fails.
            Change::Health { host, is_healthy: false } => {
                if let Some(load) = self.loads.get(host) {
                    load.forgive();
                }
            }
            Change::Health { .. } | Change::Drain { .. } => {}
        }
    }

    /// Replaces the configuration for all pickers. Hosts keep their health, latency and counters, and the
    /// retry budget is not refilled. [`Members::reload`] describes the effect on ejections and slow starts.
    ///
    /// Requests in flight continue, even above a lowered limit. A larger retry burst must first be earned by
    /// requests.
    ///
    /// ```
    /// use quorate_core::balance::{Change, Config, Host, Refused, open};
    ///
    /// let (mut publisher, mut picker) = open(Config::default())?;
    /// publisher.publish(&[Change::Hosts(vec![Host::new(1, 1)])]);
    /// let _running = picker.pick(0)?;
    /// publisher.reload(Config { limit: 1, ..Config::default() })?;
    /// assert_eq!(picker.pick(0).err(), Some(Refused::Full));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    /// If the configuration is invalid. The old one then stays in effect.
    pub fn reload(&mut self, config: Config) -> Result<(), Invalid> {
        // The reload may readmit an ejected host, which must not keep its old failure count.
        self.reset_failures_of_down_hosts();
        if self.members.reload(config)? {
            self.update_handicaps();
            for load in self.loads.values() {
                load.reload(&config);
            }
            self.budget.reload(config.retries);

            // The hash ring needs the total of requests in flight for as long as pickers can see the ring.
            if needs_total(&config) {
                for load in self.loads.values() {
                    load.join_total();
                }
                self.publish_snapshot();
            } else {
                self.publish_snapshot();
                for load in self.loads.values() {
                    load.leave_total();
                }
            }
        }
        Ok(())
    }

    /// Advances the clock by one tick: ejects hosts that have failed too often, and readmits hosts whose
    /// ejection has ended. Call it at regular intervals, such as once a second.
    pub fn tick(&mut self) -> bool {
        self.publish(&[Change::Tick { failing: self.failing() }])
    }

    /// Ejects the hosts that have failed too often, without waiting for the next tick. Returns whether any was
    /// ejected.
    pub fn eject_failing(&mut self) -> bool {
        self.eject(&self.failing())
    }

    fn eject(&mut self, failing: &[HostId]) -> bool {
        let changed = self.backoff.lengthen(&mut self.members, failing, |members| members.eject(failing));
        if changed {
            self.reset_failures_of_down_hosts();
            self.publish_snapshot();
        }
        changed
    }

    /// Ejects a failing host. If other ejections leave no room, picks pass it over until the next tick.
    pub(super) fn take_out(&mut self, failing: HostId) {
        if !self.eject(&[failing]) && self.members.ejected() > 0 {
            self.blame.passed_over.insert(failing);
        }

        let is_brief = self.members.config().ejection.is_some_and(Ejection::is_brief);
        if is_brief && self.members.strategy().compares_loads() {
            self.backoff.retract(failing);
        }
    }

    /// Ends all ejections early, because no host answers. Errors then cost nothing either.
    pub(super) fn readmit_all(&mut self) {
        self.costs.forget_errors();
        self.update_handicaps();
        let ejected = self.members.iter().filter(|(_, member)| member.ejected > 0);
        let ejected: Vec<_> = ejected.map(|(host, _)| host).collect();
        for host in &ejected {
            self.end_ejection(*host);
            self.backoff.retract(*host);
        }

        if !ejected.is_empty() {
            self.publish_snapshot();
        }
    }

    /// Ends a host's ejection early.
    pub(super) fn readmit(&mut self, host: HostId) {
        if self.end_ejection(host) {
            self.publish_snapshot();
        }
    }

    /// Like [`Publisher::readmit`], without a new snapshot. Returns whether the host was ejected.
    pub(super) fn end_ejection(&mut self, host: HostId) -> bool {
        if let Some(load) = self.loads.get(&host) {
            load.forgive();
        }
        self.members.alter(host, |member| member.ejected = 0)
    }

    /// Sets the number of hosts above which [`Policy::LeastRequests`] compares only a sample. It is clamped to
    /// the range from [`Policy::SAMPLE`] to the default, [`Policy::EXACT`].
    pub fn sample_above(&mut self, hosts: usize) {
        self.exact = hosts.clamp(Policy::SAMPLE, Policy::EXACT);
        self.publish_snapshot();
    }

    /// Whether a host has reached the threshold of consecutive failures.
    pub(super) fn is_failing(&self, load: &Load) -> bool {
        self.members.config().ejection.is_some_and(|ejection| load.failures() >= ejection.threshold())
    }

    /// The hosts that have reached the threshold since the last call, even if they have answered afterwards.
    /// A dispatcher has already judged the failures that were reported to it.
    fn failing(&self) -> Vec<HostId> {
        let threshold = self.members.config().ejection.map_or(u64::MAX, Ejection::threshold);
        self.loads
            .iter()
            .filter(|(host, load)| load.take_longest_run() >= threshold && self.blame.run(**host).is_none())
            .map(|(host, _)| *host)
            .collect()
    }

    /// The hosts, with their health, ejection state and slow-start progress.
    pub fn members(&self) -> &Members {
        &self.members
    }

    /// The counters of a host. A draining host can be shut down once it has no requests in flight.
    pub fn load(&self, host: HostId) -> Option<&Arc<Load>> {
        self.loads.get(&host)
    }

    /// Creates another picker.
    pub fn picker(&self) -> Picker {
        Picker::new(Arc::clone(&self.cell), Arc::clone(&self.all), Arc::clone(&self.budget))
    }

    /// Publishes a snapshot of the hosts as they are now.
    fn publish_snapshot(&self) {
        // Both maps are sorted by host id, so one pass over the counters serves all lookups.
        let mut loads = self.loads.iter();
        let load = |id| {
            let (_, load) = loads.find(|(host, _)| **host == id).expect("every host has its counters");
            Arc::clone(load)
        };
        self.cell.publish(Snapshot::sampling_above(self.exact, &self.members, load));
    }

    /// Resets the failure counts of hosts that are down, so that old failures do not eject a host once it recovers.
    fn reset_failures_of_down_hosts(&self) {
        let down = self.members.iter().filter(|(_, member)| !member.is_up());
        for load in down.filter_map(|(host, _)| self.loads.get(&host)) {
            load.forgive();
        }
    }

    /// Creates counters for new hosts. The counters of a removed host are freed when its last request ends.
    fn sync_loads(&mut self) {
        let members = &self.members;
        self.backoff.retain(members);
        self.blame.retain(members);
        self.costs.retain(members);
        self.loads.retain(|host, _| members.get(*host).is_some());
        for (host, _) in members.iter() {
            self.loads
                .entry(host)
                .or_insert_with(|| Arc::new(Load::new(members.config(), Arc::clone(&self.all))));
        }
    }
}
