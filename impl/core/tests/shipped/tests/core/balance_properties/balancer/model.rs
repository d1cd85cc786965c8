//! The reference model of the hosts: which of them get requests, and why the others do not.

use quorate_core::balance::{Change, Config, HostId, Member, Panic, Refused, SkipReason};
use quorate_core_tests::strategies::reach_if;
use std::collections::BTreeMap;

pub(super) const SITUATIONS: &[&str] = &[
    "a host is ejected",
    "the cap prevents an ejection",
    "the last host is not ejected",
    "a host is ejected again",
    "an ejection ends",
    "an ejection ends early",
    "exactly the panic threshold is up",
    "panic mode spreads requests",
    "requests stay in the zone",
    "requests leave the zone",
    "a host is in slow start",
];

pub(super) struct Model {
    pub(super) config: Config,
    pub(super) hosts: BTreeMap<HostId, Member>,
    /// Each host's number of recent ejections, and the ticks for which it has been up since the last.
    pub(super) ejections: BTreeMap<HostId, (u32, u64)>,
}

/// The hosts that get requests, each with its effective weight.
pub(super) type Weights = Vec<(HostId, u64)>;

pub(super) struct Eligible {
    pub(super) near: Weights,
    /// The hosts that get only the requests that the preferred zone cannot take.
    pub(super) far: Weights,
    pub(super) is_panic: bool,
}

pub(super) fn is_up(host: &Member) -> bool {
    host.is_healthy && host.ejected == 0
}

fn ticks(config: Config) -> u32 {
    config.ejection.map_or(0, |ejection| ejection.ticks)
}

fn is_in_service(host: &Member) -> bool {
    host.weight > 0 && !host.is_draining
}

impl Model {
    /// Applies one of the changes that are published together. Call `readmit_early` after the last.
    pub(super) fn apply(&mut self, change: &Change) {
        match change {
            Change::Hosts(hosts) => {
                let new = Member {
                    weight: 0,
                    zone: 0,
                    is_healthy: true,
                    is_draining: false,
                    ejected: 0,
                    warmth: 0,
                };
                let old = |id| self.hosts.get(id).copied().unwrap_or(new);
                let hosts = hosts
                    .iter()
                    .map(|it| (it.id, Member { weight: it.weight, zone: it.zone, ..old(&it.id) }));
                self.hosts = hosts.collect();
                self.ejections.retain(|id, _| self.hosts.contains_key(id));
            }
            Change::Health { host, is_healthy } => self.alter(*host, |host| host.is_healthy = *is_healthy),
            Change::Drain { host, is_draining } => self.alter(*host, |host| host.is_draining = *is_draining),
            Change::Tick { failing } => self.tick(failing),
        }
    }

    pub(super) fn reload(&mut self, config: Config) {
        let (old, new) = (self.config.slow_start, config.slow_start);
        for host in self.hosts.values_mut() {
            if is_up(host) {
                host.warmth = (host.warmth * new).checked_div(old).unwrap_or(new);
            }
            if ticks(config) < ticks(self.config) {
                host.ejected = host.ejected.min(ticks(config));
            }
        }
        self.config = config;
        self.readmit_early();
    }

    fn alter(&mut self, id: HostId, change: impl FnOnce(&mut Member)) {
        let Some(host) = self.hosts.get_mut(&id) else { return };
        change(host);
        if !is_up(host) {
            host.warmth = 0;
        }
    }

    fn count(&self, wanted: impl Fn(&Member) -> bool) -> usize {
        self.hosts.values().filter(|host| wanted(host)).count()
    }

    fn serving(&self) -> usize {
        self.count(|host| is_in_service(host) && is_up(host))
    }

    fn max_ejected(&self) -> usize {
        self.hosts.len() * self.config.ejection.map_or(0, |ejection| ejection.percent as usize) / 100
    }

    fn tick(&mut self, failing: &[HostId]) {
        let failing: Vec<_> = failing.iter().filter(|id| self.hosts.get(id).is_some_and(is_up)).collect();
        self.ejections.iter_mut().for_each(|(id, (_, up))| *up += u64::from(is_up(&self.hosts[id])));
        self.ejections.retain(|_, (_, up)| *up < 10 * u64::from(ticks(self.config)));
        for host in self.hosts.values_mut() {
            reach_if(host.ejected == 1, "an ejection ends");
            if is_up(host) {
                host.warmth = self.config.slow_start.min(host.warmth + 1);
            }
            host.ejected = host.ejected.saturating_sub(1);
        }
        let Some(ejection) = self.config.ejection else { return };
        for id in failing {
            let has_room = self.count(|host| host.ejected > 0) < self.max_ejected();
            let is_last = self.serving() == usize::from(is_in_service(&self.hosts[id]));
            reach_if(!has_room, "the cap prevents an ejection");
            reach_if(has_room && is_last, "the last host is not ejected");
            if has_room && !is_last {
                reach_if(true, "a host is ejected");
                let count = self.ejections.get(id).map_or(1, |(count, _)| count + 1);
                reach_if(count > 1, "a host is ejected again");
                self.ejections.insert(*id, (count, 0));
                self.alter(*id, |host| host.ejected = ejection.ticks.saturating_mul(count.min(10)));
            }
        }
    }

    pub(super) fn readmit_early(&mut self) {
        let allowed = if self.serving() == 0 { 0 } else { self.max_ejected() };
        for host in self.hosts.values_mut().rev().filter(|host| host.ejected > 0).skip(allowed) {
            reach_if(true, "an ejection ends early");
            host.ejected = 0;
        }
    }

    fn is_panic(&self) -> bool {
        let (up, needed) =
            (100 * self.serving(), self.config.panic_threshold as usize * self.count(is_in_service));
        reach_if(
            up == needed && up > 0 && self.config.panic_threshold < 100,
            "exactly the panic threshold is up",
        );
        up < needed
    }

    /// The preferred zone, if requests stay in it.
    fn zone(&self) -> Option<u32> {
        let near = self.config.near?;
        let warmest = self.hosts.values().map(|host| host.warmth).max().unwrap_or(0);
        let is_near = |host: &Member| is_in_service(host) && host.zone == near.zone;
        let up = self.count(|host| is_near(host) && is_up(host) && 2 * host.warmth >= warmest);
        let stays = up > 0 && 100 * up >= near.threshold as usize * self.count(is_near);
        reach_if(up > 0 && !stays, "requests leave the zone");
        stays.then_some(near.zone)
    }

    pub(super) fn eligible(&self) -> Eligible {
        let is_panic = self.is_panic();
        let is_spread = is_panic && self.config.panic == Panic::Spread;
        let zone = self.zone().filter(|_| !is_panic);
        let mut eligible = Eligible { near: Vec::new(), far: Vec::new(), is_panic };
        for (id, host) in &self.hosts {
            if is_in_service(host) && (is_spread || (is_up(host) && !is_panic)) {
                let list = if zone.is_none_or(|zone| zone == host.zone) {
                    &mut eligible.near
                } else {
                    &mut eligible.far
                };
                // Panic mode ignores slow start, because the hosts that are down must take their full share.
                let steps = if is_panic { 1 } else { host.warmth + 1 };
                list.push((*id, u64::from(host.weight) * u64::from(steps)));
            }
        }
        reach_if(is_spread, "panic mode spreads requests");
        reach_if(!eligible.far.is_empty(), "requests stay in the zone");
        reach_if(self.is_warming(), "a host is in slow start");
        eligible
    }

    /// Whether the hosts are at different stages of their slow start.
    pub(super) fn is_warming(&self) -> bool {
        let first = self.hosts.values().next().map(|host| host.warmth);
        self.hosts.values().any(|host| Some(host.warmth) != first)
    }

    /// The reasons that a host which gets no new requests may be given.
    pub(super) fn skip_reasons(&self, id: HostId, is_panic: bool) -> Vec<SkipReason> {
        let Some(host) = self.hosts.get(&id) else { return vec![SkipReason::Unknown] };
        let is_serving = is_in_service(host) && is_up(host);
        let reasons = [
            (host.weight == 0, SkipReason::Weightless),
            (host.is_draining, SkipReason::Draining),
            (!host.is_healthy, SkipReason::Unhealthy),
            (host.ejected > 0, SkipReason::Ejected { ticks: host.ejected }),
            (is_serving && is_panic, SkipReason::Panic),
            (is_serving && !is_panic, SkipReason::Far),
        ];
        reasons.into_iter().filter_map(|(applies, reason)| applies.then_some(reason)).collect()
    }

    /// The reasons that a request may be given when no host is eligible.
    pub(super) fn refusals(&self) -> Vec<Refused> {
        let reasons = [
            (self.count(is_in_service) == 0, Refused::NoHosts),
            (self.count(is_in_service) > 0 && self.serving() == 0, Refused::AllDown),
            (self.is_panic(), Refused::Panic),
        ];
        reasons.into_iter().filter_map(|(applies, reason)| applies.then_some(reason)).collect()
    }
}
