//! The thread that knows the hosts.

use super::cell::Board;
use super::load::{Shown, needs_total};
use super::reserve::Reserve;
use super::{Discipline, Load, Picker, Sound};
use crate::balance::error::Invalid;
use crate::balance::message::{Change, Config, HostId};
use crate::balance::snapshot::Snapshot;
use crate::balance::state::Members;
use crate::sync::{Arc, AtomicU64};
use std::collections::BTreeMap;

/// Takes note of changes, and publishes them to all pickers.
#[derive(Debug)]
pub struct Publisher<D = Sound> {
    members: Members,
    loads: BTreeMap<HostId, Arc<Load<D>>>,
    /// The requests to all hosts, if the policy needs to know.
    all: Arc<AtomicU64>,
    board: Arc<Board<Shown<D>, D>>,
    reserve: Arc<Reserve<D>>,
}

impl<D: Discipline> Publisher<D> {
    pub(super) fn new(config: Config) -> Self {
        let members = Members::new(config);
        let empty = Snapshot::of(&members, |_| Arc::default());
        let (board, reserve) = (Arc::new(Board::new(empty)), Arc::new(Reserve::new(config.retries)));
        Publisher { members, loads: BTreeMap::new(), all: Arc::default(), board, reserve }
    }

    /// Publishes changes, all of them in one snapshot. Returns whether they made any difference.
    ///
    /// A pick that begins after this uses the new snapshot. One that is under way may still use the old one.
    pub fn publish(&mut self, changes: &[Change]) -> bool {
        let mut is_new = false;
        self.forgive();
        for change in changes {
            is_new |= self.members.note(change);
            match change {
                Change::Hosts(_) => self.count_hosts(),
                Change::Tick { .. } => self.forgive(),
                // One at a time, and not all that are down: a whole site may fail at once.
                Change::Health { host, is_healthy: false } => {
                    self.loads.get(host).into_iter().for_each(|load| load.forgive());
                }
                Change::Health { .. } | Change::Drain { .. } => {}
            }
        }
        is_new |= self.members.settle();
        if is_new {
            self.show();
        }
        is_new
    }

    /// Replaces the configuration for all pickers. Hosts keep their health, their latency and their counters, and spent retries stay
    /// spent. [`Members::reload`] says what becomes of ejections and slow starts.
    ///
    /// Requests in flight go on, also above a lower limit. A larger burst of retries has to be earned by requests.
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
    /// If the configuration makes no sense. The old one then stays.
    pub fn reload(&mut self, config: Config) -> Result<(), Invalid> {
        // An ejected host may return now.
        self.forgive();
        if self.members.reload(config)? {
            self.loads.values().for_each(|load| load.reload(&config));
            self.reserve.reload(config.retries);
            // A ring is published only while the total is kept.
            if needs_total(&config) {
                self.loads.values().for_each(|load| load.join_total());
                self.show();
            } else {
                self.show();
                self.loads.values().for_each(|load| load.leave_total());
            }
        }
        Ok(())
    }

    /// One tick of the clock: ejects the hosts that have failed too often, and lets others return. Call it at regular
    /// intervals, for instance every second.
    pub fn tick(&mut self) -> bool {
        let failures = self.members.config().ejection.map_or(u64::MAX, |ejection| ejection.failures.into());
        let failing = self.loads.iter().filter(|(_, load)| load.failures() >= failures);
        let failing = failing.map(|(host, _)| *host).collect();
        self.publish(&[Change::Tick { failing }])
    }

    /// The hosts, with their health, ejection and slow start.
    pub fn members(&self) -> &Members {
        &self.members
    }

    /// The counters of a host. A host that drains is free once nothing is in flight.
    pub fn load(&self, host: HostId) -> Option<&Arc<Load<D>>> {
        self.loads.get(&host)
    }

    /// Another picker.
    pub fn picker(&self) -> Picker<D> {
        Picker::new(Arc::clone(&self.board), Arc::clone(&self.all), Arc::clone(&self.reserve))
    }

    /// Publishes a snapshot of the hosts as they are now.
    fn show(&self) {
        // Both lists are in the order of the hosts' numbers.
        let mut loads = self.loads.iter();
        let load = |id| {
            let (_, load) = loads.find(|(host, _)| **host == id).expect("every host has its counters");
            Arc::clone(load)
        };
        self.board.publish(Snapshot::of(&self.members, load));
    }

    /// The failures of a host do not count while it is down: they are those of earlier requests.
    fn forgive(&self) {
        let down = self.members.iter().filter(|(_, member)| !member.is_up());
        down.filter_map(|(host, _)| self.loads.get(&host)).for_each(|load| load.forgive());
    }

    /// New hosts get counters, and those of removed hosts are dropped with their last request.
    fn count_hosts(&mut self) {
        let members = &self.members;
        self.loads.retain(|host, _| members.get(*host).is_some());
        for (host, _) in members.iter() {
            self.loads
                .entry(host)
                .or_insert_with(|| Arc::new(Load::new(members.config(), Arc::clone(&self.all))));
        }
    }
}
