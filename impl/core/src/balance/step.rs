//! The effect of each change on the hosts.

use super::error::Invalid;
use super::message::{Change, Config, Host, HostId};
use super::state::{Member, Members};

impl Members {
    /// Applies a change. Returns whether anything changed, in which case a new snapshot is needed.
    pub fn apply(&mut self, change: &Change) -> bool {
        let is_new = self.note(change);
        self.settle() || is_new
    }

    /// Like [`Members::apply`], but does not readmit ejected hosts when too many are ejected or no host is
    /// up. Call [`Members::settle`] to do that after a batch of changes.
    pub(super) fn note(&mut self, change: &Change) -> bool {
        match change {
            Change::Hosts(hosts) => self.configure(hosts),
            Change::Health { host, is_healthy } => self.alter(*host, |member| {
                // A host that recovers goes through slow start again.
                if member.is_healthy != *is_healthy {
                    (member.is_healthy, member.warmth) = (*is_healthy, 0);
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
        let longest = config.ejection.map_or(0, |ejection| ejection.ticks);
        for member in self.hosts.values_mut() {
            if member.is_up() {
                let steps = u64::from(member.warmth) * u64::from(config.slow_start);
                member.warmth = steps
                    .checked_div(before.slow_start.into())
                    .map_or(config.slow_start, |steps| steps as u32);
            }
            if before.ejection.is_some_and(|ejection| longest < ejection.ticks) {
                member.ejected = member.ejected.min(longest);
            }
        }
        self.settle();
        Ok(config != before)
    }

    pub(super) fn alter(&mut self, host: HostId, change: impl FnOnce(&mut Member)) -> bool {
        let Some(member) = self.hosts.get_mut(&host) else { return false };
        let before = *member;
        change(member);
        *member != before
    }

    fn configure(&mut self, hosts: &[Host]) -> bool {
        let known = |host: &Host| {
            let Host { id, weight, zone } = *host;
            let new = Member { weight, zone, is_healthy: true, is_draining: false, ejected: 0, warmth: 0 };
            (id, Member { weight, zone, ..self.hosts.get(&id).copied().unwrap_or(new) })
        };
        let configured = hosts.iter().map(known).collect();
        let before = std::mem::replace(&mut self.hosts, configured);
        self.hosts != before
    }

    /// Advances every host's slow start or ejection by one tick.
    fn age(&mut self) -> bool {
        let slow_start = self.config.slow_start;
        let mut is_new = false;
        for member in self.hosts.values_mut() {
            let before = *member;
            if member.is_up() {
                member.warmth = (member.warmth + 1).min(slow_start);
            } else {
                member.ejected = member.ejected.saturating_sub(1);
            }
            is_new |= *member != before;
        }
        is_new
    }

    /// Ejects failing hosts, up to the maximum number of ejected hosts. Never ejects the last host that is up.
    pub(super) fn eject(&mut self, failing: &[HostId]) -> bool {
        let Some(ejection) = self.config.ejection else { return false };
        let (mut room, (_, mut up)) = (self.most_ejected().saturating_sub(self.ejected()), self.available());
        let mut is_new = false;
        for host in failing {
            let Some(member) = self.hosts.get_mut(host).filter(|member| member.is_up()) else { continue };
            let others = up - usize::from(member.takes_requests());
            if room > 0 && others > 0 && ejection.ticks > 0 {
                (member.ejected, member.warmth) = (ejection.ticks, 0);
                (room, up, is_new) = (room - 1, others, true);
            }
        }
        is_new
    }

    /// Readmits ejected hosts early. If no host is up, all are readmitted. If more hosts are ejected than the
    /// limit now allows, those with the lowest ids are readmitted.
    pub(super) fn settle(&mut self) -> bool {
        let ejected = self.ejected();
        let most = if self.available().1 > 0 { self.most_ejected() } else { 0 };
        let returning = ejected.saturating_sub(most);
        let members = self.hosts.values_mut().filter(|member| member.ejected > 0);
        members.take(returning).for_each(|member| member.ejected = 0);
        returning > 0
    }
}
