//! Saves and restores the expiry times of a host's TTL checks, so that restarting the agent does not extend
//! them. Times are milliseconds since 1970.

use super::HostAgent;
use crate::catalog::{Name, Timer};
use std::collections::BTreeMap;

impl HostAgent {
    /// Returns the expiry time of each running TTL, by check id, for the calling program to store. Returns
    /// `None` if no TTL can have restarted since the last call.
    #[doc(hidden)]
    pub fn take_expiries(&mut self, now_ms: u64) -> Option<BTreeMap<Name, u64>> {
        if !std::mem::take(&mut self.has_new_expiries) {
            return None;
        }

        let mut expiries = BTreeMap::new();
        self.local.run(|agent, host| {
            for timer in agent.timers.keys() {
                if let (Timer::Ttl(_, check), Some(deadline)) = (timer, agent.timers.get(timer)) {
                    let left_ms =
                        deadline.saturating_sub(agent.clock).saturating_mul(host.config.tick_ms.into());
                    expiries.insert(check.clone(), now_ms.saturating_add(left_ms));
                }
            }
        });
        Some(expiries)
    }

    /// Shortens each running TTL to its `stored` expiry time. `None` means that the stored record is damaged,
    /// and expires all TTLs. Call this after the first [`HostAgent::declare`], because `declare` restarts the
    /// TTLs.
    #[doc(hidden)]
    pub fn restore_expiries(&mut self, stored: Option<&BTreeMap<Name, u64>>, now_ms: u64) {
        self.local.run(|agent, host| {
            let timers: Vec<Timer> = agent.timers.keys().cloned().collect();
            for timer in timers {
                let Timer::Ttl(_, check) = &timer else { continue };
                let Some(end_ms) = stored.map_or(Some(&0), |stored| stored.get(check)) else { continue };

                let deadline = agent.clock.saturating_add(host.ticks(end_ms.saturating_sub(now_ms)));
                if Some(deadline) < agent.timers.get(&timer) {
                    agent.timers.set(timer, deadline);
                }
            }
            agent.propose_elapsed(host);
        });
    }
}
