//! The effect of each change on the hosts.
//!
//! A host is *up* if it is healthy and not ejected. Its `ejected` is the number of ticks left of its ejection, and
//! its `warmth` is its slow-start step, from 0 to `slow_start` inclusive. To *settle* is to readmit hosts if too
//! many are ejected, or none is up.

use super::error::Invalid;
use super::message::{Change, Config, Ejection, Host, HostId};
use super::state::{Member, Members};

impl Members {
    /// Applies a change. Returns whether anything changed, in which case a new snapshot is needed.
    pub fn apply(&mut self, change: &Change) -> bool {
        let changed = self.apply_unsettled(change);
        self.settle() || changed
    }

    /// Like [`Members::apply`], but does not readmit ejected hosts when too many are ejected or no host is
    /// up. Call [`Members::settle`] to do that after a batch of changes.
    pub(super) fn apply_unsettled(&mut self, change: &Change) -> bool {
        match change {
            Change::Hosts(hosts) => self.configure(hosts),
            Change::Health { host, is_healthy } => self.alter(*host, |member| {
                // A host that recovers goes through slow start again.
                if member.is_healthy != *is_healthy {
                    member.is_healthy = *is_healthy;
                    member.warmth = 0;
                }
            }),
            Change::Drain { host, is_draining } => {
                self.alter(*host, |member| member.is_draining = *is_draining)
            }
            Change::Tick { failing } => {
                // Drop hosts that are down before this tick readmits any. The failures of a readmitted host
                // predate its ejection, and must not eject it again.
                let is_up = |host: &&HostId| self.hosts.get(host).is_some_and(Member::is_up);
                let failing: Vec<HostId> = failing.iter().filter(is_up).copied().collect();
                let is_aged = self.age();
                self.eject(&failing) || is_aged
            }
        }
    }

    /// Replaces the configuration. Returns whether the new configuration differs from the old one.
    ///
    /// A slow start keeps its relative progress, so a host at full weight stays there. An ejection is never
    /// extended, and ends early if the new limits require it.
    ///
    /// # Errors
    /// If the configuration is invalid. The old one then stays in effect.
    pub fn reload(&mut self, config: Config) -> Result<bool, Invalid> {
        config.validate()?;
        let before = std::mem::replace(&mut self.config, config);
        let ejection_ticks = config.ejection.map_or(0, Ejection::first_ticks);
        let shortens_ejections = before.ejection.is_some_and(|old| ejection_ticks < old.first_ticks());

        for member in self.hosts.values_mut() {
            if member.is_up() {
                member.warmth = match u64::from(before.slow_start) {
                    // Without a slow start, the host was at full weight.
                    0 => config.slow_start,
                    old_steps => (u64::from(member.warmth) * u64::from(config.slow_start) / old_steps) as u32,
                };
            }
            if shortens_ejections {
                member.ejected = member.ejected.min(ejection_ticks);
            }
        }

        self.settle();
        Ok(config != before)
    }

    /// Edits a host, if it exists. Returns whether it changed.
    pub(super) fn alter(&mut self, host: HostId, change: impl FnOnce(&mut Member)) -> bool {
        let Some(member) = self.hosts.get_mut(&host) else { return false };
        let before = *member;
        change(member);
        *member != before
    }

    /// Replaces the set of hosts. Those that stay keep their state. Returns whether anything changed.
    fn configure(&mut self, hosts: &[Host]) -> bool {
        let to_member = |host: &Host| {
            let Host { id, weight, zone } = *host;
            let new = Member { weight, zone, is_healthy: true, is_draining: false, ejected: 0, warmth: 0 };
            (id, Member { weight, zone, ..self.hosts.get(&id).copied().unwrap_or(new) })
        };
        let configured = hosts.iter().map(to_member).collect();
        let before = std::mem::replace(&mut self.hosts, configured);
        self.hosts != before
    }

    /// Advances every host's slow start or ejection by one tick. Returns whether any host changed.
    fn age(&mut self) -> bool {
        let slow_start = self.config.slow_start;
        let mut changed = false;
        for member in self.hosts.values_mut() {
            let before = *member;
            if member.is_up() {
                member.warmth = (member.warmth + 1).min(slow_start);
            } else {
                member.ejected = member.ejected.saturating_sub(1);
            }
            changed |= *member != before;
        }
        changed
    }

    /// Ejects failing hosts, up to the maximum number of ejected hosts. Never ejects the last host that is up.
    pub(super) fn eject(&mut self, failing: &[HostId]) -> bool {
        let Some(ejection) = self.config.ejection else { return false };
        let mut ejections_left = self.most_ejected().saturating_sub(self.ejected());
        let (_, mut up) = self.available();
        let mut changed = false;

        for host in failing {
            let Some(member) = self.hosts.get_mut(host).filter(|member| member.is_up()) else { continue };
            let others_up = up - usize::from(member.takes_requests());
            if ejections_left > 0 && others_up > 0 && ejection.ticks > 0 {
                member.ejected = ejection.first_ticks();
                member.warmth = 0;
                ejections_left -= 1;
                up = others_up;
                changed = true;
            }
        }
        changed
    }

    /// Readmits ejected hosts early. If no host is up, all are readmitted. If more hosts are ejected than the
    /// limit now allows, those with the lowest ids are readmitted.
    pub(super) fn settle(&mut self) -> bool {
        let ejected = self.ejected();
        let (_, up) = self.available();
        let max_ejected = if up > 0 { self.most_ejected() } else { 0 };
        let returning = ejected.saturating_sub(max_ejected);

        let members = self.hosts.values_mut().filter(|member| member.ejected > 0);
        for member in members.take(returning) {
            member.ejected = 0;
        }
        returning > 0
    }
}
