//! The configured hosts and their state.
//!
//! A host is *up* if it is healthy and not ejected. Its `ejected` is the number of ticks left of its ejection, and
//! its `warmth` is its slow-start step, from 0 to `slow_start` inclusive.

use super::message::{Config, HostId, Strategy};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// One host, with its health, ejection state and slow-start progress.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug, Serialize, Deserialize)]
pub struct Member {
    /// The configured weight.
    pub weight: u32,
    /// The host's zone.
    pub zone: u32,
    /// Whether the host's health checks pass.
    pub is_healthy: bool,
    /// Whether the host is draining, and so gets no new requests.
    pub is_draining: bool,
    /// The number of ticks until the host is readmitted; 0 if it is not ejected.
    pub ejected: u32,
    /// Slow-start progress: the ticks since the host came up, capped at [`Config::slow_start`]. 0 while it is
    /// down.
    pub warmth: u32,
}

impl Member {
    /// Whether the host is healthy and not ejected.
    pub fn is_up(&self) -> bool {
        self.is_healthy && self.ejected == 0
    }

    /// Whether the host has a non-zero weight and is not draining. Such a host gets requests while it is up.
    pub fn takes_requests(&self) -> bool {
        self.weight > 0 && !self.is_draining
    }

    /// The effective weight during and after slow start: `weight * (warmth + 1)`.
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
    /// An empty set of hosts with this configuration.
    pub fn new(config: Config) -> Members {
        Members { config, hosts: BTreeMap::new() }
    }

    /// The configuration.
    pub fn config(&self) -> &Config {
        &self.config
    }

    pub(super) fn strategy(&self) -> Strategy {
        Strategy::of(self.config.policy)
    }

    /// A host; `None` if it is not configured.
    pub fn get(&self, host: HostId) -> Option<&Member> {
        self.hosts.get(&host)
    }

    /// All hosts, sorted by id.
    pub fn iter(&self) -> impl Iterator<Item = (HostId, &Member)> {
        self.hosts.iter().map(|(id, member)| (*id, member))
    }

    /// The maximum number of hosts that may be ejected at a time.
    pub fn most_ejected(&self) -> usize {
        self.config.ejection.map_or(0, |ejection| self.hosts.len() * ejection.percent as usize / 100)
    }

    /// How many hosts are ejected.
    pub fn ejected(&self) -> usize {
        self.hosts.values().filter(|member| member.ejected > 0).count()
    }

    /// The number of hosts that have a non-zero weight and are not draining, and how many of those are up.
    pub fn available(&self) -> (usize, usize) {
        let taking = || self.hosts.values().filter(|member| member.takes_requests());
        (taking().count(), taking().filter(|member| member.is_up()).count())
    }

    /// Whether the share of hosts that are up is below the panic threshold.
    pub fn is_panic(&self) -> bool {
        let (all, up) = self.available();
        up * 100 < all * self.config.panic_threshold as usize
    }

    /// The preferred zone, if enough of its hosts are up for requests to stay in it.
    pub fn near(&self) -> Option<u32> {
        let near = self.config.near?;
        if self.is_panic() {
            return None;
        }

        // A host in slow start counts as up only once its progress is at least half of the highest progress
        // of any host. Otherwise it could get all of its zone's requests right after it recovers.
        let warmest = self.hosts.values().map(|member| member.warmth).max().unwrap_or(0);
        let mut all = 0;
        let mut up = 0;
        for member in self.hosts.values().filter(|member| member.zone == near.zone && member.takes_requests())
        {
            all += 1;
            if member.is_up() && member.warmth >= warmest.div_ceil(2) {
                up += 1;
            }
        }

        (up > 0 && up * 100 >= all * near.threshold as usize).then_some(near.zone)
    }

    /// Panics if too many hosts are ejected, if hosts are ejected while none is up, or if a host's slow-start
    /// progress is out of range.
    ///
    /// # Panics
    /// If one of these invariants is violated. The message gives the offending numbers.
    pub fn check_invariants(&self) {
        if let Err(what) = self.consistent() {
            panic!("{what}");
        }
    }

    /// Like [`Self::check_invariants`], without a panic.
    ///
    /// # Errors
    /// A description of the first inconsistency.
    pub fn consistent(&self) -> Result<(), String> {
        let ejected = self.ejected();
        let max = self.most_ejected();
        let (_, up) = self.available();
        if ejected > max {
            return Err(format!("{ejected} hosts are ejected, but the maximum is {max}"));
        }
        if ejected > 0 && up == 0 {
            return Err(format!("{ejected} hosts are ejected, and no other is up"));
        }

        for (HostId(id), member @ Member { warmth, .. }) in &self.hosts {
            let max = if member.is_up() { self.config.slow_start } else { 0 };
            if *warmth > max {
                return Err(format!("host {id} is at slow-start step {warmth}, but the maximum is {max}"));
            }
        }
        Ok(())
    }
}
