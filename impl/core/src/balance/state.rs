//! The hosts, and what is known of each.

use super::message::{Config, HostId};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// One host, with its health, ejection and slow start.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Member {
    /// Its configured weight.
    pub weight: u32,
    /// Its zone.
    pub zone: u32,
    /// Its health checks pass.
    pub is_healthy: bool,
    /// It gets no new requests.
    pub is_draining: bool,
    /// The ticks until it returns; 0 if it is not ejected.
    pub ejected: u32,
    /// The ticks since it was last admitted, up to the length of the slow start; 0 while it is down.
    pub warmth: u32,
}

impl Member {
    /// Neither its health checks nor its requests speak against it.
    pub fn is_up(&self) -> bool {
        self.is_healthy && self.ejected == 0
    }

    /// It may get new requests if it is up.
    pub fn takes_requests(&self) -> bool {
        self.weight > 0 && !self.is_draining
    }

    /// Its weight, multiplied by the steps of its slow start that it has made. The first step counts from the beginning.
    pub fn share(&self) -> u64 {
        u64::from(self.weight) * (u64::from(self.warmth) + 1)
    }
}

/// The hosts of a balancer: a plain value. Only [`Members::apply`] and [`Members::reload`] change it.
#[derive(Clone, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Members {
    pub(super) config: Config,
    pub(super) hosts: BTreeMap<HostId, Member>,
}

impl Members {
    /// No hosts yet.
    pub fn new(config: Config) -> Members {
        Members { config, hosts: BTreeMap::new() }
    }

    /// The configuration.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// A host; `None` if it is not configured.
    pub fn get(&self, host: HostId) -> Option<&Member> {
        self.hosts.get(&host)
    }

    /// All hosts, in the order of their numbers.
    pub fn iter(&self) -> impl Iterator<Item = (HostId, &Member)> {
        self.hosts.iter().map(|(id, member)| (*id, member))
    }

    /// The most hosts that may be ejected at a time.
    pub fn most_ejected(&self) -> usize {
        self.config.ejection.map_or(0, |ejection| self.hosts.len() * ejection.percent as usize / 100)
    }

    /// How many hosts are ejected.
    pub fn ejected(&self) -> usize {
        self.hosts.values().filter(|member| member.ejected > 0).count()
    }

    /// How many hosts take requests, and how many of these are up.
    pub fn available(&self) -> (usize, usize) {
        let taking = || self.hosts.values().filter(|member| member.takes_requests());
        (taking().count(), taking().filter(|member| member.is_up()).count())
    }

    /// Fewer hosts are up than the threshold demands.
    pub fn is_panic(&self) -> bool {
        let (all, up) = self.available();
        up * 100 < all * self.config.panic_threshold as usize
    }

    /// The zone in which requests stay now, if there is one.
    pub fn near(&self) -> Option<u32> {
        let near = self.config.near.filter(|_| !self.is_panic())?;
        let there = self.hosts.values().filter(|member| member.zone == near.zone && member.takes_requests());
        // A host that has just returned counts once it is half as warm as any: it must not get all the requests of its zone while it
        // starts slowly.
        let warmest = self.hosts.values().map(|member| member.warmth).max().unwrap_or(0);
        let is_up = |member: &Member| member.is_up() && member.warmth >= warmest.div_ceil(2);
        let (all, up) = there.fold((0, 0), |(all, up), member| (all + 1, up + usize::from(is_up(member))));
        (up > 0 && up * 100 >= all * near.threshold as usize).then_some(near.zone)
    }

    /// Panics if more hosts are ejected than may be, or all of them, or if a host is warm that is down.
    ///
    /// # Panics
    /// With the numbers that contradict each other.
    pub fn check_invariants(&self) {
        let (ejected, most, (_, up)) = (self.ejected(), self.most_ejected(), self.available());
        assert!(ejected <= most, "{ejected} hosts are ejected, and {most} may be");
        assert!(ejected == 0 || up > 0, "{ejected} hosts are ejected, and no other is up");
        for (id, member) in &self.hosts {
            let most = if member.is_up() { self.config.slow_start } else { 0 };
            assert!(member.warmth <= most, "host {} has made {} steps of {most}", id.0, member.warmth);
        }
    }
}
